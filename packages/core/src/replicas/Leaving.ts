/**
 * The first part of a replica's close, during which it still serves. It tells the leader, so that it is not promoted,
 * and is replaced without delay. A voter waits until a learner has its vote, if one stands by.
 */
import { Duration, Effect } from "effect"
import { findMember, voterIds } from "../domain/Membership.ts"
import type { RaftNode } from "../node/RaftNode.ts"
import type { ReplicaState } from "../raft/membership/ReplicaState.ts"
import { listConnected } from "../raft/membership/Upkeep.ts"
import type { NodeState } from "../raft/roles/NodeState.ts"
import { isQuorum } from "../raft/rules/Quorum.ts"

/** In election timeouts: the longest wait for the next change, and for all of them or if the quorum is at stake. */
const patience = 4
const longest = 16

const mustWait = (node: NodeState, { told }: ReplicaState, expect: number): boolean => {
  const { id, membership, memberships, parts } = node
  const connected = listConnected(node)
  if (!isQuorum(membership, (voter) => connected.has(voter))) return false
  const voters = voterIds(membership)
  // The leader may have promoted this node just before it was told.
  const isTold = told?.term === node.term && parts.clock() - told.at >= 2 * parts.heartbeat
  if (!isTold && voters.some((voter) => voter !== id)) return true
  if (!memberships.possible.some((one) => findMember(one, id)?.standing === "voter")) return false
  return memberships.isChanging || voters.length > expect ||
    membership.members.some((member) => member.standing === "joining" && connected.has(member.id))
}

/** True if the other voters that this node reaches are no quorum. */
const isNeeded = (node: NodeState): boolean => {
  const connected = listConnected(node)
  return !isQuorum(node.membership, (voter) => voter !== node.id && connected.has(voter))
}

export const leave = Effect.fnUntraced(function*(node: RaftNode, replica: ReplicaState): Effect.fn.Return<void> {
  const { state } = node
  const { clock, electionTimeout, heartbeat } = state.parts
  const expect = state.membership.upkeep?.expect
  if (expect === undefined || state.ownMembership.refused !== null) return
  replica.isLeaving = true
  const end = clock() + longest * electionTimeout
  let changed = { index: state.memberships.index, at: clock() }
  while (node.refusal() === null && mustWait(state, replica, expect)) {
    if (state.memberships.index !== changed.index) changed = { index: state.memberships.index, at: clock() }
    if (clock() >= end || (clock() >= changed.at + patience * electionTimeout && !isNeeded(state))) {
      return state.isVoter
        ? yield* Effect.logWarning("closing as a voter: no learner has taken over in time")
        : undefined
    }
    yield* node.clock.sleep(Duration.millis(heartbeat / 2))
  }
})
