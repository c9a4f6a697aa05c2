/**
 * The positions of the log's entries: one span for each frame that still has entries of the log, in the order of
 * indexes.
 *
 * Invariant: spans are contiguous, and contain no entry that was replaced by a later step or dropped with a base.
 */
import type { LogId, LogIndex, LogSize, Term, TermRun } from "@distkv/core"
import type { OpenSegment } from "./OpenSegment.ts"

/** A size is recorded about once in this many entries. */
const sizeGrain = 16

export interface Span {
  readonly segment: OpenSegment
  /** The frame's offset in its file, and its size, in bytes. */
  readonly at: number
  readonly bytes: number
  /** The index of the frame's first entry. */
  readonly first: number
  /** The index of the last entry that was not replaced. */
  last: number
}

export class Spans {
  private spans: Array<Span> = []
  private runs: Array<{ readonly term: Term; first: number }> = []
  /** The last entry dropped. */
  base: LogId

  constructor(base: LogId) {
    this.base = base
  }

  get last(): LogIndex {
    const { spans } = this
    return spans.length === 0 ? this.base.index : spans[spans.length - 1]!.last as LogIndex
  }

  /** The first index in a frame. During recovery it may be beyond the base, if earlier frames were removed. */
  get firstHeld(): number {
    return this.spans[0]?.first ?? this.base.index + 1
  }

  get terms(): ReadonlyArray<TermRun> {
    const { index } = this.base
    const runs: Array<TermRun> = []
    for (const { first, term } of this.runs) {
      // Of the runs that begin at or before the first retained index, only the last one still counts.
      if (first <= index + 1) runs.length = 0
      if (first <= this.last) runs.push({ term, first: Math.max(first, index + 1) as LogIndex })
    }
    return this.spans.length === 0 || this.last <= index ? [] : runs
  }

  /** The total size of the frames up to some of the indexes. */
  get sizes(): ReadonlyArray<LogSize> {
    const sizes: Array<LogSize> = []
    let total = 0
    let recorded = 0
    for (const { bytes, last } of this.spans) {
      total += bytes
      if (last - recorded < sizeGrain) continue
      sizes.push({ index: last as LogIndex, total })
      recorded = last
    }
    return sizes
  }

  /** Adds a frame's entries, replacing all entries from its first index on. */
  add(span: Span, entries: ReadonlyArray<{ readonly term: Term }>): void {
    const { first } = span
    if (first <= this.last) this.truncate(first)
    this.spans.push(span)
    const { runs } = this
    for (let i = 0; i < entries.length; i++) {
      const { term } = entries[i]!
      if (runs.length === 0 || runs[runs.length - 1]!.term !== term) runs.push({ term, first: first + i })
    }
  }

  /** Drops all entries up to `base`. */
  drop(base: LogId): void {
    if (base.index < this.base.index) return
    this.base = base
    let dropped = 0
    while (dropped < this.spans.length && this.spans[dropped]!.last <= base.index) dropped++
    if (dropped > 0) this.spans.splice(0, dropped)
    while (this.runs.length > 1 && this.runs[1]!.first <= base.index + 1) this.runs.shift()
    if (this.spans.length === 0) this.runs = []
  }

  /** Empties the log, which then restarts after `base`. */
  reset(base: LogId): void {
    this.spans = []
    this.runs = []
    this.base = base
  }

  /** The spans that hold entries from `from` to `to`. */
  *within(from: number, to: number): Generator<Span> {
    let low = 0
    let high = this.spans.length
    while (low < high) {
      const middle = (low + high) >> 1
      if (this.spans[middle]!.last < from) low = middle + 1
      else high = middle
    }
    for (; low < this.spans.length && this.spans[low]!.first <= to; low++) yield this.spans[low]!
  }

  /** True if a segment still has entries of the log. */
  uses(segment: OpenSegment): boolean {
    // Spans are in the order of their segments, and only the oldest segments are checked.
    return this.spans[0] !== undefined && this.spans[0].segment.head.number <= segment.head.number &&
      this.spans.some((span) => span.segment === segment)
  }

  private truncate(index: number): void {
    while (this.spans.length > 0 && this.spans.at(-1)!.first >= index) this.spans.pop()
    const last = this.spans.at(-1)
    if (last !== undefined && last.last >= index) last.last = index - 1
    while (this.runs.length > 0 && this.runs.at(-1)!.first >= index) this.runs.pop()
  }
}
