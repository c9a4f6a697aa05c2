/**
 * The readiness check of the voters. An orchestrator stops the next replica as soon as a new one is ready. If the voter
 * that it stopped before has not been replaced by then, the quorum is lost, for good if disks do not last.
 *
 * A leader notices a dead voter only after a while. So a learner relies on its own connections, which cannot be older
 * than its start.
 */
import { findMember, voterIds } from "../domain/Membership.ts"
import { asksForVote } from "../raft/membership/Announcing.ts"
import { isFleetingAmongLasting } from "../raft/membership/Disks.ts"
import type { ReplicaState } from "../raft/membership/ReplicaState.ts"
import { listConnected } from "../raft/membership/Upkeep.ts"
import type { NodeState } from "../raft/roles/NodeState.ts"
import { hasLeader } from "./Presence.ts"

/** True if this node has a leader, and its membership is the committed one as far as it can know. */
export const isCurrent = (node: NodeState): boolean =>
  hasLeader(node) && !node.memberships.isChanging && node.commit >= node.commitLag.committed

const isPlaced = (node: NodeState, expect: number): boolean => {
  const { id, membership } = node
  if (!isCurrent(node) || asksForVote(node)) return false
  const standing = findMember(membership, id)?.standing
  const voters = voterIds(membership)
  const connected = listConnected(node)
  const areAllAlive = voters.every((voter) => connected.has(voter))
  if (standing === "voter") return voters.length <= expect || areAllAlive
  const awaitsVote = voters.length < expect && !isFleetingAmongLasting(node)
  return standing === "learner" || (standing === "joining" && !awaitsVote && areAllAlive)
}

/** Once the check has passed, it stays passed: a later failure of a voter must not take the learners out of service. */
export const hasPlace = (node: NodeState, replica: ReplicaState): boolean => {
  const expect = node.membership.upkeep?.expect
  if (expect === undefined) return true
  return replica.hasPlace ||= isPlaced(node, expect)
}
