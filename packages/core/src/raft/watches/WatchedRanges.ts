/**
 * The ranges of keys that a follower reports as watched. Its leader sends the commits of entries in them at once, and
 * may keep all others until the next heartbeat.
 *
 * Invariant: every watch lies within the ranges of the last report, or `isUrgent` is true.
 */
import { compareKeys } from "../../domain/Entry.ts"
import type { KeyInterval } from "../../domain/KeyInterval.ts"
import type { Watches } from "./Watches.ts"

/** More ranges, or longer ones, are reported as one that spans them all. The leader compares each write with each. */
const limits = { ranges: 32, characters: 4096 }
const allKeys: ReadonlyArray<KeyInterval> = [{ from: "", to: null }]

const span = (intervals: Iterable<KeyInterval>): KeyInterval =>
  [...intervals].reduce((a, b) => ({
    from: compareKeys(a.from, b.from) <= 0 ? a.from : b.from,
    to: a.to === null || b.to === null ? null : compareKeys(a.to, b.to) >= 0 ? a.to : b.to
  }))

const summarize = (intervals: ReadonlySet<KeyInterval>): ReadonlyArray<KeyInterval> => {
  if (intervals.size > limits.ranges) return [span(intervals)]
  const ranges = [...intervals].map(({ from, to }) => ({ from, to }))
  const characters = ranges.reduce((sum, { from, to }) => sum + from.length + (to?.length ?? 0), 0)
  return characters > limits.characters ? [span(ranges)] : ranges
}

export class WatchedRanges {
  private readonly watches: Watches
  private reported: ReadonlyArray<KeyInterval> = []
  /** The counts of `Watches` at the last report. */
  private added = 0
  private size = 0

  constructor(watches: Watches) {
    this.watches = watches
  }

  /** A new term has begun. */
  reset(): void {
    this.reported = []
    this.added = 0
    this.size = 0
  }

  /** True if a report is needed before it is due. */
  get isUrgent(): boolean {
    return this.reported !== allKeys && this.added !== this.watches.intervalsAdded
  }

  /** While watches are being opened, as by those who wait for a lock, all keys count. That saves a report for each. */
  report(): ReadonlyArray<KeyInterval> {
    const { intervals, intervalsAdded } = this.watches
    if (intervalsAdded !== this.added) this.reported = allKeys
    else if (this.reported === allKeys || intervals.size !== this.size) this.reported = summarize(intervals)
    this.added = intervalsAdded
    this.size = intervals.size
    return this.reported
  }
}
