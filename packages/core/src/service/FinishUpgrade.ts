/** Finishes an upgrade before its 24 hours are over, because an operator asks for it (`raft/membership/Upgrade.ts`). */
import { Duration, Effect } from "effect"
import type { CallOptions } from "../DistKv.ts"
import { DeadlineExceeded, InvalidRequest, type ReadError } from "../DistKvError.ts"
import { levelOf } from "../domain/Membership.ts"
import type { RaftNode } from "../node/RaftNode.ts"
import { deadlineOf } from "../requests/Requests.ts"
import { ask } from "./Administration.ts"

const retryMs = 100
const pollMs = 10

const isFinished = ({ state: { machine, parts } }: RaftNode): boolean => levelOf(machine.membership) >= parts.level()

/**
 * Asks until the leader has agreed or the time is over. It waits for members that are away, but not for older ones.
 * `left` gives the milliseconds until the deadline, and at least 1.
 */
const askForLevel = Effect.fnUntraced(function*(
  node: RaftNode,
  left: () => number
): Effect.fn.Return<void, InvalidRequest> {
  while (!isFinished(node) && node.refusal() === null && left() > 1) {
    const result = yield* Effect.catch(
      ask(node, { _tag: "RaiseLevel", level: node.state.parts.level() }, left()),
      (error) => Effect.succeed({ _tag: "Failed", error } as const)
    )
    if (result._tag === "Upgraded") {
      const news = "`distkv upgrade --finish` has finished the upgrade: this cluster can no longer be rolled back"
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

/** Returns when this node has applied a membership with the level of its program. */
export const finishUpgrade = Effect.fnUntraced(function*(
  node: RaftNode,
  options: CallOptions | undefined
): Effect.fn.Return<void, ReadError> {
  const timeout = deadlineOf("call", options)
  if (timeout instanceof InvalidRequest) return yield* timeout
  const { clock } = node.state.parts
  const deadline = clock() + timeout
  const left = (): number => Math.max(1, deadline - clock())
  yield* askForLevel(node, left)
  while (!isFinished(node)) {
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
