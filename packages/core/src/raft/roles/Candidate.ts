/**
 * Campaigns (§5.2, thesis §9.6). It asks for pre-votes first, which change nothing anywhere, and enters a new term only
 * if a quorum would vote for it. If the current leader ordered the campaign (thesis §3.10), there is no pre-vote.
 *
 * Invariant: a candidate's own vote counts, and it asks others for theirs, only once its vote is durable.
 */
import type { NodeId } from "../../domain/Identity.ts"
import { voterIds } from "../../domain/Membership.ts"
import type { Envelope, PeerMessageOf } from "../../domain/PeerMessage.ts"
import type { LogId, Term } from "../../domain/Position.ts"
import { hasPrecedence } from "../rules/Election.ts"
import { isQuorum } from "../rules/Quorum.ts"
import { answerUnled, takeAnswer } from "../writes/ForwardedRequests.ts"
import type { NodeMessage } from "./NodeMessage.ts"
import type { NodeState } from "./NodeState.ts"
import { stepAsNonLeader } from "./NonLeader.ts"
import { answerVote, higherTerm, mayListen, refuseStale, takeRefusal } from "./PeerRules.ts"
import type { RoleBehaviour } from "./Turn.ts"

export class Candidate implements RoleBehaviour {
  private readonly node: NodeState
  private phase: "PreVote" | "Vote" = "PreVote"
  private readonly transfer: boolean
  /** True if a closed link has caused this campaign (`EarlyElection.ts`). */
  private readonly isEarly: boolean
  /** When the phase began (milliseconds, monotonic). */
  private beganAt: number
  private granted = new Set<NodeId>()
  private refused = new Set<NodeId>()

  constructor(node: NodeState) {
    this.node = node
    this.transfer = node.turn.byOrder
    this.isEarly = node.turn.isEarly
    this.beganAt = node.now
    node.setLeader(null)
    if (!this.isEarly) node.election.restart()
    if (this.transfer) this.campaign()
    else this.preCampaign()
  }

  step(message: NodeMessage): void {
    const { node } = this
    switch (message._tag) {
      case "Peer":
        if (mayListen(node, message.envelope)) this.receive(message.envelope)
        return
      case "Persisted":
        node.persisted(message)
        return this.countOwnVote()
      case "ElectionDue":
        return this.electionDue()
      case "Close":
        node.closing = true
        message.done()
        return node.turn.become("Follower")
      case "Welcomed":
      case "Adopted":
        return
      default:
        return stepAsNonLeader(node, message)
    }
  }

  endTurn(): void {
    this.node.dispatch()
    this.node.apply()
    this.node.answerCallers()
  }

  private receive(envelope: Envelope): void {
    const { node } = this
    const { from, message } = envelope
    const term = higherTerm(node, message)
    if (term !== null) {
      node.raiseTerm(term)
      return node.turn.become("Follower", { redelivers: true })
    }
    switch (message._tag) {
      case "VoteRequest":
        answerVote(node, from, message)
        return this.givesWayTo(from, message) ? node.turn.become("Follower") : undefined
      case "VoteReply":
        return this.count(from, message)
      case "AppendRequest":
        // The leader of this term has won the election.
        return message.term < node.term ? refuseStale(node, from) : node.turn.become("Follower", { redelivers: true })
      case "ForwardRequest":
      case "ReadIndexRequest":
      case "AdminRequest":
        return answerUnled(node, envelope, message)
      case "ForwardReply":
      case "ReadIndexReply":
      case "AdminReply":
        return takeAnswer(node, from, message)
      case "Refused":
        takeRefusal(node, message)
        return node.ownMembership.refused === null ? undefined : node.turn.become("Follower")
      case "AppendReply":
      case "TimeoutNow":
      case "SnapshotPiece":
      case "SnapshotReply":
      case "LinkReport":
      case "LeavingReply":
      case "ForwardInquiry":
      case "StateDigest":
        return
    }
  }

  /** After a closed link, all followers ask at about the same time. If all went on, they would split the vote. */
  private givesWayTo(candidate: NodeId, { lastLog, preVote, term }: PeerMessageOf<"VoteRequest">): boolean {
    const { node } = this
    return this.isEarly && this.phase === "PreVote" && preVote && term > node.term &&
      hasPrecedence({ candidate, lastLog }, { candidate: node.id, lastLog: node.log.lastId })
  }

  /** No candidate won. A new timeout is drawn, so that the candidates drift apart. */
  private electionDue(): void {
    const { node } = this
    if (!node.election.isOver) return
    // With a stuck disk, terms would rise in memory only, and depose the current leader once the disk recovers.
    const mayGoOn = node.ownMembership.mayCampaign && !node.closing && !node.diskIsStuckFor(node.parts.electionTimeout)
    node.turn.become(mayGoOn ? "Candidate" : "Follower")
  }

  private preCampaign(): void {
    const { node } = this
    this.granted.add(node.id)
    this.ask((node.term + 1) as Term, true, node.log.lastId)
    this.advance()
  }

  private campaign(): void {
    const { node } = this
    node.counters.elections++
    if (this.isEarly) node.election.restart()
    this.beganAt = node.now
    this.phase = "Vote"
    this.granted = new Set()
    this.refused = new Set()
    node.raiseTerm((node.term + 1) as Term)
    node.vote(node.id)
    const { term } = node
    const { lastId } = node.log
    // Before the vote is durable, this node may follow the winner, take its entries, and ask for pre-votes again.
    const ask = () => {
      if (node.role === "Candidate" && node.log.lastId.term === lastId.term) this.ask(term, false, lastId)
    }
    node.whenDurable(ask)
  }

  private ask(term: Term, preVote: boolean, lastLog: LogId): void {
    const { node } = this
    const claim = preVote ? undefined : { term, votedFor: node.id, index: lastLog.index }
    for (const id of voterIds(node.membership)) {
      if (id === node.id) continue
      node.send(id, { _tag: "VoteRequest", term, preVote, transfer: this.transfer, lastLog }, claim)
    }
  }

  private countOwnVote(): void {
    const { durable, id, term } = this.node
    if (this.phase !== "Vote" || durable.term !== term || durable.votedFor !== id) return
    this.granted.add(id)
    this.advance()
  }

  private count(from: NodeId, reply: PeerMessageOf<"VoteReply">): void {
    const { node } = this
    const asked = this.phase === "PreVote" ? node.term + 1 : node.term
    if (reply.preVote !== (this.phase === "PreVote")) return
    if (reply.granted) {
      if (reply.term !== asked) return
      this.granted.add(from)
    } else {
      if (reply.preVote) node.counters.preVotesRejected++
      else if (reply.term !== node.term) return
      this.refused.add(from)
      node.earlyElection.refused(node.now - this.beganAt)
    }
    this.advance()
  }

  private advance(): void {
    const { node } = this
    if (isQuorum(node.membership, (id) => this.granted.has(id))) {
      if (this.phase === "PreVote") this.campaign()
      else if (node.durable.term === node.term && node.durable.votedFor === node.id) node.turn.become("Leader")
    } else if (isQuorum(node.membership, (id) => this.refused.has(id))) {
      // The election is lost. As a follower, this node waits for a leader or for the next timeout.
      node.turn.become("Follower")
    }
  }
}
