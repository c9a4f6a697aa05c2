/**
 * The store's clock, by which keys live, as far as this node knows it. A leader advances it by its monotonic clock,
 * and the others learn it from entries and heartbeats. Wall clocks only add downtime (`Downtime.ts`).
 *
 * A time belongs to the term of the leader whose clock showed it. A later term always wins, even with an earlier time,
 * because that leader has decided by its own clock how long keys live.
 *
 * Invariant: the clock is never ahead of the time that its leaders have counted. So no key ends early, whoever leads
 * meanwhile. A new leader goes on from the last time that it heard of, and not from its own estimate of
 * the present one: the old leader may have been slower, and have set keys by that slower clock.
 */
import type { LeaseId } from "../../domain/Lease.ts"
import type { Term } from "../../domain/Position.ts"
import type { ClockTime } from "../../store/tables/Leases.ts"

/** The least difference between clocks that is allowed for, as a fraction. Quartz clocks differ by far less. */
const leastDrift = 0.01

/** How much longer a lease has to be, so that no other member's clock finds it too short. */
export const allowanceFor = (clockDrift: number | null): number => 1 + Math.max(clockDrift ?? 0, leastDrift)

/** The time of a sole node that follows a `TestClock`. */
export interface TestTime {
  readonly read: () => number
  /** True for a lease that its holder keeps alive, however far the clock jumps. */
  readonly isKept: (lease: LeaseId) => boolean
  /** The leader sets this. It returns the time at which the next other lease ends. */
  findNextLeaseEnd: () => number
}

export class StoreClock {
  /** It replaces this node's own clock. It must be set before the node leads. */
  test: TestTime | null = null
  /** True while the node catches up with a skip. */
  isSkipping = false
  /** False until a leader has told the time, or this node has led. */
  isLive = false
  private readonly allowance: number
  private term = 0 as Term
  private ms = 0
  /** When the clock showed `ms`, in milliseconds of this node's monotonic clock. */
  private at: number
  private skippedMs = 0

  constructor(clockDrift: number | null, now: number) {
    this.allowance = allowanceFor(clockDrift)
    this.at = now
  }

  /** The time at `now`, in milliseconds. Only a leader knows it exactly. */
  time(now: number): number {
    return this.test?.read() ?? this.ms + now - this.at
  }

  /** The time at `now` by which leases end: this node's monotonic time, with all skips. */
  leaseTime(now: number): number {
    return this.test?.read() ?? now + this.skippedMs * this.allowance
  }

  /** For a sole node in a test (`TimeSkips.ts`). Returns the new time in whole milliseconds. */
  skip(ms: number, now: number): number {
    this.ms += ms
    this.skippedMs += ms
    return Math.floor(this.time(now))
  }

  /** The clock showed this time before `now`. */
  hear(time: ClockTime, now: number): void {
    this.isLive = true
    this.take(time, now)
  }

  private take({ ms, term }: ClockTime, now: number): void {
    if (term < this.term || (term === this.term && ms <= this.ms)) return
    this.term = term
    this.ms = ms
    this.at = now
  }

  /** Takes the log's time if nothing was heard in its term. Otherwise it is older than what this node knows. */
  catchUp(logged: ClockTime, now: number): void {
    if (logged.term > this.term) this.take(logged, now)
  }

  /** This node leads from now on, in a state whose clock last showed `logged`. */
  lead(term: Term, logged: ClockTime, now: number): void {
    this.hear(logged, now)
    this.ms = Math.max(this.ms, logged.ms)
    this.at = now
    this.term = term
  }
}
