/** Finishes an upgrade before its 24 hours are over, because a caller needs that (`raft/membership/Upgrade.ts`). */
import { Duration, Effect } from "effect"
import type { CallOptions } from "../DistKv.ts"
import { DeadlineExceeded, InvalidRequest, type ReadError } from "../DistKvError.ts"
import { releaseOfLevel } from "../domain/Features.ts"
import { levelOf } from "../domain/Membership.ts"
import type { AdminCommand } from "../domain/PeerMessage.ts"
import type { RaftNode } from "../node/RaftNode.ts"
import { deadlineOf } from "../requests/Requests.ts"
import { ask } from "./Administration.ts"
import { awaitFeature } from "./FeatureWait.ts"

const retryMs = 100
const pollMs = 10

interface Goal {
  readonly level: number
  /** The reason, for the log. */
  readonly use: string
  readonly isReached: () => boolean
  /** Milliseconds until the deadline, and at least 1. */
  readonly left: () => number
}

const countDown = ({ state: { parts } }: RaftNode, timeoutMs: number): () => number => {
  const deadline = parts.clock() + timeoutMs
  return () => Math.max(1, deadline - parts.clock())
}

/** Asks until the leader has agreed or the time is over. It waits for members that are away, but not for older ones. */
const askForLevel = Effect.fnUntraced(function*(
  node: RaftNode,
  { isReached, left, level, use }: Goal
): Effect.fn.Return<void, InvalidRequest> {
  const command: AdminCommand = level === 1 ? { _tag: "FinishUpgrade" } : { _tag: "RaiseLevel", level }
  while (!isReached() && node.refusal() === null && left() > 1) {
    const result = yield* Effect.catch(
      ask(node, command, left()),
      (error) => Effect.succeed({ _tag: "Failed", error } as const)
    )
    if (result._tag === "Upgraded") {
      const news = `${JSON.stringify(use)} has finished the upgrade: this cluster can no longer be rolled back to ` +
        releaseOfLevel[level - 1]!
      if (result.isNew) yield* Effect.logWarning(news)
      return
    }
    const error = result._tag === "Failed" ? result.error : null
    if (error?._tag === "MembershipRejected" && (error.final || left() < 5 * retryMs)) {
      return yield* new InvalidRequest({ message: `the upgrade cannot be finished: ${error.reason}` })
    }
    yield* node.clock.sleep(Duration.millis(Math.min(retryMs, left())))
  }
})

/** For a call that 0.4.0 lacks. Returns when this node has level 1, and never raises the cluster above that. */
export const finishFirstLevel = Effect.fnUntraced(function*(
  node: RaftNode,
  use: string,
  timeoutMs: number
): Effect.fn.Return<void, ReadError> {
  const left = countDown(node, timeoutMs)
  yield* askForLevel(node, { level: 1, use, left, isReached: () => levelOf(node.state.membership) >= 1 })
  yield* awaitFeature(node, "level", left())
})

/** For an operator. Returns when this node has applied a membership with the level of its program. */
export const finishAllLevels = Effect.fnUntraced(function*(
  node: RaftNode,
  options: CallOptions | undefined
): Effect.fn.Return<void, ReadError> {
  const timeout = deadlineOf("call", options)
  if (timeout instanceof InvalidRequest) return yield* timeout
  const { state } = node
  const [level, left] = [state.parts.level(), countDown(node, timeout)]
  const isReached = (): boolean => levelOf(state.machine.membership) >= level
  yield* askForLevel(node, { level, use: "distkv upgrade --finish", left, isReached })
  while (!isReached()) {
    const refusal = node.refusal()
    if (refusal !== null) return yield* refusal
    if (left() <= 1) {
      return yield* new DeadlineExceeded({
        message: "the end of the upgrade was not confirmed in time; the status tells whether it took effect"
      })
    }
    yield* node.clock.sleep(Duration.millis(Math.min(pollMs, left())))
  }
})
