/**
 * The Raft state of one node: the persistent and volatile state of the paper's figure 2, the memberships, and the parts
 * that outlive a role. Only the fiber that plays the roles changes it.
 *
 * - The term never falls, and a vote changes only with the term.
 * - `durable` never claims more than the disk holds, in whatever order completions arrive.
 * - A message that promises something about the disk is sent only once that is durable (`whenDurable`).
 */
import { StorageFailed } from "../../DistKvError.ts"
import type { Limits } from "../../DistKvSettings.ts"
import { commandKind } from "../../domain/Command.ts"
import { flawOfFeatures } from "../../domain/Features.ts"
import { isWildcardAddress } from "../../domain/HostPort.ts"
import type { Address, ClusterId, Incarnation, NodeId, PublicKey } from "../../domain/Identity.ts"
import type { LogEntry } from "../../domain/LogEntry.ts"
import type { Membership } from "../../domain/Membership.ts"
import type { Introduction } from "../../domain/PeerDirectory.ts"
import type { PeerMessage } from "../../domain/PeerMessage.ts"
import type { LogIndex, Term } from "../../domain/Position.ts"
import type { Role } from "../../domain/Role.ts"
import type { RecentHistory } from "../../ports/HistoryFloor.ts"
import type { HardState, LogWrite } from "../../ports/LogStore.ts"
import type { DurableClaim } from "../../ports/Transport.ts"
import { decodeCommand } from "../../store/Commands.ts"
import { RecentRevisions } from "../../store/keys/RecentRevisions.ts"
import type { StateMachine } from "../../store/StateMachine.ts"
import { DiskSpeed } from "../disks/DiskSpeed.ts"
import type { Permit } from "../leases/Permit.ts"
import { CommitLag } from "../log/CommitLag.ts"
import { Durability, type Durable } from "../log/Durability.ts"
import { lostByLeader } from "../log/LostByLeader.ts"
import { type RaftLog, spareBytes } from "../log/RaftLog.ts"
import { LevelFloor } from "../membership/LevelFloor.ts"
import type { MembershipLog } from "../membership/MembershipLog.ts"
import { OwnMembership, type OwnMembershipParts } from "../membership/OwnMembership.ts"
import { PendingChanges } from "../membership/PendingChanges.ts"
import type { ReplicaState } from "../membership/ReplicaState.ts"
import { listConnected } from "../membership/Upkeep.ts"
import { PendingReads } from "../reads/PendingReads.ts"
import { SnapshotReceiving } from "../snapshots/SnapshotReceiving.ts"
import type { SnapshotTasks } from "../snapshots/SnapshotTasks.ts"
import { type DiskSpace, OwnSpace, unmeasured } from "../space/OwnSpace.ts"
import type { CpuShortage } from "../timing/CpuShortage.ts"
import { EarlyElection } from "../timing/EarlyElection.ts"
import { Suspicion } from "../timing/Suspicion.ts"
import { ForwardFilter } from "../writes/ForwardFilter.ts"
import { MemberSession } from "../writes/MemberSession.ts"
import { PendingWrites } from "../writes/PendingWrites.ts"
import type { Admission } from "./Admission.ts"
import { Applying } from "./Applying.ts"
import { Conditions } from "./Conditions.ts"
import { type Counters, zeroCounters } from "./Counters.ts"
import { ElectionTimeout, type ElectionTimeoutParts } from "./ElectionTimeout.ts"
import type { Leadership } from "./Leadership.ts"
import type { Persisted } from "./NodeMessage.ts"
import type { NodeObserver, NodeView } from "./Observer.ts"
import type { RaftListener } from "./RaftListener.ts"
import { Turn, type TurnParts } from "./Turn.ts"
import { viewOf } from "./viewOf.ts"

/** A follower is stalled after this many election timeouts. */
const stalledTimeouts = 3

/** The dependencies and settings of a node, fixed for the life of the process. */
export interface NodeParts extends Omit<OwnMembershipParts, "isReplica">, TurnParts, ElectionTimeoutParts {
  readonly incarnation: Incarnation
  readonly publicKey: PublicKey
  readonly clusterId: ClusterId | null
  /** The addresses at which others reach this node and its HTTP interface. A replica may only know where it listens. */
  readonly address: Address
  readonly http: string | null
  /** Absent unless the node is a replica. */
  readonly replica?: ReplicaState | undefined
  /** Absent unless the node has a continuous backup. */
  readonly permit?: Permit | undefined
  /** The most work that one turn may apply, in the units of `Work.ts`. */
  readonly turnWork: number
  /** Milliseconds. */
  readonly heartbeat: number
  /** The longest time between two heartbeats, in milliseconds (`BeatPace.ts`). */
  readonly quietHeartbeat: number
  readonly limits: Limits
  readonly historyFloor: RecentHistory
  readonly countDowntime: boolean
  /** Whole milliseconds since 1970. Only for times that outlast the process, since it may jump. */
  readonly wallClock: () => number
  readonly admission: Admission
  readonly cpu: CpuShortage
  /**
   * How much faster another member's clock may run, as a fraction; null if no bound is stated, and then there are no
   * leases.
   */
  readonly clockDrift: number | null
  /**
   * The limit on changes that wait for a checkpoint, in bytes. Above it a leader takes no writes; above twice the limit
   * nothing is applied.
   */
  readonly maxDirtyBytes: number
  readonly version: string
  /** The level of this program (`Features.ts`). */
  readonly level: () => number
  readonly hardState: HardState
  readonly machine: StateMachine
  readonly submit: (number: number, write: LogWrite) => void
  /** When the oldest running log commit began (milliseconds, monotonic), or null. */
  readonly commitBusySince: () => number | null
  /** Drops entries from the disk that were already dropped from the log in memory. */
  readonly compact: (to: LogIndex) => void
  readonly snapshots: SnapshotTasks
  /** Reads entries that are no longer in memory, for the state machine. `EntriesRead` follows. */
  readonly readForApply: (from: LogIndex, to: LogIndex) => void
  /** Makes the cluster id received from a leader durable. `Adopted` follows. */
  readonly adopt: (clusterId: ClusterId) => void
  readonly observer: NodeObserver | null
}

export class NodeState {
  readonly parts: NodeParts
  readonly id: NodeId
  readonly log: RaftLog
  readonly machine: StateMachine
  readonly turn: Turn
  readonly memberships: MembershipLog
  readonly ownMembership: OwnMembership
  readonly session: MemberSession
  readonly writes: PendingWrites
  readonly reads = new PendingReads()
  readonly changes = new PendingChanges()
  readonly forwardFilter: ForwardFilter
  readonly counters: Counters = zeroCounters()
  readonly conditions = new Conditions()
  readonly replica: ReplicaState | null

  /** The addresses that this node states to others. Null until a replica on all interfaces has found its own. */
  introduction: Introduction | null
  role: Role = "Follower"
  clusterId: ClusterId | null
  term: Term
  votedFor: NodeId | null
  leader: NodeId | null = null
  commit: LogIndex
  readonly commitLag = new CommitLag()
  readonly recent = new RecentRevisions()
  readonly disk: Durability
  closing = false
  diskSpace: DiskSpace = unmeasured
  readonly space = new OwnSpace(this)
  readonly diskSpeed = new DiskSpeed(this)
  /** The levels that followers have reported to this node since it last became the leader. */
  readonly reportedLevels = new Map<NodeId, number>()
  /** Their wall clocks during an upgrade, each less this node's monotonic clock. */
  readonly reportedClocks = new Map<NodeId, number>()
  /** Null unless this node leads. */
  leadership: Leadership | null = null

  readonly floor: LevelFloor = new LevelFloor(this)
  readonly applying = new Applying(this)
  readonly receiving: SnapshotReceiving
  readonly election: ElectionTimeout
  readonly earlyElection = new EarlyElection(this)
  readonly suspicion: Suspicion = new Suspicion(this)
  readonly view: NodeView
  private readonly listener: RaftListener
  /** Starts at a random number, so that a late reply to an earlier run of the process matches no request. */
  private lastRequestId: number
  /** The last term whose leader this node has known. Finding that leader again is no change. */
  private lastLedTerm: Term | null = null

  constructor(parts: NodeParts, listener: RaftListener) {
    this.parts = parts
    this.listener = listener
    this.id = parts.id
    this.replica = parts.replica ?? null
    const isKnown = this.replica === null || !isWildcardAddress(parts.address)
    this.introduction = isKnown ? { address: parts.address, http: parts.http } : null
    this.log = parts.log
    this.machine = parts.machine
    this.memberships = parts.memberships
    this.clusterId = parts.clusterId
    this.term = parts.hardState.term
    this.votedFor = parts.hardState.votedFor
    this.forwardFilter = new ForwardFilter(parts.hardState.term)
    this.disk = new Durability({ ...parts.hardState, index: parts.log.last })
    this.commit = parts.machine.applied
    this.receiving = new SnapshotReceiving(this)
    this.turn = new Turn(parts)
    this.session = new MemberSession(Math.floor(parts.random() * 2 ** 52))
    this.writes = new PendingWrites(this.session, parts.limits.inflightBytes)
    this.lastRequestId = Math.floor(parts.random() * 2 ** 51)
    this.ownMembership = new OwnMembership({ ...parts, isReplica: this.replica !== null })
    this.election = new ElectionTimeout(parts, this.turn, this.ownMembership.isSoleVoter)
    this.view = viewOf(this)
  }

  /** Milliseconds (monotonic) at the beginning of the current turn. */
  get now(): number {
    return this.turn.now
  }

  /** The address at which others reach this node, or else the one that it listens on. */
  get address(): Address {
    return this.introduction?.address ?? this.parts.address
  }

  /** True if no request with a deadline is pending. */
  get isIdle(): boolean {
    return this.writes.isIdle && this.reads.isIdle && this.changes.isIdle
  }

  /** True if a log commit has been running for longer than `ms` milliseconds. */
  diskIsStuckFor(ms: number): boolean {
    const since = this.parts.commitBusySince()
    return since !== null && this.now - since > ms + this.parts.cpu.graceMs
  }

  /** The state that this node's disk certainly holds. */
  get durable(): Durable {
    return this.disk.durable
  }

  get membership(): Membership {
    return this.memberships.current
  }

  get isVoter(): boolean {
    return this.ownMembership.isVoter
  }

  /** True if the latest term and vote are durable. */
  get hardStateIsDurable(): boolean {
    return this.disk.hardStateIsDurable
  }

  /** True if this node heard from its leader less than an election timeout ago (thesis §4.2.3). */
  get hasFreshLeader(): boolean {
    return this.leader !== null && this.now - this.election.leaderContactAt < this.parts.electionTimeout
  }

  /**
   * True if this node hears a leader but does not follow it: its disk is full or stuck, or a snapshot takes long. Its
   * state is then as stale as if it were cut off.
   */
  get isStalled(): boolean {
    return this.commitLag.measureStall(this.machine.applied) > stalledTimeouts * this.parts.electionTimeout &&
      this.role !== "Leader"
  }

  /** The leader has committed up to `committed`. */
  heardCommit(committed: LogIndex): void {
    const { machine, now } = this
    this.commitLag.heard(committed, machine.applied, now)
    this.recent.note(now, machine.revision)
  }

  nextRequestId(): number {
    return ++this.lastRequestId
  }

  /** Enters a higher term, without a vote. */
  raiseTerm(term: Term): void {
    if (term <= this.term) throw new Error(`term ${term} does not follow ${this.term}`)
    this.term = term
    this.votedFor = null
    // Messages that wait for the disk belong to the old term.
    this.disk.forgetHeld()
    this.earlyElection.cancel()
    this.setLeader(null)
    this.saveHardState()
  }

  /** Votes in the current term. A vote never changes within a term. */
  vote(candidate: NodeId): void {
    if (this.votedFor === candidate) return
    if (this.votedFor !== null) throw new Error(`already voted for ${this.votedFor} in term ${this.term}`)
    this.votedFor = candidate
    this.saveHardState()
  }

  setLeader(leader: NodeId | null): void {
    if (leader === this.leader) return
    if (this.leader === this.id) this.election.ledUntil = this.now
    if (leader !== null) {
      if (this.term !== this.lastLedTerm) this.counters.leaderChanges++
      this.lastLedTerm = this.term
      if (this.replica !== null) this.replica.firstLed ??= { term: this.term, connected: listConnected(this) }
      this.earlyElection.end()
      this.writes.forwarded.beginAnew()
      this.recoverRequests()
      this.changes.succeeded(leader, this.term)
    }
    this.leader = leader
  }

  /** The leader or the link to it is new, so requests and replies may be lost. This turn asks for them again. */
  recoverRequests(): void {
    this.writes.forwarded.mayBeLost = true
    this.reads.abandon(Number.POSITIVE_INFINITY)
    this.changes.repeatQuestions()
  }

  /** Adds an entry to the log. A membership takes effect at once (thesis §4.1). */
  append(entry: LogEntry): void {
    this.log.push(entry)
    this.disk.push(entry)
    this.listener.appended(entry)
    if (entry.kind !== commandKind.Configure) return
    const command = decodeCommand(entry.record)
    if (command._tag === "Configure") {
      const flaw = flawOfFeatures(command.membership.features ?? 0, command.membership.level, this.parts.level())
      if (flaw !== null) throw new StorageFailed({ message: flaw })
      this.ownMembership.append(entry.index, command.membership)
    }
  }

  /** Removes the entry at `index` and all later ones, which a leader replaces. */
  truncateFrom(index: LogIndex): void {
    if (index <= this.commit) throw lostByLeader(index)
    this.log.truncateFrom(index)
    this.disk.truncateFrom(index)
    this.ownMembership.truncateFrom(index)
  }

  /** Tells the observer about entries that joined the log. */
  observeAppended(entries: ReadonlyArray<LogEntry>): void {
    if (this.parts.observer !== null && entries.length > 0) this.parts.observer.appended(this.view, entries)
  }

  /** Sends `message` to a peer; see `Transport` for the claim. */
  send(to: NodeId, message: PeerMessage, claim?: DurableClaim): boolean {
    return this.parts.transport.send(to, message, claim)
  }

  /** Calls `send` once all earlier decisions of this node are durable, which may be now. */
  whenDurable(send: () => void): void {
    this.disk.whenDurable(send)
  }

  /** Notes that a write has become durable. */
  persisted(message: Persisted): void {
    this.disk.persisted(message, this.termAt)
    this.listener.persisted(this.durable.index)
  }

  /** Raises the commit index, but not beyond the log. */
  commitTo(index: LogIndex): void {
    const target = Math.min(index, this.log.last) as LogIndex
    if (target <= this.commit) return
    this.commit = target
    this.listener.committed(target)
    if (this.ownMembership.commitTo(target)) this.forgetStrangers()
  }

  /** Drops what is kept for removed members, whose messages are ignored from now on. */
  forgetStrangers(): void {
    this.forwardFilter.keep(this.ownMembership.isCommittedMember, this.now)
    this.parts.admission.keep(this.ownMembership.isCommittedMember)
  }

  /** Hands new log writes to the committer, and messages to the peers. */
  dispatch(): void {
    this.disk.submit(this.parts.submit)
    this.parts.transport.flush()
    // A removed peer must learn of its removal before it is disconnected.
    this.ownMembership.endTurn()
  }

  /** Applies committed entries, and finds the reads that the state can serve now. */
  apply(): void {
    this.applying.run()
    this.reads.serve(this.machine.applied, this.machine.revision)
    const done = Math.min(this.machine.applied, this.durable.index) as LogIndex
    this.log.evict(done, this.parts.limits.logWindowBytes)
    if (this.log.windowBytes > spareBytes) {
      this.log.evict(Math.min(done, this.leadership?.replicated() ?? done) as LogIndex, spareBytes)
    }
    if (this.parts.observer !== null) this.parts.observer.stepped(this.view)
  }

  /** Answers the requests that were settled in this turn. */
  answerCallers(): void {
    this.writes.release()
    if (this.reads.release(!this.machine.isReplacing)) this.turn.goOn()
    this.listener.turnEnded()
    this.parts.transport.flush()
  }

  private saveHardState(): void {
    this.disk.setHardState({ term: this.term, votedFor: this.votedFor })
  }

  private readonly termAt = (index: LogIndex): Term | undefined => this.log.termAt(index)
}
