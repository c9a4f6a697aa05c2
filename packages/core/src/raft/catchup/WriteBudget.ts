/**
 * How much may be written while one follower catches up: a token bucket that the follower's progress fills. Writers get
 * half of its speed, or less if the log would otherwise outgrow its room before the snapshot has arrived.
 *
 * Invariant: the budget grows by at least `minBytesPerMs`. It does not apply while the follower makes no progress,
 * or for a while after writers have long been slowed in vain.
 */

/** Writers are never slowed below 512 KiB a second. */
const minBytesPerMs = 512 * 1024 / 1000
/** The writers' part of the follower's speed. */
const writersShare = 0.5
/** A follower counts as hung after so long without progress. The largest append takes that long at the minimum. */
const hungMs = 2000
/** Writers are slowed in vain for at most this many election timeouts at a time. */
const giveUpAfter = 30
/** The next attempt follows after this many, since it may be the writers who keep the follower slow. */
const tryAgainAfter = 300
/** While a snapshot is built or installed, the log's spare room has to last for this many election timeouts. */
const spareLasts = 10

export interface BudgetLimits {
  readonly electionTimeout: number
  /** What may be written beyond the writers' share before they are slowed, if the log has plenty of room. */
  readonly burstBytes: number
}

/** What a leader knows of the follower at a heartbeat. */
export interface Reading {
  /**
   * `Waiting`: its snapshot is being built or installed. `Near`: it lacks no more than may be in flight. In both
   * phases, its progress says nothing about its speed.
   */
  readonly phase: "Waiting" | "Receiving" | "Near"
  /** All bytes of entries and snapshots that it has acknowledged. */
  readonly acknowledgedBytes: number
  readonly snapshotBytesLeft: number
  /** By how much the log may still grow before it loses entries that the follower needs. */
  readonly spareBytes: number
}

export class WriteBudget {
  /** Negative if a write was larger than what was left. */
  bytes: number
  bytesPerMs = 0
  private readonly limits: BudgetLimits
  /** The follower's smoothed speed, in bytes per millisecond. */
  private speed = 0
  private acknowledgedBytes: number
  private filledAt: number
  /** When it last made progress, or had a reason not to; null before that. */
  private movedAt: number | null = null
  private readonly since: number
  private wasWaiting = false
  /** For how long writers have been slowed since it was last faster than their minimum, and when they last were. */
  private vainMs = 0
  private slowedAt: number

  constructor(limits: BudgetLimits, acknowledgedBytes: number, now: number) {
    this.limits = limits
    this.bytes = limits.burstBytes
    this.acknowledgedBytes = acknowledgedBytes
    this.filledAt = now
    this.since = now
    this.slowedAt = now
  }

  /** True if slowing the writers helps the follower. */
  get applies(): boolean {
    return this.hasMovedWithin(hungMs) && this.vainMs < this.giveUpMs
  }

  /** True if the follower may still go on where it is, for example after a broken connection. */
  get mayResume(): boolean {
    return this.speed > 0 && this.hasMovedWithin(this.giveUpMs)
  }

  /** Called with every heartbeat. */
  refill(reading: Reading, now: number): void {
    const { burstBytes, electionTimeout } = this.limits
    const { phase, snapshotBytesLeft, spareBytes } = reading
    this.countSlowing(reading, now)
    this.measure(reading, now)
    // The other half of the spare room is for the time that installing takes.
    const share = snapshotBytesLeft > 0 ? Math.min(writersShare, spareBytes / 2 / snapshotBytesLeft) : writersShare
    const rate = phase === "Waiting" ? spareBytes / (spareLasts * electionTimeout) : share * this.speed
    this.bytesPerMs = Math.max(minBytesPerMs, rate)
    this.bytes = Math.min(this.bytes, burstBytes, Math.max(0, spareBytes / 8)) + this.bytesPerMs * (now - this.filledAt)
    this.filledAt = now
  }

  private countSlowing({ acknowledgedBytes, phase }: Reading, now: number): void {
    if (this.applies && this.bytes < 0) {
      this.vainMs += now - this.filledAt
      this.slowedAt = now
    }
    const hasRested = now - this.slowedAt >= tryAgainAfter * this.limits.electionTimeout
    // A long wait for its snapshot says nothing about how fast it receives.
    const hasBegun = this.wasWaiting && acknowledgedBytes > this.acknowledgedBytes
    if (hasRested || hasBegun) this.vainMs = 0
    this.wasWaiting = phase === "Waiting" || (this.wasWaiting && !hasBegun)
  }

  private measure({ acknowledgedBytes, phase }: Reading, now: number): void {
    const { electionTimeout } = this.limits
    const bytes = acknowledgedBytes - this.acknowledgedBytes
    const ms = now - (this.movedAt ?? this.since)
    if (bytes === 0 && phase !== "Waiting") return
    this.acknowledgedBytes = acknowledgedBytes
    this.movedAt = now
    if (bytes === 0 || phase === "Near") return
    this.speed = (this.speed * electionTimeout + bytes) / (electionTimeout + ms)
    if (this.speed > minBytesPerMs) this.vainMs = 0
  }

  private get giveUpMs(): number {
    return giveUpAfter * this.limits.electionTimeout
  }

  private hasMovedWithin(ms: number): boolean {
    return this.movedAt !== null && this.filledAt - this.movedAt < ms
  }
}
