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
 * Invariant (I141): no key ends early, unless the wall clocks of a quorum jump.
 */
import type { NodeId } from "../../domain/Identity.ts"
import { findMember, voterIds } from "../../domain/Membership.ts"
import { readNote } from "../notes/Notes.ts"
import type { NoteWriter } from "../notes/NoteWriter.ts"
import type { NodeState } from "../roles/NodeState.ts"
import { allowanceFor } from "./StoreClock.ts"

/** The note is renewed when it is off by this much, and so much less downtime is counted. */
const toleranceMs = 250

/** Reports that are behind this node's own clock by less than this may only have been slow, so they do not count. */
const longestDelayMs = 10_000

/** A shorter suspend is not counted, so that small corrections of the clock cause no election. */
const leastSleepMs = 5000

export class Downtime {
  private readonly node: NodeState
  private readonly notes: NoteWriter
  /** Each member's wall clock less this node's monotonic clock; null if the member does not count downtime. */
  private readonly offsets = new Map<NodeId, number | null>()
  /** This node's own offset, when it was last found unchanged. */
  private ownOffset = Number.POSITIVE_INFINITY

  constructor(node: NodeState, notes: NoteWriter) {
    this.node = node
    this.notes = notes
  }

  /** True if this node's wall clock has jumped ahead while keys have a time to live. The term must then end. */
  hasSlept(): boolean {
    const { machine, parts } = this.node
    const offset = parts.wallClock() - parts.clock()
    if (offset - this.ownOffset > leastSleepMs && machine.ends.timedCount > 0) return true
    this.ownOffset = offset
    return false
  }

  reported(from: NodeId, wallMs: number | undefined): void {
    const { node: { membership, now }, offsets } = this
    // Only a new member makes the map grow, so that is when those that have left are dropped.
    if (!offsets.has(from)) { for (const id of offsets.keys()) if (!findMember(membership, id)) offsets.delete(id) }
    offsets.set(from, wallMs === undefined ? null : wallMs - now)
  }

  /** The time that the store's clock should show now; 0 if that is unknown. Null until a quorum has reported. */
  findTime(): number | null {
    const { id: own, machine: { ends, leases }, membership } = this.node
    const note = readNote(leases, "clock")
    if (note === null || ends.timedCount === 0) return 0
    const [term, origin, permille] = note
    // A later leader has moved the clock without a note.
    if (leases.clock.term > term) return 0
    const voters = voterIds(membership)
    if (voters.filter((id) => id === own || this.offsets.has(id)).length <= voters.length / 2) return null
    const earliest = this.readQuorum((a, b) => b - a)
    const loggedAt = origin + leases.clock.ms * permille / 1000 + toleranceMs
    return earliest === undefined ? 0 : Math.floor(leases.clock.ms + earliest - loggedAt)
  }

  /** Keeps the note true. The store's clock shows `ms` now. */
  note(ms: number): void {
    const { machine, parts, term } = this.node
    const reported = this.readQuorum((a, b) => a - b)
    if (reported === undefined) return this.notes.write("clock", null)
    const own = parts.wallClock()
    const latest = own > reported && own < reported + longestDelayMs ? own : reported
    const permille = Math.round(1000 * allowanceFor(parts.clockDrift))
    const origin = Math.ceil(latest - ms * permille / 1000)
    const noted = readNote(machine.leases, "clock")
    const isTrue = noted?.[0] === term && Math.abs(noted[1] - origin) < toleranceMs
    if (!isTrue) this.notes.write("clock", [term, origin, permille])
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
