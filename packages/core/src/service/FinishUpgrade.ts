/** Finishes an upgrade early, because a caller uses something that 0.4.0 lacks (`raft/membership/Upgrade.ts`). */
import { Duration, Effect } from "effect"
import { InvalidRequest, type ReadError } from "../DistKvError.ts"
import { hasFeature } from "../domain/Membership.ts"
import type { RaftNode } from "../node/RaftNode.ts"
import { ask } from "./Administration.ts"
import { awaitFeature } from "./FeatureWait.ts"

const retryMs = 100

/** Returns when this node has the feature `level`. It waits for members that are away, but not for older ones. */
export const finishUpgrade = Effect.fnUntraced(function*(
  node: RaftNode,
  use: string,
  timeoutMs: number
): Effect.fn.Return<void, ReadError> {
  const { state } = node
  const deadline = state.parts.clock() + timeoutMs
  const left = (): number => Math.max(1, deadline - state.parts.clock())
  while (!hasFeature(state.membership, "level") && node.refusal() === null && left() > 1) {
    const result = yield* Effect.catch(
      ask(node, { _tag: "FinishUpgrade" }, left()),
      (error) => Effect.succeed({ _tag: "Failed", error } as const)
    )
    if (result._tag === "Upgraded") {
      const news = `${JSON.stringify(use)} has finished the upgrade: this cluster can no longer be rolled back to 0.4.0`
      if (result.isNew) yield* Effect.logWarning(news)
      break
    }
    const error = result._tag === "Failed" ? result.error : null
    if (error?._tag === "MembershipRejected" && (error.final || left() < 5 * retryMs)) {
      return yield* new InvalidRequest({ message: `the upgrade cannot be finished: ${error.reason}` })
    }
    yield* node.clock.sleep(Duration.millis(Math.min(retryMs, left())))
  }
  yield* awaitFeature(node, "level", left())
})
