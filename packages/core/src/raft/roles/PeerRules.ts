/** Rules for messages of peers that hold in every role: which ones are accepted, and how this node votes. */
import type { NodeId } from "../../domain/Identity.ts"
import { findMember } from "../../domain/Membership.ts"
import type { Envelope, PeerMessage, PeerMessageOf } from "../../domain/PeerMessage.ts"
import type { Term } from "../../domain/Position.ts"
import { withholdsVote } from "../reads/VoteWithholding.ts"
import { answerBallot } from "../rules/Election.ts"
import type { NodeState } from "./NodeState.ts"

/**
 * True if a message may change this node's state.
 *
 * A request to join is accepted from any sender that asks for itself; the rules of admission explain a refusal. Other
 * messages of a member must carry its key, its incarnation and this cluster's id. If the sender is unknown here but
 * belongs to this cluster, a lagging node still accepts the messages by which it can learn of the new member (thesis
 * §4.1: servers accept leaders and candidates that are not in their own configuration). A node without a cluster
 * accepts every sender that its transport trusts.
 *
 * A reply is accepted if this node waits for it. Only the member that was asked knows the request's id, and this node
 * may have been removed since, or may not know yet that it is a member.
 */
export const mayListen = (node: NodeState, envelope: Envelope): boolean => {
  const { clusterId, from, incarnation, message, publicKey } = envelope
  if (node.clusterId !== null && clusterId !== null && clusterId !== node.clusterId) return false
  if (message._tag === "AdminRequest" && isOwnJoin(message, envelope)) return true
  if (from === node.id) return false
  if (isAwaited(node, message)) return true
  const { current, lastCommitted } = node.memberships
  // Until its removal is committed, a node is still a member, and its acknowledgement shows that it has learned of the
  // removal.
  if (lastCommitted.tombstones.some((gone) => gone.id === from || gone.publicKey === publicKey)) return false
  const member = findMember(current, from) ?? findMember(lastCommitted, from)
  if (member !== undefined) {
    return member.publicKey === publicKey && (member.incarnation === null || member.incarnation === incarnation)
  }
  if (current.members.some((other) => other.publicKey === publicKey)) return false
  if (node.clusterId === null) return clusterId !== null
  return clusterId === node.clusterId &&
    (message._tag === "AppendRequest" || message._tag === "VoteRequest" || message._tag === "SnapshotPiece")
}

const isAwaited = (node: NodeState, message: PeerMessage): boolean => {
  switch (message._tag) {
    case "ForwardReply":
      return node.writes.forwarded.awaits(message.id)
    case "ReadIndexReply":
      return node.reads.awaits(message.id)
    case "AdminReply":
      return node.changes.awaits(message.id)
    default:
      return false
  }
}

/**
 * Handles a member's message that this node is refused for good. If the reason is that this node was rolled back, it
 * checks its own log: it is refused only if the log lacks the entry, in the term in which that was acknowledged.
 */
export const takeRefusal = (node: NodeState, refusal: PeerMessageOf<"Refused">): void => {
  if (refusal.reason === "removed") return node.ownMembership.refuse("removed")
  const { log } = node
  const { index, term } = refusal.lost
  const isLost = index > log.last || (index >= log.first && log.termAt(index) !== term)
  if (refusal.term === node.term && isLost) node.ownMembership.refuse("rolledBack")
}

/** True for messages that a refused node must not act on. */
export const isForMembers = ({ _tag }: PeerMessage): boolean =>
  _tag === "VoteRequest" || _tag === "AppendRequest" || _tag === "TimeoutNow" || _tag === "SnapshotPiece"

const isOwnJoin = ({ command }: PeerMessageOf<"AdminRequest">, { from, incarnation, publicKey }: Envelope): boolean =>
  command._tag === "Join" && command.id === from && command.publicKey === publicKey &&
  command.incarnation === incarnation

/**
 * Returns the higher term that a message makes its receiver enter at once, or null. Requests for votes are judged
 * first.
 */
export const higherTerm = (node: NodeState, message: PeerMessage): Term | null => {
  switch (message._tag) {
    case "AppendRequest":
    case "AppendReply":
    case "TimeoutNow":
    case "LinkReport":
    case "StateDigest":
    case "SnapshotPiece":
    case "SnapshotReply":
      return message.term > node.term ? message.term : null
    case "VoteReply":
      // A granted pre-vote names the term that was asked about, which no node has entered.
      return message.term > node.term && !(message.preVote && message.granted) ? message.term : null
    default:
      return null
  }
}

/**
 * Answers a request for a vote or pre-vote (§5.2, thesis §4.2.3, §9.6). Returns false if the request's higher term
 * makes this node a follower, which then answers it.
 */
export const answerVote = (node: NodeState, from: NodeId, request: PeerMessageOf<"VoteRequest">): boolean => {
  const answer = answerBallot(
    {
      term: node.term,
      votedFor: node.votedFor,
      lastLog: node.log.lastId,
      hasFreshLeader: node.role === "Leader" || node.hasFreshLeader || withholdsVote(node)
    },
    { ...request, candidate: from }
  )
  if (answer === "ignore") return true
  if (!request.preVote && request.term > node.term) {
    node.raiseTerm(request.term)
    if (node.role !== "Follower") {
      node.turn.become("Follower", { redelivers: true })
      return false
    }
  }
  const granted = answer === "grant"
  if (granted && request.preVote) {
    node.send(from, { _tag: "VoteReply", term: request.term, preVote: true, granted: true })
    node.earlyElection.postpone()
    return true
  }
  if (granted) {
    node.vote(from)
    node.election.restart()
  }
  const { preVote } = request
  const { term } = node
  node.whenDurable(() => {
    // This node may have been refused while its disk was stuck. The refusal becomes durable together with the vote.
    if (granted && node.ownMembership.refused !== null) return
    node.send(
      from,
      { _tag: "VoteReply", term, preVote, granted },
      { term, votedFor: granted ? from : null, index: zero }
    )
  })
  return true
}

const zero = 0 as PeerMessageOf<"VoteRequest">["lastLog"]["index"]

/** Tells the leader of an older term that it is deposed. */
export const refuseStale = (node: NodeState, from: NodeId): void => {
  const { term } = node
  node.whenDurable(() =>
    node.send(
      from,
      { _tag: "AppendReply", term, matched: false, index: zero, hint: node.log.lastId, round: 0 },
      { term, votedFor: null, index: zero }
    )
  )
}
