/**
 * The complete state of a simulated cluster, as seen by an omniscient observer: each node's log in memory and on disk,
 * the leader of each term, and all committed and applied entries. The invariants are checked against it.
 */
import type {
  DurableClaim,
  HardState,
  LogEntry,
  LogId,
  LogIndex,
  Membership,
  NodeId,
  Outcome,
  PeerMessage,
  Term
} from "@distkv/core"
import { commandKind, decodeCommand, getU32, type NodeView, type Role } from "@distkv/core/internal/simulator"
import type { Calm } from "../CalmPhase.ts"
import { LeaseLedger } from "../clients/LeaseLedger.ts"
import { Coverage } from "../Coverage.ts"
import { mix32 } from "../world/Prng.ts"
import type { SimDisk } from "../world/SimDisk.ts"
import type { SimWorld } from "../world/SimWorld.ts"
import { SnapshotLedger } from "../world/SnapshotLedger.ts"
import type { Invariant } from "./Invariant.ts"
import { votersOf } from "./membership/Voters.ts"
import { AppliedHistory } from "./state/AppliedHistory.ts"

/** An entry's identity: `chain` covers it and everything before it. */
export interface Mark {
  readonly term: Term
  readonly checksum: number
  readonly chain: number
  /** If this is a config entry: its voters, … */
  readonly voters: ReadonlyArray<NodeId> | null
  /** … all its members, … */
  readonly members: ReadonlyArray<NodeId> | null
  /** … and the whole membership. */
  readonly membership: Membership | null
}

/** A committed entry, with the term of the node that first reported the commit. */
export interface CommittedMark extends Mark {
  readonly knownIn: Term
}

/** A node's state after its last batch. */
export interface Snapshot {
  readonly role: Role
  readonly term: Term
  readonly votedFor: NodeId | null
  readonly commit: LogIndex
  readonly applied: LogIndex
  readonly revision: number
}

/** One node across all its runs. */
export interface NodeRecord {
  readonly id: NodeId
  readonly disk: SimDisk
  isUp: boolean
  /** The log in memory. Entry i has the array index i - 1. */
  log: Array<Mark>
  /** Log indexes of the config entries. */
  configs: Array<number>
  /** Null before the first batch of a run. */
  last: Snapshot | null
  /** True if entries were appended in this run. */
  hasAppended: boolean
  pending: NodeView["pending"]
  /** Returns what the process currently holds for others. */
  held: NodeView["held"]
}

/** A term's leader, and its log while it leads. */
export interface Leadership {
  readonly node: NodeId
  readonly log: ReadonlyArray<Mark>
}

const noPending = { writes: 0, reads: 0, bytes: 0 }
const nothingHeld: NodeView["held"] = () => ({})

export const markOf = (previous: Mark | undefined, entry: LogEntry): Mark => {
  const checksum = getU32(entry.record, 0)
  const membership = membershipOf(entry)
  return {
    term: entry.term,
    checksum,
    chain: mix32(previous?.chain ?? 1, checksum),
    voters: membership === null ? null : votersOf(membership),
    members: membership === null ? null : membership.members.map((member) => member.id),
    membership
  }
}

const membershipOf = (entry: LogEntry): Membership | null => {
  if (entry.kind !== commandKind.Configure) return null
  const command = decodeCommand(entry.record)
  return command._tag === "Configure" ? command.membership : null
}

/** The size of a majority. */
export const majority = (voters: ReadonlyArray<unknown>): number => Math.floor(voters.length / 2) + 1

export class GlobalView {
  readonly world: SimWorld
  readonly nodes = new Map<NodeId, NodeRecord>()
  /** Entry i has the array index i - 1. */
  readonly committed: Array<CommittedMark> = []
  /** The leaders by term. */
  readonly leaders = new Map<Term, Leadership>()
  /** All durable votes by term, from voter to candidate. */
  readonly votes = new Map<Term, Map<NodeId, NodeId>>()
  readonly applied = new AppliedHistory()
  readonly coverage = new Coverage()
  readonly leases = new LeaseLedger()
  /** Number of installed snapshots, and the events of each snapshot. */
  snapshots = 0
  readonly ledger = new SnapshotLedger(this.coverage)
  /** The current calm phase, if any. */
  calm: Calm | null = null
  /** Number of elected leaders, and how often the leader was another node than before. */
  elections = 0
  leaderChanges = 0
  /** The members by the last committed config entry. */
  members: ReadonlySet<NodeId> = new Set()
  /** All nodes that were ever members in a committed config entry. */
  readonly everMembers = new Set<NodeId>()
  /** Candidates of leadership transfers, with their terms. */
  private readonly handed = new Map<NodeId, Term>()
  private lastLeader: NodeId | null = null
  private standings: ReadonlyMap<NodeId, string> = new Map()
  private readonly addresses = new Map<NodeId, string>()
  private readonly invariants: Array<Invariant> = []

  constructor(world: SimWorld) {
    this.world = world
  }

  add(invariant: Invariant): void {
    this.invariants.push(invariant)
  }

  /** Stops checking an invariant, for long runs on another subject. */
  omit(id: Invariant["id"]): void {
    const index = this.invariants.findIndex((invariant) => invariant.id === id)
    if (index < 0) throw new Error(`${id} is not checked`)
    this.invariants.splice(index, 1)
  }

  addNode(disk: SimDisk): NodeRecord {
    const record: NodeRecord = {
      id: disk.node,
      disk,
      isUp: false,
      log: [],
      configs: [],
      last: null,
      hasAppended: false,
      pending: noPending,
      held: nothingHeld
    }
    this.nodes.set(disk.node, record)
    return record
  }

  node(id: NodeId): NodeRecord {
    const record = this.nodes.get(id)
    if (record === undefined) throw new Error(`there is no node ${id}`)
    return record
  }

  violate(invariant: Invariant["id"], message: string): void {
    this.world.violate(invariant, message)
  }

  /** True if a majority of these voters has the entry on disk, including crashed ones. */
  isDurableOn(voters: ReadonlyArray<NodeId>, index: number, term: Term): boolean {
    const holders = voters.filter((id) => {
      const disk = this.nodes.get(id)?.disk
      // Entries that the log has dropped are in the state.
      return disk !== undefined && (index < disk.base.index || disk.acknowledgedTermAt(index as LogIndex) === term)
    })
    return holders.length >= majority(voters)
  }

  /** A process of this node starts with the content of its disk. */
  started(id: NodeId): void {
    const node = this.node(id)
    node.isUp = true
    node.last = null
    node.hasAppended = false
    const { hardState } = node.disk
    if (hardState !== null) this.noteVote(id, hardState)
    this.loadLog(node)
    for (const invariant of this.invariants) invariant.started?.(node)
  }

  /** A node's process has ended, by a crash or by itself. */
  ended(id: NodeId): void {
    const node = this.node(id)
    node.isUp = false
    node.pending = noPending
    node.held = nothingHeld
  }

  appended(view: NodeView, entries: ReadonlyArray<LogEntry>): void {
    const first = entries[0]
    if (first === undefined) return
    const node = this.node(view.id)
    node.hasAppended = true
    for (const invariant of this.invariants) invariant.appending?.(node, view, entries)
    if (first.index > node.log.length + 1) {
      this.violate("I9", `${view.id} appends ${first.index} after ${node.log.length}`)
      return
    }
    const replaced = node.log.slice(first.index - 1)
    // Copied, because the old array may be recorded as the log of a term that this node led.
    if (replaced.length > 0) node.log = node.log.slice(0, first.index - 1)
    node.configs = node.configs.filter((index) => index < first.index)
    for (const entry of entries) this.push(node, entry)
    for (const invariant of this.invariants) invariant.appended?.(node, view, entries, replaced)
  }

  /** A snapshot has replaced a node's state. It represents all committed entries up to its end. */
  installed(view: NodeView, last: LogId, keepsLog: boolean): void {
    const node = this.node(view.id)
    node.hasAppended = true
    this.snapshots++
    if (!keepsLog) this.begin(node, last)
    for (const invariant of this.invariants) invariant.installed?.(node, last)
  }

  appliedEntry(view: NodeView, entry: LogEntry, outcome: Outcome): void {
    const node = this.node(view.id)
    this.applied.note(entry, outcome)
    for (const invariant of this.invariants) invariant.applied?.(node, view, entry, outcome)
  }

  stepped(view: NodeView): void {
    const node = this.node(view.id)
    const before = node.last
    if (view.role === "Leader" && !(before?.role === "Leader" && before.term === view.term)) this.elected(node, view)
    for (const invariant of this.invariants) invariant.stepped?.(node, view, before)
    this.noteCommit(node, view, before?.commit ?? 0)
    if (before?.role !== view.role) this.coverage.transition(before?.role ?? "start", view.role)
    if (before === null || before.role !== view.role || before.term !== view.term) {
      const { leader, role, term } = view
      this.world.timeline.record(this.world.now, view.id, `${role} t${term}${leader === null ? "" : ` of ${leader}`}`)
    }
    node.last = {
      role: view.role,
      term: view.term,
      votedFor: view.votedFor,
      commit: view.commit,
      applied: view.applied,
      revision: view.revision
    }
    node.pending = { ...view.pending }
    node.held = view.held
  }

  sent(from: NodeId, to: NodeId, message: PeerMessage, claim: DurableClaim | undefined): void {
    const node = this.nodes.get(from)
    if (node === undefined) return
    if (message._tag === "VoteRequest" && message.transfer && !message.preVote) this.handed.set(from, message.term)
    for (const invariant of this.invariants) invariant.sent?.(node, to, message, claim)
  }

  /** A message reaches a process of this node. */
  received(to: NodeId, message: PeerMessage): void {
    const role = this.nodes.get(to)?.last?.role
    if (role !== undefined) this.coverage.meeting(message._tag, role)
    this.leases.noteArrival(message, this.world.now)
  }

  hardStateDurable(id: NodeId, before: HardState | null, after: HardState): void {
    const node = this.node(id)
    for (const invariant of this.invariants) invariant.hardState?.(node, before, after)
    this.noteVote(id, after)
  }

  logDurable(id: NodeId, from: LogIndex, removed: ReadonlyArray<LogEntry>): void {
    const node = this.node(id)
    // Before its first batch, a node may still found a cluster, and then starts with the log on its disk.
    if (node.last === null && !node.hasAppended) this.loadLog(node)
    for (const invariant of this.invariants) invariant.written?.(node, from, removed)
  }

  private elected(node: NodeRecord, view: NodeView): void {
    this.elections++
    if (this.lastLeader !== null && this.lastLeader !== node.id) this.leaderChanges++
    this.lastLeader = node.id
    if (this.handed.get(node.id) === view.term) this.coverage.happened("leadership handed over")
    for (const invariant of this.invariants) invariant.elected?.(node, view)
    // The leader's log array itself, so that the record grows with it.
    this.leaders.set(view.term, { node: node.id, log: node.log })
  }

  private noteCommit(node: NodeRecord, view: NodeView, from: number): void {
    for (let index = from + 1; index <= view.commit; index++) {
      const mark = node.log[index - 1]
      const known = this.committed[index - 1]
      if (mark === undefined) {
        this.violate("I9", `${view.id} commits ${index}, but its log ends at ${node.log.length}`)
        return
      }
      if (known === undefined) {
        this.committed.push({ ...mark, knownIn: view.term })
        if (mark.membership !== null) this.noteMembers(mark.membership)
      }
      if (known !== undefined && known.chain !== mark.chain) {
        this.violate(
          "I6",
          `${view.id} commits ${index} of term ${mark.term}, but another entry is committed there (term ${known.term})`
        )
        return
      }
    }
  }

  /** A node's standing in the last committed config entry; undefined if it is not a member. */
  standingOf(id: NodeId): string | undefined {
    return this.standings.get(id)
  }

  private noteMembers({ members }: Membership): void {
    const standings = new Map(members.map(({ id, standing }) => [id, standing]))
    for (const [id, before] of this.standings) {
      const now = standings.get(id) ?? "gone"
      if (before !== now) this.coverage.happened(`${before}>${now}`)
    }
    for (const { address, id } of members) {
      const before = this.addresses.get(id)
      if (before !== undefined && before !== address) this.coverage.happened("address changed")
      this.addresses.set(id, address)
      this.everMembers.add(id)
    }
    this.standings = standings
    this.members = new Set(standings.keys())
  }

  private noteVote(id: NodeId, { term, votedFor }: HardState): void {
    if (votedFor === null) return
    const votes = this.votes.get(term) ?? new Map<NodeId, NodeId>()
    this.votes.set(term, votes)
    if (!votes.has(id)) votes.set(id, votedFor)
  }

  private loadLog(node: NodeRecord): void {
    // A damaged log cannot be read.
    if (node.disk.isRotten) {
      node.log = []
      node.configs = []
      return
    }
    this.begin(node, node.disk.base)
    for (let index = node.disk.base.index + 1; index <= node.disk.last; index++) {
      this.push(node, node.disk.entryAt(index as LogIndex)!)
    }
  }

  /**
   * Fills a log with the committed entries before the position at which a compacted log begins, or at which a snapshot
   * ends.
   */
  private begin(node: NodeRecord, { index, term }: LogId): void {
    node.log = this.committed.slice(0, index)
    node.configs = node.log.flatMap((mark, i) => mark.voters === null ? [] : [i + 1])
    if (node.log.length === index && (node.log.at(-1)?.term ?? 0) === term) return
    this.violate("I24", `${node.id} begins after ${term}.${index}, but ${this.committed.length} entries are committed`)
  }

  private push(node: NodeRecord, entry: LogEntry): void {
    const mark = markOf(node.log.at(-1), entry)
    node.log.push(mark)
    if (mark.voters !== null) node.configs.push(node.log.length)
  }
}
