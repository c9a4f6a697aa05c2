/**
 * The log in memory: the terms of all entries, and a window of recent entries.
 *
 * The window is a ring buffer. Followers and the state machine read recent entries from it; older ones are read from
 * the log store. Entries stay in the window until they are durable and committed, and usually until they are applied.
 */
import type { LogEntry } from "../../domain/LogEntry.ts"
import type { LogId, LogIndex, Term } from "../../domain/Position.ts"
import type { TermRuns } from "../../domain/TermRuns.ts"
import type { LogSize } from "../../ports/LogStore.ts"

/** The size of an entry without its record, in bytes. */
const entryOverhead = 64

/**
 * The window keeps so many bytes of entries that no node is known to need, for the case that this one becomes leader.
 * They are few enough to be dropped before the garbage collector moves them to the old generation.
 */
export const spareBytes: number = 128 * 1024

/** The log's size is recorded at each index in which none of these bits is set, and after each large entry. */
const sizeGrain = 15
const largeBytes = 64 * 1024

export class RaftLog {
  readonly terms: TermRuns
  private ring: Array<LogEntry | undefined> = new Array(1024).fill(undefined)
  /** For each entry of the ring: the value of `endOffset` before it was added. */
  private offsets = new Float64Array(1024)
  /** Grows by the size of each new entry, so that the size of the window's last entries is one difference. */
  private endOffset = 0
  private mask = 1023
  private windowStart: LogIndex
  private bytes = 0
  /** Bytes of all entries whose size is known, without the truncated ones. */
  private total: number
  /** `total` right after some of the entries, in order. */
  private sizes: Array<LogSize>

  /** Begins with all entries in the store and none in the window. */
  constructor(terms: TermRuns, sizes: ReadonlyArray<LogSize> = []) {
    this.terms = terms
    this.sizes = [...sizes]
    this.total = sizes.at(-1)?.total ?? 0
    this.windowStart = (terms.last + 1) as LogIndex
  }

  /** The position before the first entry. */
  get base(): LogId {
    return this.terms.base
  }

  /** The index of the first entry. */
  get first(): LogIndex {
    return (this.terms.base.index + 1) as LogIndex
  }

  get last(): LogIndex {
    return this.terms.last
  }

  get lastId(): LogId {
    return this.terms.lastId
  }

  get windowFirst(): LogIndex {
    return this.windowStart
  }

  /** Grows with each new entry, and does not fall when old ones are dropped. */
  get totalBytes(): number {
    return this.total
  }

  get windowBytes(): number {
    return this.bytes
  }

  termAt(index: LogIndex): Term | undefined {
    return this.terms.termAt(index)
  }

  /** The entry at `index`, if it is in the window. */
  entryAt(index: LogIndex): LogEntry | undefined {
    return index >= this.windowStart && index <= this.last ? this.ring[index & this.mask] : undefined
  }

  /** Adds an entry at the end. */
  push(entry: LogEntry): void {
    if (entry.index !== this.last + 1) throw new Error(`entry ${entry.index} does not follow ${this.last}`)
    this.terms.push(entry.term)
    if (this.last - this.windowStart >= this.mask) this.grow()
    this.ring[entry.index & this.mask] = entry
    const size = entry.record.length + entryOverhead
    this.offsets[entry.index & this.mask] = this.endOffset
    this.endOffset += size
    this.bytes += size
    this.total += size
    if ((entry.index & sizeGrain) === 0 || size >= largeBytes) {
      this.sizes.push({ index: entry.index, total: this.total })
    }
  }

  /** Removes the entry at `index` and all later ones. */
  truncateFrom(index: LogIndex): void {
    const before = this.bytes
    const isBeyondWindow = index < this.windowStart
    for (let i = this.last; i >= Math.max(index, this.windowStart); i--) this.drop(i)
    this.total -= before - this.bytes
    this.endOffset -= before - this.bytes
    while (this.sizes.length > 0 && this.sizes.at(-1)!.index >= index) this.sizes.pop()
    if (isBeyondWindow) this.total = this.sizes.at(-1)?.total ?? 0
    this.terms.truncateFrom(index)
    if (this.windowStart > this.last + 1) this.windowStart = (this.last + 1) as LogIndex
  }

  /** Adds the entry before the window. A start reads the end of the log backwards. */
  prepend(entry: LogEntry): void {
    if (entry.index !== this.windowStart - 1) throw new Error(`entry ${entry.index} does not precede the window`)
    if (this.last - entry.index >= this.mask) this.grow()
    this.windowStart = entry.index
    this.ring[entry.index & this.mask] = entry
    this.bytes += entry.record.length + entryOverhead
    this.offsets[entry.index & this.mask] = this.endOffset - this.bytes
  }

  /** Drops the entries up to `index`, which is in the log. */
  dropUpTo(index: LogIndex): void {
    while (this.windowStart <= index) this.forgetFirst()
    this.terms.dropUpTo(index)
    let gone = 0
    while (gone < this.sizes.length && this.sizes[gone]!.index < index) gone++
    this.sizes = this.sizes.slice(gone)
  }

  /** Begins anew, without entries, after the position of a snapshot. */
  reset(base: LogId): void {
    while (this.windowStart <= this.last) this.forgetFirst()
    this.terms.reset(base)
    this.windowStart = (base.index + 1) as LogIndex
    this.total = 0
    this.sizes = []
  }

  /**
   * The lowest index after which there are at most about `maxBytes` of entries. If the store does not know the sizes of
   * entries from before the start of the process, they count as empty.
   */
  lowestWithin(maxBytes: number): LogIndex {
    const low = this.findSize((size) => this.total - size.total <= maxBytes)
    const { base } = this
    if (low === 0) return base.index
    return Math.max(base.index, this.sizes[low]?.index ?? this.last) as LogIndex
  }

  /** About how many bytes the entries after `index` have. As in `lowestWithin`, unknown sizes count as empty. */
  bytesAfter(index: number): number {
    return this.total - (this.sizes[this.findSize((size) => size.index >= index)]?.total ?? this.total)
  }

  /**
   * Up to `most` entries from `from` on, and no more than fit in `maxBytes`, but at least one. Undefined if `from` lies
   * before the window; empty if it lies after the log.
   */
  slice(from: LogIndex, maxBytes: number, most: number): ReadonlyArray<LogEntry> | undefined {
    if (from < this.windowStart) return undefined
    const entries: Array<LogEntry> = []
    let size = 0
    for (let i = from; i <= this.last && entries.length < most; i = (i + 1) as LogIndex) {
      const entry = this.ring[i & this.mask]!
      size += entry.record.length + entryOverhead
      if (entries.length > 0 && size > maxBytes) break
      entries.push(entry)
    }
    return entries
  }

  /** True if the entries from `from` on are in the window, and have at most `maxBytes`. */
  endsWithin(from: LogIndex, maxBytes: number): boolean {
    if (from < this.windowStart) return false
    return from > this.last || this.endOffset - this.offsets[from & this.mask]! <= maxBytes
  }

  /** Drops the oldest entries up to `upTo` from the window while it is larger than `maxBytes`. */
  evict(upTo: LogIndex, maxBytes: number): void {
    while (this.bytes > maxBytes && this.windowStart <= upTo) this.forgetFirst()
  }

  /** The place of the first recorded size from which on `holds` is true. */
  private findSize(holds: (size: LogSize) => boolean): number {
    let low = 0
    let high = this.sizes.length
    while (low < high) {
      const middle = (low + high) >> 1
      if (holds(this.sizes[middle]!)) high = middle
      else low = middle + 1
    }
    return low
  }

  private forgetFirst(): void {
    this.drop(this.windowStart)
    this.windowStart = (this.windowStart + 1) as LogIndex
  }

  private drop(index: LogIndex): void {
    const entry = this.ring[index & this.mask]
    if (entry !== undefined) this.bytes -= entry.record.length + entryOverhead
    this.ring[index & this.mask] = undefined
  }

  private grow(): void {
    const size = this.ring.length * 2
    const ring: Array<LogEntry | undefined> = new Array(size).fill(undefined)
    const offsets = new Float64Array(size)
    for (let i = this.windowStart; i <= this.last; i = (i + 1) as LogIndex) {
      ring[i & (size - 1)] = this.ring[i & this.mask]
      offsets[i & (size - 1)] = this.offsets[i & this.mask]!
    }
    this.offsets = offsets
    this.ring = ring
    this.mask = size - 1
  }
}
