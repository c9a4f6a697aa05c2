/** Tells the operator why writes are slow. */
import { Effect } from "effect"
import type { NodeId } from "../../domain/Identity.ts"
import type { NodeState } from "../roles/NodeState.ts"

/** Warns at most once a minute while this leader makes writes wait for a follower. */
export const warnOfSlowdowns = Effect.fnUntraced(function*(node: NodeState): Effect.fn.Return<never> {
  while (true) {
    let follower: NodeId | undefined
    yield* node.conditions.until(() => (follower = node.leadership?.slowdown?.follower) !== undefined)
    yield* Effect.logWarning(
      `slowing writes until ${follower} has caught up. If this keeps happening, give it a faster link or disk, ` +
        "or make it a learner"
    )
    yield* Effect.sleep("1 minute")
  }
})
