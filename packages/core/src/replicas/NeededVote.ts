/**
 * Tells a closing voter whether the others need it to give up its vote, by its own knowledge (`rules/Shrinking.ts`).
 *
 * Its leader's word is not enough. A process whose event loop is blocked for an election timeout loses its links and
 * its leadership, and afterwards takes the others for gone. If this voter left then, that one would have no quorum.
 *
 * Invariant (I146): a silent voter counts as one that stays, unless it has said that it closes, or its address refuses
 * connections. If no voter stays, so does a learner that was reached lately.
 */
import type { NodeId } from "../domain/Identity.ts"
import { type Member, voterIds } from "../domain/Membership.ts"
import { findDisk } from "../raft/membership/Disks.ts"
import type { ReplicaState } from "../raft/membership/ReplicaState.ts"
import { listClosed } from "../raft/membership/TombstoneNotes.ts"
import { listConnected } from "../raft/membership/Upkeep.ts"
import type { NodeState } from "../raft/roles/NodeState.ts"
import { isQuorum } from "../raft/rules/Quorum.ts"
import { mustShrink, type VoterState } from "../raft/rules/Shrinking.ts"

/**
 * The voters that are noted as closed, but have returned since. After a stop of all, the note is older than this
 * process, and the new leader corrects it only with a later heartbeat, which a stall can prevent.
 */
export const listReturned = (
  { log, membership, memberships }: NodeState,
  { firstLed }: ReplicaState
): ReadonlyArray<string> =>
  firstLed !== null && (log.termAt(memberships.index) ?? log.base.term) < firstLed.term
    ? listClosed(membership).filter((id) => firstLed.connected.has(id))
    : []

/** True if the member is a learner that may get this node's vote. A lasting disk gives none to a fleeting one. */
export const maySucceed = (node: NodeState, { disk }: ReplicaState, { id, standing }: Member): boolean =>
  standing === "joining" && (disk !== "lasting" || findDisk(node, id) !== "fleeting")

/**
 * True if a learner stays, and a stall may keep it from taking over. The other voters may all have ended: after a stall
 * of this node, that learner can already be a voter that needs this one.
 */
const awaitsLearner = (node: NodeState, replica: ReplicaState, closing: ReadonlyArray<string>): boolean => {
  const { membership, parts: { clock, transport } } = node
  const connected = listConnected(node)
  const mayReturn = (id: NodeId): boolean =>
    transport.meetings?.isDown?.(id) !== true && replica.recentPeers.mayReturn(id, clock())
  const learners = membership.members
    .filter((member) => maySucceed(node, replica, member))
    .filter(({ id }) => !closing.includes(id) && (connected.has(id) || mayReturn(id)))
  const canTakeOver = learners.some(({ id }) => connected.has(id)) && isQuorum(membership, (id) => connected.has(id))
  return learners.length > 0 && !canTakeOver
}

/** True if the voters that stay may have a quorum only once a leader has taken this node's vote, and one would. */
export const mustGiveUpVote = (node: NodeState, replica: ReplicaState): boolean => {
  const { mayShrink, reply, returned } = replica
  const { id, leader, leadership, membership, parts: { transport }, term } = node
  const [connected, noted] = [listConnected(node), listClosed(membership)]
  const hasReply = reply?.term === term && leader !== null && connected.has(leader)
  // A leader that takes votes notes a close before it replies.
  if (!node.isVoter || (!noted.includes(id) && (hasReply || !mayShrink))) return false
  const closed = noted.filter((voter) => !returned.includes(voter))
  const closing = [id, ...closed, ...leadership?.departures.closing ?? reply?.closing ?? []]
  const findState = (voter: NodeId): VoterState => {
    if (closing.includes(voter)) return connected.has(voter) ? "closing" : "closed"
    return !connected.has(voter) && transport.meetings?.isDown?.(voter) === true ? "lost" : "staying"
  }
  const states = voterIds(membership).map(findState)
  if (!states.includes("staying") && awaitsLearner(node, replica, closing)) return true
  if ((hasReply || leadership !== null) && isQuorum(membership, (voter) => connected.has(voter))) {
    return mustShrink(states)
  }
  // This node may be the one that has stalled, and any voter that it does not reach may have closed meanwhile.
  const mayRun = (voter: NodeId): boolean => connected.has(voter) || findState(voter) === "staying"
  // If a vote was being handed over, a surplus voter may have been demoted since, so that fewer are a quorum.
  const hasSurplus = states.length > (membership.upkeep?.expect ?? states.length)
  return states.includes("staying") && (hasSurplus || isQuorum(membership, mayRun)) &&
    !isQuorum(membership, (voter) => connected.has(voter) && !closing.includes(voter))
}
