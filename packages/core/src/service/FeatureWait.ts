/**
 * A new call waits until all members support it. So a cluster can be upgraded node by node while programs already use
 * the new calls.
 */
import { Duration, Effect } from "effect"
import { DeadlineExceeded, InvalidRequest, NoLeader, type ReadError } from "../DistKvError.ts"
import { type Feature, feature } from "../domain/Features.ts"
import { hasFeature, needsLink } from "../domain/Membership.ts"
import type { RaftNode } from "../node/RaftNode.ts"
import type { NodeState } from "../raft/roles/NodeState.ts"
import type { Checked } from "../requests/Checks.ts"
import { awaitsJoin } from "./NotJoined.ts"

const pollInterval = Duration.millis(50)

/** Waits until all members have the feature. Returns the rest of the timeout. */
export const awaitFeature = (
  node: RaftNode,
  name: Feature,
  timeout: Checked<number>
): Effect.Effect<number, ReadError> =>
  Effect.suspend(() => {
    if (timeout instanceof InvalidRequest) return Effect.fail(timeout)
    return hasFeature(node.state.membership, name) ? Effect.succeed(timeout) : waitFor(node, name, timeout)
  })

const waitFor = Effect.fnUntraced(function*(
  node: RaftNode,
  name: Feature,
  timeout: number
): Effect.fn.Return<number, ReadError> {
  const { state } = node
  const { clock } = state.parts
  const deadline = clock() + timeout
  while (true) {
    const refusal = node.refusal()
    if (refusal !== null) return yield* refusal
    const left = deadline - clock()
    if (hasFeature(state.membership, name)) return Math.max(1, left)
    if (left <= 0) return yield* explainWait(state, name)
    yield* node.clock.sleep(Duration.min(pollInterval, Duration.millis(left)))
  }
})

const explainWait = (state: NodeState, name: Feature): DeadlineExceeded | NoLeader => {
  if (state.clusterId === null) return new NoLeader({ message: awaitsJoin(state) })
  const { transport } = state.parts
  const connected = new Set(transport.links().filter((link) => link.connected).map((link) => link.id))
  const others = state.membership.members.map(({ id }) => id).filter((id) => id !== state.id)
  const old = others.filter((id) => connected.has(id) && ((transport.features(id) ?? 0) & feature[name]) === 0)
  const away = others.filter((id) => !connected.has(id) && needsLink(state.membership, state.id, id))
  const reason = old.length > 0
    ? `${old.join(", ")} must be upgraded first`
    : away.length > 0
    ? `${away.join(", ")} cannot be reached`
    : "the leader has not confirmed that yet"
  return new DeadlineExceeded({
    message: `this call needs every member to run a version that supports it: ${reason}. Nothing was changed`
  })
}
