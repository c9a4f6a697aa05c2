/**
 * Follows at most one leader per term (§5.2, §5.3). It takes the leader's entries, acknowledges the durable ones,
 * votes, and campaigns after an election timeout without contact. A learner does the same but never campaigns.
 *
 * Invariant: an acknowledgement covers only entries that are durable here and known to match the leader's log. That
 * holds for empty and repeated appends too.
 */
import type { NodeId } from "../../domain/Identity.ts"
import { mayAwaitUploads } from "../../domain/LogRules.ts"
import type { Envelope, PeerMessageOf } from "../../domain/PeerMessage.ts"
import type { LogId, LogIndex } from "../../domain/Position.ts"
import { logStart } from "../../domain/Position.ts"
import type { StoreClock } from "../leases/StoreClock.ts"
import { lostByLeader, readCommittedHistory, stopIfLost } from "../log/LostByLeader.ts"
import { announce, mustAnnounce, takeLeavingReply } from "../membership/Announcing.ts"
import { reportClock } from "../membership/MemberClocks.ts"
import { withholdsMs } from "../reads/VoteWithholding.ts"
import { matchAppend } from "../rules/LogMatching.ts"
import { findLostInAppend } from "../rules/LostEntries.ts"
import { RepeatedReports } from "../timing/RepeatedReports.ts"
import { awaitsStarvedLeader } from "../timing/StarvedLeader.ts"
import type { WatchedRanges } from "../watches/WatchedRanges.ts"
import { answerUnled, passOn, takeAnswer } from "../writes/ForwardedRequests.ts"
import type { NodeMessage } from "./NodeMessage.ts"
import type { NodeState } from "./NodeState.ts"
import { stepAsNonLeader } from "./NonLeader.ts"
import { answerVote, higherTerm, isForMembers, mayListen, refuseStale, takeRefusal } from "./PeerRules.ts"
import { Testimony } from "./StateDigestCheck.ts"
import type { RoleBehaviour } from "./Turn.ts"

/** A shortage of CPU time is reported for so many election timeouts, as long as a leader remembers its own pauses. */
const starvedTimeouts = 10

export class Follower implements RoleBehaviour {
  private readonly node: NodeState
  private readonly storeClock: Pick<StoreClock, "hear">
  private readonly watched: WatchedRanges
  private readonly testimony: Testimony
  /** The highest index up to which this log is known to match the leader's. */
  private matched = 0 as LogIndex
  /** The highest round of contact received from the leader. */
  private round = 0
  /** The last round that this node has answered. */
  private answered = 0
  private owesReply = false
  private rejection: { readonly index: LogIndex; readonly hint: LogId } | null = null
  /** The last index that this node has acknowledged. */
  private acknowledged = 0 as LogIndex
  private reportAt = 0
  private starvedUntil = 0
  private repeats = new RepeatedReports()
  /**
   * Pre-vote requests are answered at the end of the turn. After a pause of this process, a message of the leader may
   * lie behind them in the inbox.
   */
  private preVotes: Array<Envelope> = []
  /** Election timeouts that passed without a campaign because another node would make a better leader. */
  private deferred = 0

  constructor(node: NodeState, storeClock: Pick<StoreClock, "hear">, watched: WatchedRanges) {
    this.node = node
    this.storeClock = storeClock
    this.watched = watched
    this.testimony = new Testimony(node)
  }

  step(message: NodeMessage): void {
    const { node } = this
    switch (message._tag) {
      case "Peer":
        if (mayListen(node, message.envelope)) this.receive(message.envelope)
        return
      case "ElectionDue":
        return this.electionDue()
      case "Welcomed":
        return node.ownMembership.welcome(message.members)
      case "Adopted":
        return
      case "Close":
        node.closing = true
        return message.done()
      default:
        return stepAsNonLeader(node, message)
    }
  }

  /** Answers the leader once per turn, and forwards the requests that need it. */
  endTurn(): void {
    this.testimony.flush()
    if (this.preVotes.length > 0) this.answerPreVotes()
    this.acknowledge()
    // Before the entries are durable here, because the other nodes may commit them first.
    if (this.watched.isUrgent || this.node.space.isNews) this.reportLinks()
    passOn(this.node)
    this.node.dispatch()
    this.node.apply()
    this.node.answerCallers()
  }

  private receive(envelope: Envelope): void {
    const { node } = this
    const { from, message } = envelope
    if (node.ownMembership.refused !== null && isForMembers(message)) return
    const higher = higherTerm(node, message)
    if (higher !== null) {
      node.raiseTerm(higher)
      this.forget()
    }
    switch (message._tag) {
      case "VoteRequest": {
        // A leader that asks about the term after the next one has been deposed.
        if (from === node.leader && message.term > node.term + 1) node.setLeader(null)
        if (message.preVote) return void this.preVotes.push(envelope)
        const { term } = node
        answerVote(node, from, message)
        if (node.term !== term) this.forget()
        return
      }
      case "AppendRequest":
        return message.term < node.term ? refuseStale(node, from) : this.append(envelope, message)
      case "SnapshotPiece":
        if (message.term < node.term) return refuseStale(node, from)
        if (node.leader === null || node.leader === from) node.receiving.takePiece(from, message)
        return
      case "TimeoutNow":
        return this.timeoutNow(envelope, message)
      case "ForwardRequest":
      case "ReadIndexRequest":
      case "AdminRequest":
        return answerUnled(node, envelope, message)
      case "ReadIndexReply":
        this.checkReadIndex(from, message)
        if (message.clock !== undefined && from === node.leader) {
          this.storeClock.hear({ term: node.term, ms: message.clock }, node.now)
        }
        return takeAnswer(node, from, message)
      case "ForwardReply":
      case "AdminReply":
        return takeAnswer(node, from, message)
      case "StateDigest":
        if (message.term === node.term && from === node.leader) this.testimony.receive(message)
        return
      case "LeavingReply":
        return from === node.leader ? takeLeavingReply(node, message) : undefined
      case "Refused":
        return takeRefusal(node, message)
      case "VoteReply":
      case "AppendReply":
      case "SnapshotReply":
      case "LinkReport":
      case "ForwardInquiry":
        return
    }
  }

  /**
   * A read index names an entry of the leader's own term. If this node has committed an older one there, it must not
   * serve the read, even if no append has shown the difference yet (I260).
   */
  private checkReadIndex(from: NodeId, { id, index }: PeerMessageOf<"ReadIndexReply">): void {
    const { commit, leader, log, reads, term } = this.node
    if (index === null || index > commit || from !== leader || !reads.awaits(id)) return
    if ((log.termAt(commit) ?? term) < term) throw lostByLeader(index)
  }

  private answerPreVotes(): void {
    const { node, preVotes } = this
    this.preVotes = []
    if (node.ownMembership.refused !== null) return
    for (const { from, message } of preVotes) if (message._tag === "VoteRequest") answerVote(node, from, message)
  }

  /** Knowledge about a leader's log is valid for its term only. */
  private forget(): void {
    this.matched = 0 as LogIndex
    this.round = 0
    this.answered = 0
    this.owesReply = false
    this.rejection = null
    this.acknowledged = 0 as LogIndex
    this.reportAt = 0
    this.watched.reset()
    this.node.space.forgetDeclined()
  }

  private append(envelope: Envelope, request: PeerMessageOf<"AppendRequest">): void {
    const { node } = this
    // There cannot be two leaders in one term. The first one heard stays.
    if (node.leader !== null && node.leader !== envelope.from) return
    node.setLeader(envelope.from)
    // An append of an earlier round may be a late copy, which does not show that the leader is alive.
    if (request.round >= this.round) {
      this.round = request.round
      node.election.heardLeader()
      node.suspicion.limitMs = request.silenceLimitMs ?? 0
    }
    node.heardCommit(request.committed)
    if (request.clock !== undefined) this.storeClock.hear({ term: request.term, ms: request.clock }, node.now)
    const { previous } = request
    const match = matchAppend(node.log, previous, request.entries)
    // In the remaining case, `truncateFrom` refuses to replace a committed entry.
    if (match._tag === "Rejected" || previous.index < node.log.base.index) {
      stopIfLost(findLostInAppend(readCommittedHistory(node), previous, request.entries))
    }
    if (match._tag === "Rejected") {
      this.rejection = { index: previous.index, hint: match.hint }
      return
    }
    node.receiving.room.forgetRefusal()
    const entries = node.space.takeFitting(request.entries, match.skip)
    const end = (match.end - request.entries.length + entries.length) as LogIndex
    // New entries are acknowledged once they are durable. Until then, only a new round needs an answer.
    const isOnlyCommit = request.entries.length === 0 && Math.min(request.committed, end) > node.commit
    if ((match.skip === request.entries.length && !isOnlyCommit) || this.round > this.answered) this.owesReply = true
    if (match.truncate && match.skip < entries.length) node.truncateFrom(entries[match.skip]!.index)
    for (let i = match.skip; i < entries.length; i++) node.append(entries[i]!)
    if (match.skip < entries.length) node.observeAppended(match.skip === 0 ? entries : entries.slice(match.skip))
    if (end > this.matched) this.matched = end
    // Entries beyond this append were not compared with the leader's log (§5.3).
    node.commitTo(Math.min(request.committed, end) as LogIndex)
  }

  /**
   * Sends one reply for all entries that became durable in this turn, and for appends that need an answer of their own.
   */
  private acknowledge(): void {
    const { node } = this
    if (node.leader === null || node.leader === node.id || !node.hardStateIsDurable) return
    const claim = { term: node.term, votedFor: null, index: 0 as LogIndex }
    if (this.rejection !== null) {
      const { hint, index } = this.rejection
      this.rejection = null
      this.owesReply = false
      this.answered = this.round
      node.send(
        node.leader,
        { _tag: "AppendReply", term: node.term, matched: false, index, hint, round: this.round },
        claim
      )
      // It may wait for a snapshot that it has no room for.
      if ((node.diskSpace.state !== null && node.now >= this.reportAt) || mustAnnounce(node)) this.reportLinks()
      return
    }
    const durable = Math.min(this.matched, node.durable.index) as LogIndex
    if (!this.owesReply && durable <= this.acknowledged) return
    this.owesReply = false
    this.answered = this.round
    this.acknowledged = durable
    node.send(
      node.leader,
      { _tag: "AppendReply", term: node.term, matched: true, index: durable, hint: logStart, round: this.round },
      { ...claim, index: durable }
    )
    if (node.now >= this.reportAt || mustAnnounce(node)) this.reportLinks()
  }

  /** Reports which members this node can reach. A leader promotes only learners that every live voter reaches. */
  private reportLinks(): void {
    const { node } = this
    if (node.leader === null || node.leader === node.id || !node.hardStateIsDurable) return
    const space = node.space.report()
    node.space.isNews = false
    this.reportAt = node.now + node.parts.electionTimeout / 2
    if (node.parts.cpu.isStarved) this.starvedUntil = node.now + starvedTimeouts * node.parts.electionTimeout
    const report: PeerMessageOf<"LinkReport"> = {
      _tag: "LinkReport",
      term: node.term,
      links: node.parts.transport.links(),
      version: node.parts.version,
      // This is stricter than a leader's own limit: a new leader must not be close to giving up.
      // A learner leaves out its slow disk, because a slow voter is better than a missing one.
      full: node.diskSpace.isFull || node.applying.isBehind(1) || (node.isVoter && node.diskSpeed.isSlow),
      ...(withholdsMs(node) > 0 ? { withholdsMs: Math.floor(withholdsMs(node)) } : {}),
      ...(node.parts.countDowntime ? { wallMs: node.parts.wallClock() } : {}),
      ...(node.now < this.starvedUntil ? { starved: true } : {}),
      // A leader of 0.9.0 closes the connection at a field that it does not know.
      ...(node.parts.permit?.wantsHold === true && mayAwaitUploads(node.membership) ? { awaitsUploads: true } : {}),
      level: node.parts.level(),
      ...reportClock(node),
      watched: this.watched.report(),
      ...announce(node),
      ...(space === undefined ? {} : { space })
    }
    // A leader acts on each report of a member that closes or lacks room.
    const isAwaited = node.replica?.isLeaving === true || report.full || space?.stalledWith !== undefined ||
      space?.discardedFor !== undefined
    if (!this.repeats.isNeeded(report, node.now) && !isAwaited) return
    if (!node.send(node.leader, report)) this.repeats = new RepeatedReports()
  }

  private timeoutNow({ from }: Envelope, { term }: PeerMessageOf<"TimeoutNow">): void {
    const { node } = this
    if (
      term !== node.term || from !== node.leader || !node.isVoter || !node.ownMembership.mayCampaign || node.closing
    ) {
      return
    }
    node.turn.become("Candidate", { byOrder: true })
  }

  private electionDue(): void {
    const { node } = this
    if (!node.election.isOver || node.parts.permit?.mayCampaign === false) return
    if (awaitsStarvedLeader(node)) return
    node.election.restart()
    // Requests sent to a dead leader would be lost, and their outcome unknown.
    node.setLeader(null)
    // With a stuck disk, this node could acknowledge nothing as leader.
    if (!node.ownMembership.mayCampaign || node.closing || node.diskIsStuckFor(node.parts.electionTimeout)) return
    // With a full disk or a long backlog, another node should lead. After a while a poor leader is better than none.
    const isPoorLeader = node.diskSpace.isFull || node.applying.isBehind()
    if (isPoorLeader && !node.ownMembership.isSoleVoter && ++this.deferred < 4) return
    node.turn.become("Candidate")
  }
}
