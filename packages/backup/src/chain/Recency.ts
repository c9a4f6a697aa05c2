/**
 * Tells when an append needs no list, which would double the wait of a write.
 *
 * The list finds out whether the new number was free only because it was pruned. A record is pruned no sooner than
 * `backupKeep` after a later one was written. So if its predecessor was the last a moment ago, the number is new. Both
 * clocks must say so, since the monotonic one stops in a suspend. In case neither has run, there is still a list every
 * few seconds.
 */
import { monotonicMs } from "@distkv/core/internal/backup"
import type { Clock } from "effect"
import { readWallClock } from "../Marks.ts"

const listEveryMs = 5000

export interface Instant {
  readonly monotonic: number
  readonly wall: number
}

export class Recency {
  private readonly clock: Clock.Clock
  private readonly limitMs: number
  /** The known tail was the last record at some time after this. */
  private sureAt: Instant | null = null
  private unlistedSince: number | null = null

  constructor(clock: Clock.Clock, keepMs: number) {
    this.clock = clock
    this.limitMs = keepMs / 2
  }

  now(): Instant {
    return { monotonic: monotonicMs(this.clock), wall: readWallClock(this.clock) }
  }

  /** A list that began then has found the tail. */
  noteListed(at: Instant): void {
    this.sureAt = at
    this.unlistedSince = null
  }

  /** A request that began then has found the next number free. Returns true if that shows that the tail was last. */
  noteFree(at: Instant): boolean {
    const [{ sureAt }, now] = [this, this.now()]
    const isRecent = sureAt !== null &&
      Math.max(now.monotonic - sureAt.monotonic, Math.abs(now.wall - sureAt.wall)) < this.limitMs
    if (isRecent) this.sureAt = at
    return isRecent
  }

  /** The same for an append. Returns false if it must be followed by a list. */
  noteCreated(at: Instant): boolean {
    return at.monotonic - (this.unlistedSince ??= at.monotonic) < listEveryMs && this.noteFree(at)
  }
}
