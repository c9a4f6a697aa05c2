/**
 * Measures, for `countDowntime`, how long the store's clock has stood still before this leader's term.
 *
 * Each leader notes the wall time that belongs to the store's clock, by the latest clock of a quorum. The next one
 * compares that with the earliest clock of a quorum. Two quorums share a voter, so clocks that merely differ add
 * nothing.
 *
 * A machine that is suspended stops its monotonic clock, and stays the leader. It ends its term when it finds that its
 * wall clock has jumped, so that the next term counts the gap in the same way.
 *
 * Clocks that are behind the note, as at a boot in 1970, do not replace it. Their correction would count as downtime.
 *
 * Invariant (I141): no key ends early, unless the wall clocks of a quorum jump ahead.
 */
import type { NodeId } from "../../domain/Identity.ts"
import { findMember, voterIds } from "../../domain/Membership.ts"
import type { Leases } from "../../store/tables/Leases.ts"
import { readNote } from "../notes/Notes.ts"
import type { NoteWriter } from "../notes/NoteWriter.ts"
import type { NodeState } from "../roles/NodeState.ts"
import { isQuorum } from "../rules/Quorum.ts"

/** The note is renewed when it is off by this much, and so much less downtime is counted. */
const toleranceMs = 250

/** Reports that are behind this node's own clock by less than this may only have been slow, so they do not count. */
const longestDelayMs = 10_000

/** A shorter suspend is not counted, so that small corrections of the clock cause no election. */
const leastSleepMs = 5000

/** The wall time at which the store's clock would have shown 0, by the note; null if there is none. */
const readOrigin = (leases: Leases): number | null => {
  const note = readNote(leases, "clock")
  // A later leader may have moved the clock without a note.
  if (note === null || leases.clock.term > note[0]) return null
  const [, origin, permille] = note
  return origin + Math.ceil(leases.clock.ms * (permille - 1000) / 1000)
}

/** The time that the store's clock should show at a wall time, at least; null if the state does not tell. */
export const toStoreTime = (leases: Leases, wallMs: number): number | null => {
  const origin = readOrigin(leases)
  return origin === null ? null : Math.max(leases.clock.ms, Math.floor(wallMs - origin - toleranceMs))
}

export class Downtime {
  private readonly node: NodeState
  private readonly notes: NoteWriter
  /** Each member's wall clock less this node's monotonic clock; null if the member does not count downtime. */
  private readonly offsets = new Map<NodeId, number | null>()
  /** This node's own offset, when it was last found unchanged. */
  private ownOffset: number
  private checkedAt = Number.NEGATIVE_INFINITY

  constructor(node: NodeState, notes: NoteWriter) {
    this.node = node
    this.notes = notes
    this.ownOffset = node.parts.wallClock() - node.parts.clock()
  }

  /** True if this node's wall clock has jumped ahead while keys have a time to live. The term must then end. */
  hasSlept(now: number): boolean {
    const { machine, parts } = this.node
    if (machine.ends.timedCount === 0 || now === this.checkedAt) return false
    const offset = parts.wallClock() - parts.clock()
    if (offset - this.ownOffset > leastSleepMs) return true
    this.ownOffset = offset
    this.checkedAt = now
    return false
  }

  /** True once a quorum has told its time, or that it counts no downtime. */
  get hasReports(): boolean {
    const { id: own, membership } = this.node
    return isQuorum(membership, (id) => id === own || this.offsets.has(id))
  }

  reported(from: NodeId, wallMs: number | undefined): void {
    const { node: { membership, now }, offsets } = this
    // Only a new member makes the map grow, so that is when those that have left are dropped.
    if (!offsets.has(from)) { for (const id of offsets.keys()) if (!findMember(membership, id)) offsets.delete(id) }
    offsets.set(from, wallMs === undefined ? null : wallMs - now)
  }

  /** The time that the store's clock should show now; 0 if that is unknown. Null until a quorum has reported. */
  findTime(): number | null {
    const { ends, leases } = this.node.machine
    if (ends.timedCount === 0 || readOrigin(leases) === null) return 0
    if (!this.hasReports) return null
    const earliest = this.readQuorum((a, b) => b - a)
    return earliest === undefined ? 0 : toStoreTime(leases, earliest)
  }

  /** Keeps the note true. The store's clock shows `ms` now; null if no key lives by it. */
  note(ms: number | null): void {
    const { machine: { ends, leases }, parts, term } = this.node
    const own = parts.wallClock()
    if (ends.timedCount === 0) this.ownOffset = own - parts.clock()
    if (ms !== null && !this.hasReports) return
    const reported = this.readQuorum((a, b) => a - b)
    if (ms === null || reported === undefined) return this.notes.write("clock", null)
    const latest = own > reported && own < reported + longestDelayMs ? own : reported
    const noted = readOrigin(leases) ?? Number.NEGATIVE_INFINITY
    const origin = Math.max(noted, Math.ceil(latest - ms))
    const isTrue = readNote(leases, "clock")?.[0] === term && origin - noted < toleranceMs
    if (!isTrue) this.notes.write("clock", [term, origin, 1000])
  }

  /** Sorts the voters' wall times, and returns the last one of the first quorum. */
  private readQuorum(order: (a: number, b: number) => number): number | undefined {
    const { id: own, membership, now, parts } = this.node
    const voters = voterIds(membership)
    const times = voters.flatMap((id) => {
      const offset = id === own ? parts.wallClock() - parts.clock() : this.offsets.get(id)
      return offset == null ? [] : [now + offset]
    })
    return times.sort(order)[voters.length >> 1]
  }
}
