/**
 * The store's revisions of the last minute. Every node records them, so that a new leader has them too.
 *
 * A node applies an entry only after it was committed, so a mark never makes a revision seem older than it is, even on
 * a follower that is behind or has installed a snapshot.
 */
import type { Revision } from "../../domain/Position.ts"

/** The time between two marks. */
const markMs = 1000
/** They reach back a little more than a minute. */
const marks = 64

export class RecentRevisions {
  private readonly times = new Float64Array(marks).fill(Number.POSITIVE_INFINITY)
  private readonly revisions = new Float64Array(marks)
  private count = 0
  private notedAt = Number.NEGATIVE_INFINITY

  /** The store has this revision at `now` (milliseconds, monotonic). */
  note(now: number, revision: Revision): void {
    if (now - this.notedAt < markMs) return
    this.notedAt = now
    this.times[this.count % marks] = now
    this.revisions[this.count % marks] = revision
    this.count++
  }

  /** A revision that the store had at `time` already, the highest one that is known; null if none is. */
  at(time: number): Revision | null {
    for (let i = this.count - 1; i >= 0 && i >= this.count - marks; i--) {
      if (this.times[i % marks]! <= time) return this.revisions[i % marks] as Revision
    }
    return null
  }
}
