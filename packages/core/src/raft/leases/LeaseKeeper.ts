/**
 * A leader's part in leases: it keeps them alive, and decides when they end. It also drives `TimeKeeper.ts`.
 *
 * - It begins once it has applied its own first entry: until then, an end that an earlier leader decided may come.
 * - A keep-alive is acknowledged only after a quorum has answered a round of contact that began after it arrived
 *   (`ReadIndex.ts`), and never once the end of its lease is in the log. So a holder may trust an acknowledgement,
 *   whoever leads next.
 * - After a pause of this process every lease seems to be over, while keep-alives wait in the sockets. So the end of a
 *   lease is decided with a later heartbeat than the one that finds it due, after a quorum has answered a round in
 *   between, and the round begins again after a pause. That is bounded, since a busy process keeps pausing.
 * - The state may be behind the log. No expiry is logged behind a revocation, since the id may be granted again in
 *   between. An answer waits for a revocation of its lease, and for a grant that a follower may have applied first.
 * - A keep-alive of a marked lease also waits until the mark is cleared (`LeaseMarking.ts`).
 * - Nothing ends during a transfer of leadership, since the successor knows of no keep-alives.
 */
import { DeadlineExceeded } from "../../DistKvError.ts"
import type { Lease } from "../../store/tables/Leases.ts"
import type { LeaderLog } from "../log/LeaderLog.ts"
import type { Replication } from "../log/Replication.ts"
import { noteUpgrade } from "../membership/Upgrade.ts"
import { withoutNotes } from "../notes/Notes.ts"
import { slotMs } from "../roles/Deadlines.ts"
import type { Administer } from "../roles/NodeMessage.ts"
import type { NodeState } from "../roles/NodeState.ts"
import { isQuorum } from "../rules/Quorum.ts"
import { ReadQueue } from "../rules/ReadIndex.ts"
import { LeaseEnds } from "./LeaseEnds.ts"
import { LeaseMarking } from "./LeaseMarking.ts"
import { shortLeaseMs } from "./LongLeases.ts"
import { isLostLease, mayServe } from "./Permit.ts"
import { revocationsIn } from "./Revocations.ts"
import { allowanceFor, type StoreClock } from "./StoreClock.ts"
import { TimeKeeper } from "./TimeKeeper.ts"

/** The most leases that are taken over in one turn, and the most whose end is decided with one heartbeat. */
const leasesAtOnce = 1000
/** The end of leases is put off for so many pauses of this process in a row. */
const maxPauses = 2

/** A question about leases. */
export type LeaseRequest = Administer & { readonly command: { readonly _tag: "LeaseTimes" } }

interface Asked {
  readonly request: LeaseRequest
  readonly times: ReadonlyArray<number | null>
}

/** A confirmed request that waits until the entry at `index` is applied, and the one at `clearing` is committed. */
interface Held {
  readonly request: LeaseRequest
  readonly index: number
  clearing: number
}

export class LeaseKeeper {
  readonly time: TimeKeeper
  private hasBegun = false
  private readonly node: NodeState
  private readonly storeClock: StoreClock
  private readonly log: LeaderLog
  private readonly replication: Replication
  private readonly ends: LeaseEnds
  private readonly marking: LeaseMarking
  private readonly asked = new ReadQueue<Asked>()
  /** Requests that came too early. */
  private early: Array<LeaseRequest> = []
  private held: Array<Held> = []
  /** The leases that are taken over from the leader before. */
  private inherited: Iterator<Lease> | null = null
  private isInheriting = false
  /** Leases that were due when `round` began. */
  private due: ReadonlyArray<Lease> = []
  private round = 0
  private hasBeat = false
  private lastBeatAt: number
  /** The pauses since the last punctual heartbeat at which no lease was due. */
  private pauses = 0

  constructor(node: NodeState, storeClock: StoreClock, log: LeaderLog, replication: Replication) {
    this.node = node
    this.storeClock = storeClock
    this.log = log
    this.replication = replication
    const { test } = storeClock
    this.ends = new LeaseEnds(test === null ? allowanceFor(node.parts.clockDrift) : 1)
    if (test !== null) test.findNextLeaseEnd = () => this.ends.findNextEnd(test.isKept)
    this.marking = new LeaseMarking(node, log)
    this.lastBeatAt = node.now
    this.time = new TimeKeeper(node, storeClock, log)
  }

  get size(): number {
    return this.early.length + this.asked.size + this.held.length
  }

  /** Answers how long leases last, once a quorum has confirmed that this node leads. */
  take(request: LeaseRequest): void {
    if (!this.hasBegun) return void this.early.push(request)
    const times = this.timesOf(request)
    this.asked.add({ request, times })
  }

  /** Called with every heartbeat. What follows from it is decided at the end of the turn. */
  beat(): void {
    this.hasBeat = true
  }

  /** True if something ends with the next heartbeat. It may be called between turns. */
  needsBeat(now: number): boolean {
    const { ends, node, storeClock } = this
    return !this.hasBegun || this.inherited !== null || this.due.length > 0 || this.held.length > 0 ||
      !mayServe(node) || ends.nextDeadline <= storeClock.leaseTime(now) || this.time.needsBeat(now)
  }

  /** Decides what ends. All messages of the turn have been read. `mayEnd` is false during a transfer of leadership. */
  decide(mayEnd: boolean): void {
    if (!this.hasBegun && !this.begin(mayEnd)) return
    const { machine, now, parts } = this.node
    this.replication.clock = this.time.findClock(machine.applied)
    this.time.decide(mayEnd, this.hasBeat)
    // Keep-alives that have waited for this leader get a heartbeat to arrive, and so need no marks.
    if (this.inherited !== null && (this.hasBeat || this.isInheriting)) this.inherit(this.inherited)
    this.marking.flush(mayEnd)
    if (!this.hasBeat) return
    this.hasBeat = false
    if (mayEnd) this.writeNotes()
    // No round ends these requests while this leader lacks its permit, or cannot commit.
    if (!mayServe(this.node) || this.held.length > 0) this.sweep()
    const wasPaused = now - this.lastBeatAt > parts.electionTimeout / 2 && !this.storeClock.isSkipping
    this.lastBeatAt = now
    if (!mayEnd || (wasPaused && this.pauses++ < maxPauses)) {
      if (this.due.length > 0) this.round = this.replication.beginRound()
      return
    }
    this.endLeases()
    if (!wasPaused && this.due.length === 0) this.pauses = 0
  }

  /** Asks for the turn in which this keeper begins, so that waiting calls need no heartbeat for that. */
  beginSoon(mayAppend: boolean): void {
    const { early, log, node, time } = this
    time.wake()
    if (this.hasBegun || !log.hasAppliedOwn || time.findStart(mayAppend) === null) return
    if (early.length > 0 || node.writes.parkedCount > 0 || time.holdsCalls) node.turn.goOn()
  }

  /** Begins a round of contact if requests wait for one. */
  ask(): void {
    if (this.asked.wantsRound) this.asked.begin(this.replication.beginRound(), this.node.commit)
  }

  /** Answers the requests whose round was answered by a quorum. */
  confirm(): void {
    if (!mayServe(this.node)) return
    const round = this.asked.pendingRound
    if (round !== null && this.isAnswered(round)) this.answer(round)
    if (this.held.length > 0) this.answerHeld()
  }

  /** Fails the requests whose deadline has passed. */
  sweep(): void {
    const { now } = this.node
    const isOver = (request: LeaseRequest): boolean => {
      if (request.deadline > now) return false
      const message = "the leader could not confirm within the deadline that it is still the leader"
      request.done({ _tag: "Failed", error: new DeadlineExceeded({ message }) })
      return true
    }
    if (this.early.length > 0) this.early = this.early.filter((request) => !isOver(request))
    if (this.held.length > 0) this.held = this.held.filter(({ request }) => !isOver(request))
    this.asked.prune(({ request }) => isOver(request))
  }

  /** This node no longer leads. Its requests wait for the next leader. */
  end(): void {
    const { node } = this
    node.machine.leases.observer = null
    for (const request of this.early) node.changes.wait(request)
    for (const { request } of [...this.held, ...this.asked.drain().reads]) node.changes.wait(request)
    this.time.end()
  }

  private answer(round: number): void {
    const { readIndex, reads } = this.asked.confirm(round)!
    const revokedAt = revocationsIn(this.node)
    for (const { request, times } of reads) {
      const grantedBy: number = times.includes(null) || request.command.uploaded === true ? readIndex : 0
      const index = request.command.leases.reduce((last, id) => Math.max(last, revokedAt(id)), grantedBy)
      const clearing = this.findClearing(request, times)
      if (index > 0 || clearing > 0) {
        this.held.push({ request, index, clearing })
        continue
      }
      // The end of a short lease may have been decided while the quorum answered.
      const isOver = (place: number) => this.ends.left(request.command.leases[place]!, this.leaseTime) === null
      request.done({ _tag: "LeaseTimes", times: times.map((time, place) => isOver(place) ? null : time) })
    }
  }

  private answerHeld(): void {
    const { commit, machine: { applied }, parts: { permit } } = this.node
    this.held = this.held.filter((held) => {
      const { index, request } = held
      if (index > applied || (request.command.uploaded === true && permit?.demandUpload(index) === false)) return true
      if (held.clearing > commit) return true
      const times = this.timesOf(request)
      held.clearing = this.findClearing(request, times)
      if (held.clearing === 0) request.done({ _tag: "LeaseTimes", times })
      return held.clearing > 0
    })
  }

  /** An index that must be committed before the request may get these times; 0 if there is none. */
  private findClearing({ command: { leases, renews } }: LeaseRequest, times: Asked["times"]): number {
    if (!renews) return 0
    return leases.reduce((last, id, i) => times[i] === null ? last : Math.max(last, this.marking.findClearing(id)), 0)
  }

  private timesOf({ command: { leases, renews } }: LeaseRequest): Asked["times"] {
    const { leaseTime: now, node: { machine } } = this
    const held = withoutNotes(machine.leases)
    return leases.map((id) => {
      const lease = held.find(id)
      if (lease === undefined || (renews && isLostLease(machine, lease))) return null
      if (!renews) {
        this.takeOver(lease)
        return this.ends.left(id, now)
      }
      const ttl = this.ends.renew(lease, now)
      if (ttl !== null) this.marking.hear(id)
      return ttl
    })
  }

  private get leaseTime(): number {
    return this.storeClock.leaseTime(this.node.now)
  }

  private isAnswered(round: number): boolean {
    return isQuorum(this.node.membership, (id) => this.replication.answered(id, round))
  }

  private begin(mayAppend: boolean): boolean {
    if (!this.log.hasAppliedOwn) return false
    const ms = this.time.findStart(mayAppend)
    if (ms === null) return false
    this.hasBegun = true
    this.time.begin(ms, mayAppend)
    if (mayAppend) this.writeNotes()
    this.marking.begin()
    const held = withoutNotes(this.node.machine.leases)
    this.inherited = held.values()
    held.observe({
      granted: (lease) => void this.ends.renew(lease, this.leaseTime),
      ended: (id) => this.ends.forget(id)
    })
    const { early } = this
    this.early = []
    for (const request of early) this.take(request)
    // Sets with a time to live have waited for this.
    if (this.node.writes.parkedCount > 0) this.node.turn.goOn()
    return true
  }

  private writeNotes(): void {
    this.log.notes.write("uploads", this.node.parts.permit?.isNeeded === true ? [shortLeaseMs] : null)
    this.time.writeNote()
    noteUpgrade(this.node, this.log.notes)
  }

  /** Takes over some of the leases that were there before. */
  private inherit(leases: Iterator<Lease>): void {
    for (let i = 0; i < leasesAtOnce; i++) {
      const { done, value } = leases.next()
      if (done === true) {
        this.inherited = null
        return
      }
      this.takeOver(value)
    }
    this.isInheriting = true
    this.node.turn.goOn()
  }

  private takeOver(lease: Lease): void {
    if (this.ends.has(lease.id)) return
    // The counter of the marks runs in real time, which a `TestClock` does not follow.
    const ageMs = this.storeClock.test === null ? this.marking.takeOver(lease.id) : 0
    this.ends.takeOver(lease, this.leaseTime, ageMs)
  }

  private endLeases(): void {
    if (this.due.length > 0 && this.isAnswered(this.round)) {
      const revokedAt = revocationsIn(this.node)
      for (const lease of this.due.slice(0, leasesAtOnce)) {
        if (revokedAt(lease.id) > 0) this.ends.putBack(lease)
        else if (this.ends.decide(lease)) this.log.add({ _tag: "EndLease", lease: lease.id, expired: true })
      }
      this.log.observe()
      this.due = this.due.slice(leasesAtOnce)
    }
    if (this.due.length > 0) return
    const { isSkipping, test } = this.storeClock
    this.due = test === null
      ? this.ends.takeDue(this.leaseTime + (isSkipping ? slotMs : 0))
      : this.ends.takeExactlyDue(this.leaseTime, test.isKept)
    if (this.due.length > 0) this.round = this.replication.beginRound()
  }
}
