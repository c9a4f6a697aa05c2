/**
 * Runs one node's roles with a fake transport that records what is sent, a fake disk that completes writes on request,
 * and a clock that the test moves. Every message that claims something about the disk is checked against the disk.
 */
import { assert } from "@effect/vitest"
import { defaultLimits, type Limits } from "../../src/DistKvSettings.ts"
import { ownLevel } from "../../src/domain/Features.ts"
import type { Address, NodeId, Refusal } from "../../src/domain/Identity.ts"
import type { Membership } from "../../src/domain/Membership.ts"
import type { Introduction } from "../../src/domain/PeerDirectory.ts"
import type { AdminCommand, AdminResult, PeerMessage, PeerMessageOf } from "../../src/domain/PeerMessage.ts"
import type { LogIndex, Revision } from "../../src/domain/Position.ts"
import type { SnapshotId } from "../../src/domain/Snapshot.ts"
import { TermRuns } from "../../src/domain/TermRuns.ts"
import { assemble, type Assembly } from "../../src/node/Assembly.ts"
import type { LogWrite } from "../../src/ports/LogStore.ts"
import * as MemoryStateStore from "../../src/ports/MemoryStateStore.ts"
import type { DurableClaim } from "../../src/ports/Transport.ts"
import { RaftLog } from "../../src/raft/log/RaftLog.ts"
import { WriteBuffer } from "../../src/raft/log/WriteBuffer.ts"
import { MembershipLog } from "../../src/raft/membership/MembershipLog.ts"
import type { PendingRead, ReadSettlement } from "../../src/raft/reads/PendingReads.ts"
import { Admission } from "../../src/raft/roles/Admission.ts"
import { Candidate } from "../../src/raft/roles/Candidate.ts"
import { Leader } from "../../src/raft/roles/Leader.ts"
import type { NodeMessage } from "../../src/raft/roles/NodeMessage.ts"
import type { NodeParts, NodeState } from "../../src/raft/roles/NodeState.ts"
import { Outsider } from "../../src/raft/roles/Outsider.ts"
import type { RoleBehaviour } from "../../src/raft/roles/Turn.ts"
import type { SnapshotTasks } from "../../src/raft/snapshots/SnapshotTasks.ts"
import { CpuShortage } from "../../src/raft/timing/CpuShortage.ts"
import { pendingWrite, type WriteSettlement } from "../../src/raft/writes/PendingWrite.ts"
import { StateMachine } from "../../src/store/StateMachine.ts"
import { cluster, clusterId, incarnationOf } from "./Clusters.ts"
import { put, putRecord } from "./Entries.ts"
import { vote } from "./PeerMessages.ts"
import { index, term } from "./rules/Logs.ts"
import { linksOf, member, node as idOf } from "./rules/Voters.ts"

export const electionTimeout = 1000
export interface HarnessOptions extends Partial<Pick<NodeParts, "clockDrift" | "maxDirtyBytes" | "turnWork">> {
  readonly membership?: Membership
  /** True for a node that belongs to no cluster yet. */
  readonly isOutside?: boolean
  /** The terms of the log's entries. */
  readonly log?: ReadonlyArray<number>
  readonly term?: number
  readonly votedFor?: NodeId | null
  readonly limits?: Partial<Limits>
  /** Random numbers in [0, 1). The last one repeats. */
  readonly random?: ReadonlyArray<number>
  /** The node forwards writes without a session of its own, as it does until it has one. */
  readonly sessionless?: boolean
  /** The level of its program. Default: this program's. */
  readonly level?: number
  /** False for a transport without `level`, whose leader learns the levels from reports. */
  readonly tellsLevels?: boolean
}

interface Sent<M extends PeerMessage = PeerMessage> {
  readonly to: NodeId
  readonly message: M
}

export class NodeHarness {
  wallClock = 1_800_000_000_000
  readonly assembly: Assembly
  readonly node: NodeState
  now = 0
  /** The length of the last read of a snapshot. */
  readLength = 0
  /** When the disk's running commit began, or null. */
  busySince: number | null = null
  /** Peers to which nothing can be sent. */
  readonly unreachable = new Set<NodeId>()
  /** Peers that are short of CPU time. */
  readonly starved = new Set<NodeId>()
  /** Levels that peers announce; this program's if a peer is not listed. */
  readonly levels = new Map<NodeId, number>()
  /** Addresses that peers report. */
  readonly introduced = new Map<NodeId, Introduction>()
  /** The peer list that the transport received last. */
  directory: Membership | null = null
  /** Refusals that had to be made durable. */
  readonly saved: Array<Refusal> = []
  /** Indexes up to which the log on disk was dropped. */
  readonly compacted: Array<LogIndex> = []
  /** Requests to the background fibers, by name, and their current snapshot. */
  readonly asked: Array<string> = []
  snapshot: SnapshotId | null = null
  private readonly tasks: SnapshotTasks = {
    current: () => this.snapshot,
    build: () => void this.asked.push("build"),
    drop: () => void this.asked.push("drop"),
    read: (to, _id, offset, length) => {
      this.asked.push(`read ${to} ${offset}`)
      this.readLength = length
    },
    receive: (id) => void this.asked.push(`receive ${id.last.index}`),
    append: (bytes) => void this.asked.push(`append ${bytes.length}`),
    prepare: () => void this.asked.push("prepare"),
    install: () => void this.asked.push("install"),
    abandon: () => void this.asked.push("abandon"),
    lacksRoom: (id) => void this.asked.push(`no room for ${id.last.index}`)
  }
  /** Messages that could not be sent. */
  refused = 0
  role: RoleBehaviour
  sent: Array<Sent> = []
  private readonly submissions: Array<{ readonly number: number; readonly write: LogWrite }> = []
  private readonly disk: { term: number; votedFor: NodeId | null; last: number }

  constructor(options: HarnessOptions = {}) {
    const { log: terms = [], membership = cluster(3), random = [0.5], votedFor = null } = options
    const log = new RaftLog(new TermRuns([], index(0)))
    terms.forEach((one, i) => log.push(put(one, i + 1)))
    const hardState = { term: term(options.term ?? terms.at(-1) ?? 1), votedFor }
    this.disk = { ...hardState, last: terms.length }
    let drawn = 0
    const id = idOf(1)
    this.assembly = assemble({
      id,
      incarnation: incarnationOf(id),
      publicKey: member(id).publicKey,
      clusterId: options.isOutside === true ? null : clusterId,
      address: "n1:7000" as Address,
      http: null,
      refused: null,
      turnWork: options.turnWork ?? Number.POSITIVE_INFINITY,
      electionTimeout,
      cpu: new CpuShortage(electionTimeout),
      heartbeat: 100,
      quietHeartbeat: 100,
      clockDrift: options.clockDrift ?? null,
      limits: { ...defaultLimits, ...options.limits },
      countDowntime: false,
      wallClock: () => this.wallClock,
      level: () => options.level ?? ownLevel,
      historyFloor: { ms: 0, bytes: 0 },
      admission: new Admission(defaultLimits),
      maxDirtyBytes: options.maxDirtyBytes ?? Number.POSITIVE_INFINITY,
      version: "test",
      hardState,
      log,
      machine: new StateMachine(MemoryStateStore.make(new MemoryStateStore.MemoryState()), null),
      memberships: new MembershipLog(index(0), membership),
      transport: {
        address: "n1:7000" as Address,
        send: (to, message, claim) => this.send(to, message, claim),
        flush: () => {},
        setMembership: (directory) => void (this.directory = directory),
        introduce: () => {},
        introductions: () => this.introduced,
        setClusterId: () => {},
        links: () => linksOf(this.node.membership, this.unreachable),
        traffic: () => [],
        isStarved: (id) => this.starved.has(id),
        ...(options.tellsLevels !== false && { level: (id: NodeId) => this.levels.get(id) ?? ownLevel }),
        call: () => {
          throw new Error("nobody calls here")
        }
      },
      submit: (number, write) => void this.submissions.push({ number, write }),
      commitBusySince: () => this.busySince,
      offer: () => {},
      compact: (to) => void this.compacted.push(to),
      snapshots: this.tasks,
      readForApply: (from, to) => void this.asked.push(`entries ${from} to ${to}`),
      adopt: (id) => void this.asked.push(`adopt ${id}`),
      saveRefusal: (reason) => void this.saved.push(reason),
      random: () => random[Math.min(drawn++, random.length - 1)]!,
      clock: () => this.now,
      observer: null
    }, null)
    this.node = this.assembly.state
    if (options.sessionless === true) this.node.session.askAgainAt = Number.POSITIVE_INFINITY
    this.role = this.play()
    this.role.endTurn()
  }

  /** Delivers messages as one batch, and goes on through all changes of role that follow. */
  deliver(...messages: ReadonlyArray<NodeMessage>): this {
    const { node } = this
    const { turn } = node
    turn.run(this.role, messages)
    while (turn.next !== null) {
      node.role = turn.takeNext()!
      if (this.role instanceof Leader) this.role.end()
      this.role = this.play()
      this.role.endTurn()
      const rest = turn.next === null ? turn.takeRest() : []
      if (rest.length > 0) turn.run(this.role, rest)
    }
    return this
  }

  /** Completes all waiting disk writes: one step per turn, or all `together`, or only the first `steps`. */
  persist(together = false, steps = Number.POSITIVE_INFINITY): this {
    for (let step = 0; step < steps && this.submissions.length > 0; step++) {
      const batch = this.submissions.splice(0, together ? this.submissions.length : 1)
      const buffer = new WriteBuffer()
      for (const { write } of batch) buffer.add(write)
      const write = buffer.take()
      const last = write.entries.at(-1)
      if (write.hardState !== null) Object.assign(this.disk, write.hardState)
      if (last !== undefined) this.disk.last = last.index
      this.deliver({
        _tag: "Persisted",
        number: batch.at(-1)!.number,
        hardState: write.hardState,
        last: last === undefined ? null : { term: last.term, index: last.index }
      })
    }
    return this
  }

  /**
   * Wins an election with the votes of `n2` and, in a cluster of five, `n3`. The first entry of the term is durable
   * here.
   */
  lead(voters: ReadonlyArray<number> = [2, 3]): this {
    this.elapse(2 * electionTimeout).deliver({ _tag: "ElectionDue" })
    this.deliver(...voters.map((from) => vote({ from, term: this.node.term + 1, preVote: true })))
    this.persist().deliver(...voters.map((from) => vote({ from, term: this.node.term })))
    assert.strictEqual(this.node.role, "Leader")
    this.persist()
    return this
  }

  elapse(ms: number): this {
    this.now += ms
    return this
  }

  /** Takes the messages of one kind that were sent since the last call. */
  take<Tag extends PeerMessage["_tag"]>(tag: Tag): ReadonlyArray<Sent<PeerMessageOf<Tag>>> {
    const sent = this.sent
    this.sent = []
    return sent.filter((one): one is Sent<PeerMessageOf<Tag>> => one.message._tag === tag)
  }

  /** Proposes a caller's write. The returned list receives its outcome. */
  propose(key: string, timeout = 5000): Array<WriteSettlement> {
    const [message, ends] = this.write(key, timeout)
    this.deliver(message)
    return ends
  }

  /** The same as a message, for a batch. */
  write(key: string, timeout = 5000): [message: NodeMessage, ends: Array<WriteSettlement>] {
    const ends: Array<WriteSettlement> = []
    const write = pendingWrite({
      record: putRecord(key),
      deadline: this.now + timeout,
      origin: null,
      hops: 0,
      settle: (settlement) => void ends.push(settlement)
    })
    return [{ _tag: "Propose", write }, ends]
  }

  /** Begins a caller's linearizable read. The returned list receives its outcome. */
  read(timeout = 5000): Array<ReadSettlement> {
    const ends: Array<ReadSettlement> = []
    const read: PendingRead = {
      deadline: this.now + timeout,
      minRevision: 0 as Revision,
      readIndex: null,
      settled: false,
      local: false,
      settle: (settlement) => void ends.push(settlement)
    }
    this.deliver({ _tag: "Read", read })
    return ends
  }

  administer(command: AdminCommand, timeout = 5000): Array<AdminResult> {
    const [message, ends] = this.order(command, timeout)
    this.deliver(message)
    return ends
  }

  /** The same as a message, for a batch. */
  order(command: AdminCommand, timeout = 5000): [message: NodeMessage, ends: Array<AdminResult>] {
    const ends: Array<AdminResult> = []
    const done = (result: AdminResult) => void ends.push(result)
    return [{ _tag: "Administer", command, deadline: this.now + timeout, hops: 0, done }, ends]
  }

  private play(): RoleBehaviour {
    const { assembly: { roles }, node } = this
    switch (node.role) {
      case "Follower":
        return node.clusterId === null ? new Outsider(node) : roles.follow()
      case "Candidate":
        return new Candidate(node)
      case "Leader":
        return roles.lead(() => {})
    }
  }

  private send(to: NodeId, message: PeerMessage, claim: DurableClaim | undefined): boolean {
    if (claim !== undefined) {
      assert.isAtMost(claim.term, this.disk.term, `${message._tag} of a term that is not durable`)
      assert.isAtMost(claim.index, this.disk.last, `${message._tag} speaks of entries that are not durable`)
      if (claim.votedFor !== null && claim.term === this.disk.term) {
        assert.strictEqual(claim.votedFor, this.disk.votedFor, `${message._tag} of a vote that is not durable`)
      }
    }
    if (this.unreachable.has(to)) {
      this.refused++
      return false
    }
    this.sent.push({ to, message })
    return true
  }
}
