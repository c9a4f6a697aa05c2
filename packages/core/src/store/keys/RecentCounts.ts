/**
 * The last counts of ranges, so that paging with counts takes linear time.
 *
 * Some clients ask for each page as a new range, from their last key to the same end, at the same revision. Its count
 * is a known one, less the entries between the two starts. So it does not matter which pages other nodes have served.
 *
 * Invariant: a known count is that of its range at its revision, which never changes. Only its owner uses it, so the
 * duration of a call tells nothing about the calls of other credentials, or about keys outside the caller's reach.
 */
import { compareKeys } from "../../domain/Entry.ts"
import type { KeyInterval } from "../../domain/KeyInterval.ts"
import type { Revision } from "../../domain/Position.ts"
import type { RangeSource } from "./RangeAt.ts"
import { RangeCount } from "./RangeCount.ts"

/** The most counts that are kept. Each has two bounds of up to 1 KiB. */
export const keptCounts = 256

/** A range at a revision. */
export interface CountedRange extends KeyInterval {
  readonly at: Revision
  /** The credential that asks; undefined for the node's own process and for admins. */
  readonly owner: object | undefined
}

interface KnownCount extends CountedRange {
  readonly count: number
}

/** Counts until the source's `work` has reached `most`. Returns the count once it is complete. */
export type Counting = (most: number) => number | null

export class RecentCounts {
  /** From the least to the most recently noted. */
  private known: Array<KnownCount> = []

  note(range: CountedRange, count: number): void {
    const same = this.known.findIndex((known) => hasSameEnd(known, range) && known.from === range.from)
    if (same >= 0) this.known.splice(same, 1)
    else if (this.known.length === keptCounts) this.known.shift()
    this.known.push({ ...range, count })
  }

  clear(): void {
    this.known = []
  }

  /** Begins to count a range. */
  begin(source: RangeSource, range: CountedRange): Counting {
    const whole = new RangeCount(source, range, range.at)
    const countWhole: Counting = (most) => whole.goOn(most) ? whole.entries : null
    const known = this.findNearest(range)
    if (known === null) return countWhole
    if (known.from === range.from) return () => known.count
    const gap = new RangeCount(source, { from: known.from, to: range.from }, range.at)
    const countGap: Counting = (most) => gap.goOn(most) ? known.count - gap.entries : null
    // The gap may be far longer than the range, so the two take turns.
    let turns = 0
    return (most) => turns++ % 2 === 0 ? countGap(most) : countWhole(most)
  }

  /** The shortest known range that contains this one and has its end. */
  private findNearest(range: CountedRange): KnownCount | null {
    let nearest: KnownCount | null = null
    for (const known of this.known) {
      if (!hasSameEnd(known, range) || compareKeys(known.from, range.from) > 0) continue
      if (nearest === null || compareKeys(known.from, nearest.from) > 0) nearest = known
    }
    return nearest
  }
}

const hasSameEnd = (a: CountedRange, b: CountedRange): boolean => a.at === b.at && a.owner === b.owner && a.to === b.to
