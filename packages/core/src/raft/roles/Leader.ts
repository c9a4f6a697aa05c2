/**
 * Leads for one term. Only the leader adds entries (§5.2, §5.3). It begins with an entry of its own term, without which
 * it could neither commit inherited entries (§5.4.2) nor serve reads (thesis §6.4). It steps down if it sees a higher
 * term, or does not hear from a quorum for an election timeout (check-quorum).
 */
import type { NodeId } from "../../domain/Identity.ts"
import type { ClusterReport } from "../../domain/MemberReport.ts"
import { findMember, type Membership } from "../../domain/Membership.ts"
import type { Envelope } from "../../domain/PeerMessage.ts"
import type { LogIndex } from "../../domain/Position.ts"
import { CatchingUp } from "../catchup/CatchingUp.ts"
import { DiskPacing } from "../disks/DiskPacing.ts"
import { IndexBuilder } from "../indexes/IndexBuilder.ts"
import { LeaseKeeper } from "../leases/LeaseKeeper.ts"
import type { StoreClock } from "../leases/StoreClock.ts"
import { LeaderLog } from "../log/LeaderLog.ts"
import { Replication } from "../log/Replication.ts"
import { UploadHold } from "../log/UploadHold.ts"
import type { Departures } from "../membership/Departures.ts"
import { LeadershipTransfer } from "../membership/LeadershipTransfer.ts"
import { takeClock } from "../membership/MemberClocks.ts"
import { MembershipChanges } from "../membership/MembershipChanges.ts"
import { Reporting } from "../membership/Reporting.ts"
import { LeaderReads } from "../reads/LeaderReads.ts"
import { ClusterSpace } from "../space/ClusterSpace.ts"
import { BeatPace } from "../timing/BeatPace.ts"
import { SilenceLimit } from "../timing/SilenceLimit.ts"
import { peerRequest, takeAnswer } from "../writes/ForwardedRequests.ts"
import { admitForwarded, refuseShed } from "../writes/Forwarding.ts"
import { answerInquiry } from "../writes/LateAnswers.ts"
import { Proposals } from "../writes/Proposals.ts"
import { WriteGate } from "../writes/WriteGate.ts"
import type { WriteTraces } from "../writes/WriteTraces.ts"
import { administer } from "./administer.ts"
import { takeBackgroundEvent } from "./BackgroundEvents.ts"
import { LeaderHealth } from "./LeaderHealth.ts"
import type { Leadership, LogNeed, Witness } from "./Leadership.ts"
import type { Administer, NodeMessage } from "./NodeMessage.ts"
import type { NodeState } from "./NodeState.ts"
import type { FollowerView, Slowdown } from "./Observer.ts"
import { answerVote, higherTerm, mayListen, refuseStale } from "./PeerRules.ts"
import { StateDigestCheck } from "./StateDigestCheck.ts"
import { sweep } from "./Sweeping.ts"
import type { RoleBehaviour } from "./Turn.ts"

/** Reads entries that have left the memory, for a follower. `EntriesRead` follows. */
export type ReadForPeer = (id: NodeId, from: LogIndex) => void

export class Leader implements Leadership, RoleBehaviour {
  readonly departures: Departures
  readonly disks: DiskPacing
  readonly uploads: UploadHold
  readonly memory: Leadership["memory"]
  private readonly node: NodeState
  private readonly gate: WriteGate
  private readonly proposals: Proposals
  private readonly log: LeaderLog
  private readonly replication: Replication
  private readonly changes: MembershipChanges
  private readonly transfer: LeadershipTransfer
  private readonly health: LeaderHealth
  private readonly catchingUp: CatchingUp
  private readonly space: ClusterSpace
  private readonly digestCheck: StateDigestCheck
  private readonly reads: LeaderReads
  private readonly reporting: Reporting
  private readonly leases: LeaseKeeper
  private readonly indexes: IndexBuilder
  private readonly traces: WriteTraces
  private readonly beatPace: BeatPace
  private readonly silence: SilenceLimit

  constructor(node: NodeState, storeClock: StoreClock, traces: WriteTraces, readForPeer: ReadForPeer) {
    this.node = node
    this.traces = traces
    node.setLeader(node.id)
    node.reportedLevels.clear()
    node.reportedClocks.clear()
    this.replication = new Replication(node, readForPeer)
    this.beatPace = new BeatPace(node, this.replication)
    this.silence = new SilenceLimit(node, this.replication)
    this.changes = new MembershipChanges(node, this.replication, (membership) => this.configure(membership))
    this.departures = this.changes.departures
    this.transfer = new LeadershipTransfer(node, this.replication)
    this.health = new LeaderHealth(node, this.replication, this.transfer, this.changes.promotion)
    this.catchingUp = new CatchingUp(node, this.replication, this.changes.promotion)
    this.disks = new DiskPacing(node, this.changes.promotion)
    this.digestCheck = new StateDigestCheck(node)
    this.reporting = new Reporting(node, this.replication, this.changes.promotion)
    this.uploads = new UploadHold(node, this.changes.promotion)
    node.leadership = this
    this.space = new ClusterSpace(node, this.replication, () => this.proposals.takeParked())
    this.log = new LeaderLog(node, traces, this.space, this.uploads)
    this.replication.beginRound()
    this.leases = new LeaseKeeper(node, storeClock, this.log, this.replication)
    this.reads = new LeaderReads(node, this.replication, this.leases.time)
    const { catchingUp, changes, disks, health, leases: { time }, log, replication, space, transfer, uploads } = this
    this.memory = log.memory
    this.gate = new WriteGate(node, { catchingUp, changes, disks, log, space, time, transfer, uploads })
    this.proposals = new Proposals(node, { catchingUp, health, log, replication, time }, this.gate)
    this.indexes = new IndexBuilder(node, { gate: this.gate, log, space })
    this.takeWaiting()
  }

  step(message: NodeMessage): void {
    const { node } = this
    if (this.leases.time.hasSlept(node.now)) return node.turn.become("Follower", { redelivers: true })
    switch (message._tag) {
      case "Peer":
        if (mayListen(node, message.envelope)) this.receive(message.envelope)
        return
      case "Shed":
        return refuseShed(node, message.envelope)
      case "Persisted":
        return node.persisted(message)
      case "HeartbeatDue":
        return this.beat(message.skippedMs ?? 0)
      case "Propose":
        this.silence.noteCall(node.now)
        node.writes.admit(message.write)
        return this.proposals.propose(message.write)
      case "Read":
        this.silence.noteCall(node.now)
        return this.reads.take(message.read)
      case "Administer":
        return this.administer(message)
      case "EntriesRead":
        return message.to === null
          ? node.applying.take(message.entries)
          : this.replication.entriesRead(message.to, message.entries)
      case "SweepDue":
        sweep(node)
        if (this.transfer.sweep()) this.proposals.takeParked()
        this.leases.sweep()
        return this.reads.prune()
      case "Close":
        node.closing = true
        // A target that was told to campaign must not fall behind this log. It has heard the time in heartbeats.
        if (!this.transfer.isUnderWay) this.leases.time.close()
        return this.transfer.close(message.done, this.departures.isStaying)
      case "SnapshotBuilt":
      case "SnapshotRead":
        return this.replication.snapshots.take(message)
      case "SpaceChanged":
        takeBackgroundEvent(node, message)
        return this.space.update()
      case "QuorumLate":
      case "ElectionDue":
      case "Welcomed":
      case "Enter":
      case "Adopted":
        return
      default:
        return takeBackgroundEvent(node, message)
    }
  }

  /** Ends a turn. Each step relies on the ones before it. */
  endTurn(): void {
    const { changes, leases, leases: { time }, log, node, reads, replication, transfer } = this
    const hasSteppedDown = node.turn.next !== null
    // Requests that an earlier leader sent back are now this leader's own.
    if (!hasSteppedDown) this.takeWaiting()
    log.intake.renew()
    log.observe()
    if (hasSteppedDown) {
      // The term may already belong to another leader, so nothing may be sent, counted or promised in it.
      reads.endLease()
    } else {
      // Acknowledgements received in this turn may have completed a quorum.
      log.advanceCommit(replication.match)
      // Once a membership change is committed, the next one may begin, unless it ends this leadership.
      if (changes.advance(this.mayChange)) this.resign()
      // Reads that arrived during the last round can begin the next one without waiting for another message.
      reads.confirm()
      if (log.isSettled && !time.holdsCalls) reads.begin()
      leases.confirm()
      // Keep-alives may have arrived in this turn, so only now is it clear what has ended.
      leases.decide(!transfer.isUnderWay)
      leases.ask()
      this.indexes.advance()
      // One append tells a follower about new entries, the commit index and the round.
      if (transfer.isUnderWay || node.closing) replication.release()
      replication.flush()
      // A sole voter has now answered its own round.
      reads.confirm()
      leases.confirm()
      // The target must have received all entries before it is told to campaign.
      transfer.advance()
      // A transfer and a resignation both end the lease.
      const mayHoldLease = log.isSettled && !time.holdsCalls && !transfer.endsLease && node.turn.next === null
      reads.extendLease(mayHoldLease, this.withholdsMs)
    }
    // The local disk writes new entries while they travel to the followers.
    node.dispatch()
    // Other nodes wait for the messages, so applying comes after they were sent.
    const waitsForMemory = node.writes.parkedCount > 0 && log.memory.holdsWrites
    node.apply()
    // Entries often need less memory than was set aside for them, and no further message may come.
    if (waitsForMemory && !log.memory.holdsWrites) node.turn.goOn()
    if (node.turn.next === null) leases.beginSoon(!transfer.isUnderWay)
    if (node.turn.next === null && this.indexes.isDue) node.turn.goOn()
    // Callers may read the state at once, so they are answered when it is consistent.
    node.answerCallers()
  }

  /** This node no longer leads. Pending requests wait for the next leader. */
  end(): void {
    const { node } = this
    node.leadership = null
    if (node.leader === node.id) node.setLeader(null)
    this.reads.end()
    this.leases.end()
    node.writes.sendBack()
    this.changes.end()
    this.replication.snapshots.end()
    this.transfer.end()
    node.election.restart()
  }

  /** True if a membership change may begin. None may come between a transfer's target and its campaign. */
  private get mayChange(): boolean {
    return this.log.isSettled && !this.transfer.isUnderWay && this.node.replica?.isLast !== true
  }

  private receive(envelope: Envelope): void {
    const { node } = this
    const { from, incarnation, message } = envelope
    const term = higherTerm(node, message)
    if (term !== null) {
      node.raiseTerm(term)
      if (message._tag === "AppendReply") node.earlyElection.deposed()
      const hasRival = message._tag === "AppendReply" && !this.transfer.isUnderWay
      if (hasRival && this.silence.mayBeSuspected) node.suspicion.deposed()
      return node.turn.become("Follower", { redelivers: true })
    }
    switch (message._tag) {
      case "VoteRequest":
        answerVote(node, from, message)
        return
      case "AppendRequest":
        // There cannot be another leader in this term (§5.2).
        if (message.term < node.term) refuseStale(node, from)
        return
      case "AppendReply":
        if (message.term !== node.term) return
        if (findMember(node.membership, from)?.incarnation === null) this.changes.met(from, incarnation)
        return this.replication.receive(from, message)
      case "SnapshotReply":
        if (message.term === node.term) this.replication.snapshotReply(from, message)
        return
      case "LinkReport":
        if (message.term !== node.term) return
        this.replication.reported(from, message)
        this.space.reported(from, message.space)
        this.leases.time.downtime?.reported(from, message.wallMs)
        if (message.level !== undefined) node.reportedLevels.set(from, message.level)
        takeClock(node, from, message)
        this.changes.promotion.reported(from, message)
        return this.departures.reply(from, this.log.isSettled)
      case "StateDigest":
        if (message.term === node.term) this.digestCheck.receive(from, message)
        return
      case "ForwardRequest":
        this.silence.noteCall(node.now)
        return this.proposals.takeForwarded(admitForwarded(node, this.traces, from, message))
      case "ForwardInquiry":
        return answerInquiry(node, from, message)
      case "ReadIndexRequest":
        this.silence.noteCall(node.now)
        return this.reads.ask(from, message, this.log.isSettled && !this.leases.time.holdsCalls)
      case "AdminRequest":
        return this.administer(peerRequest(node, envelope, message))
      case "ForwardReply":
      case "ReadIndexReply":
      case "AdminReply":
        return takeAnswer(node, from, message)
      case "SnapshotPiece":
      case "VoteReply":
      case "TimeoutNow":
      case "LeavingReply":
      case "Refused":
        return
    }
  }

  private configure(membership: Membership): LogIndex {
    const index = this.log.add({ _tag: "Configure", membership })
    this.log.observe()
    return index
  }

  /** Takes requests that came before this node led, or that an earlier leader sent back. */
  private takeWaiting(): void {
    if (this.node.changes.waitingCount > 0) {
      for (const request of this.node.changes.takeWaiting()) this.administer(request)
    }
    if (this.node.writes.parkedCount > 0) this.proposals.takeParked()
  }

  private administer(request: Administer | null): void {
    const { changes, leases, node, reporting, transfer } = this
    if (request !== null && administer(node.id, request, { changes, leases, reporting, transfer })) {
      this.proposals.takeParked()
    }
  }

  /** Steps down and names a successor: this node has lost its vote by a committed change, or its disk is stuck. */
  private resign(): void {
    this.reads.endLease()
    this.transfer.tellBest()
    this.node.turn.become("Follower")
  }

  private beat(skippedMs: number): void {
    const { node } = this
    // With a quorum, the reason is a stuck disk, and a successor need not wait for its election timeout.
    if (!this.health.beat(skippedMs)) return this.health.hasLostQuorum() ? node.turn.become("Follower") : this.resign()
    node.heardCommit(node.commit)
    this.replication.beat()
    this.beatPace.beat()
    this.silence.beat()
    this.leases.beat()
    this.changes.tick(this.mayChange)
    if (this.transfer.tick()) this.proposals.takeParked()
    this.disks.beat()
    this.catchingUp.beat(() => this.proposals.takeParked())
    this.uploads.beat(this.log.notes, this.transfer)
    this.gate.refuseLate()
    this.space.update()
    this.health.offer()
    // The next leader takes the vote of one that closes. If all voters close, this one stays the leader.
    if (node.replica?.isLeaving === true && this.mayChange && !node.memberships.isChanging) {
      this.transfer.handTo(this.departures.isStaying)
    }
    if (!this.transfer.isUnderWay) this.log.history.cut()
    this.indexes.advance(true)
    this.digestCheck.tick()
  }

  private readonly withholdsMs = (id: NodeId): number => this.changes.promotion.reports.get(id)?.withholdsMs ?? 0

  get progress(): ReadonlyMap<NodeId, FollowerView> {
    return this.replication.progress
  }

  get quorumLateAt(): number {
    return this.replication.recipients.lateAt
  }

  maySkipBeat(now: number): boolean {
    const isChanging = this.transfer.isUnderWay || this.changes.size > 0 || this.departures.closing.length > 0 ||
      this.uploads.holdsWrites
    return !isChanging && this.silence.allowsSkip(now) && this.beatPace.maySkip(now) && !this.leases.needsBeat(now)
  }

  hasTold(id: NodeId, index: LogIndex): boolean {
    return this.replication.hasTold(id, index)
  }

  isConfirmedBy(witness: Witness | undefined, now: number): boolean {
    this.silence.noteCall(now)
    const { leases: { time }, log, reads } = this
    return log.isSettled && !time.holdsCalls && !time.hasSlept(now) && reads.isConfirmedBy(witness, now)
  }

  get leaseUntil(): number {
    return this.reads.leaseUntil
  }

  get resignation(): string | null {
    return this.health.resignation
  }

  report(): ClusterReport {
    return this.reporting.report()
  }

  get slowdown(): Slowdown | null {
    return this.catchingUp.slowdown
  }

  needed(): LogNeed {
    return this.catchingUp.needed()
  }

  replicated(): number {
    return this.replication.replicated()
  }

  held(): Readonly<Record<string, number>> {
    return {
      "uncommitted bytes": this.log.uncommittedBytes,
      "bytes on their way": this.replication.inflightBytes,
      "reads of the leader": this.reads.size,
      "changes of the leader": this.changes.size,
      "questions about leases": this.leases.size
    }
  }
}
