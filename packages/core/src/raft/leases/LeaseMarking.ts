/**
 * Lets an abandoned lease end however often the leader changes (I261). Keep-alives are not in the log, so a new leader
 * cannot know when the last one came. Instead, it marks each inherited lease that it has not heard of, and logs how
 * long it has served. Later leaders count from the mark. A keep-alive clears it.
 *
 * Invariants, by which no lease ends early (I39):
 *
 * - A lease counts as marked from when its mark enters the log until its clearing is committed, and no keep-alive is
 *   acknowledged in between. A leader marks no lease after it has heard of it. So every acknowledged keep-alive of a
 *   marked lease was sent before its mark.
 * - The counter advances by no more than the time that has passed. Each leader continues from the applied value, and
 *   adds only time since its own election.
 */
import { type LeaseId, maxLeasesAtOnce } from "../../domain/Lease.ts"
import type { LeaderLog } from "../log/LeaderLog.ts"
import type { NodeState } from "../roles/NodeState.ts"
import { mayServe } from "./Permit.ts"
import { allowanceFor } from "./StoreClock.ts"

/**
 * The counter is logged when this leader's share of it has grown by this fraction. That much is lost with the leader,
 * however short its term is, and a steady leader logs ever more rarely.
 */
const unloggedShare = 1 / 8

type Node = Pick<NodeState, "commit" | "log" | "machine" | "membership" | "now" | "parts" | "term">

const takeSome = (ids: Set<LeaseId>): ReadonlyArray<LeaseId> => {
  const taken: Array<LeaseId> = []
  for (const id of ids) {
    ids.delete(id)
    if (taken.push(id) === maxLeasesAtOnce) break
  }
  return taken
}

export class LeaseMarking {
  private readonly node: Node
  private readonly log: Pick<LeaderLog, "add" | "observe">
  /** The leases that the next entries mark or clear. */
  private readonly toMark = new Set<LeaseId>()
  private readonly toClear = new Set<LeaseId>()
  /** This leader's marks, and the indexes of its clearings, at least until they are applied. */
  private readonly marked = new Set<LeaseId>()
  private readonly clearedAt = new Map<LeaseId, number>()
  private lastIndex = 0
  /** The counter when this leader began. */
  private inheritedMs = 0
  /** What this leader has added to it, up to `countedAt` (milliseconds, monotonic), and how much of that is logged. */
  private ownMs = 0
  private countedAt = 0
  private loggedMs = 0

  constructor(node: Node, log: Pick<LeaderLog, "add" | "observe">) {
    this.node = node
    this.log = log
  }

  /** The leader has applied its first entry, and so all marks of earlier leaders. */
  begin(): void {
    this.inheritedMs = this.node.machine.tables.leaseMarks.servedMs
    this.countedAt = this.node.now
  }

  /** Takes over a lease that this leader has not heard of. Returns how much of its ttl has certainly passed. */
  takeOver(id: LeaseId): number {
    const ageMs = this.node.machine.tables.leaseMarks.findAge(id)
    // Both ends of the age were rounded down.
    if (ageMs !== undefined) return Math.max(0, ageMs - 1)
    this.toMark.add(id)
    return 0
  }

  /** A keep-alive has renewed the lease. */
  hear(id: LeaseId): void {
    this.toMark.delete(id)
    if (!this.clearedAt.has(id) && this.isMarked(id)) this.toClear.add(id)
  }

  /** An index that must be committed before a keep-alive of the lease may be acknowledged; 0 if there is none. */
  findClearing(id: LeaseId): number {
    const { commit, log } = this.node
    const index = this.clearedAt.get(id)
    if (index !== undefined) return index > commit ? index : 0
    return this.isMarked(id) ? log.last + 1 : 0
  }

  /** Logs what is due, at the end of a turn. One entry is under way at a time, so that the next one is a batch. */
  flush(mayAppend: boolean): void {
    const { commit, machine, parts } = this.node
    const hasIds = this.toMark.size + this.toClear.size > 0
    if (machine.applied >= this.lastIndex) {
      if (this.marked.size > 0) this.marked.clear()
      if (this.clearedAt.size > 0) this.clearedAt.clear()
      if (!hasIds && machine.tables.leaseMarks.count === 0) return
    }
    this.count()
    const isDue = this.ownMs - this.loggedMs >= Math.max(parts.heartbeat / 2, unloggedShare * this.loggedMs)
    if (mayAppend && commit >= this.lastIndex && (hasIds || isDue)) this.append()
  }

  private isMarked(id: LeaseId): boolean {
    return this.marked.has(id) || this.node.machine.tables.leaseMarks.findAge(id) !== undefined
  }

  /** Neither a long pause of this process counts, nor time without the bucket's permit: no keep-alive was served. */
  private count(): void {
    const { now, parts } = this.node
    const passedMs = now - this.countedAt
    if (mayServe(this.node)) this.ownMs += Math.min(passedMs, parts.electionTimeout) / allowanceFor(parts.clockDrift)
    this.countedAt = now
  }

  private append(): void {
    const [marked, cleared] = [takeSome(this.toMark), takeSome(this.toClear)]
    const servedMs = Math.floor(this.inheritedMs + this.ownMs)
    this.lastIndex = this.log.add({ _tag: "MarkLeases", servedMs, marked, cleared })
    this.log.observe()
    this.loggedMs = this.ownMs
    for (const id of marked) this.marked.add(id)
    for (const id of cleared) this.clearedAt.set(id, this.lastIndex)
  }
}
