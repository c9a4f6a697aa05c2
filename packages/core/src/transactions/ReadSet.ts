/**
 * What one run of a transaction has read, and the guards that hold while all of that is still true.
 *
 * Invariant (I223): each answer that the function got from the store is covered by a guard.
 */
import type { UnchangedRange } from "../domain/calls/UnchangedRange.ts"
import { compareKeys, type Entry } from "../domain/Entry.ts"
import { type IndexShape, toIndexKeys } from "../domain/indexes/IndexKeys.ts"
import { findIndexed } from "../domain/indexes/Layout.ts"
import { findStem, intersect, isWithin, type KeyInterval } from "../domain/KeyInterval.ts"
import { partition } from "../domain/order/Partition.ts"
import { maxTxnEntries } from "../domain/Txn.ts"
import { Guard, type Ops } from "../Txn.ts"

interface ListedRange extends KeyInterval {
  /** The stored keys in it. */
  readonly keys: Set<string>
  /** The keys that its first page could have had without a limit. Unlike the range, that is the same for its rivals. */
  readonly sought: KeyInterval
}

interface PageRanges {
  readonly asked: KeyInterval
  /** The part of `asked` behind the option `after`. */
  readonly sought: KeyInterval
  /** The part of `sought` that the page has covered. */
  readonly part: KeyInterval
}

const reaches = (a: KeyInterval, b: KeyInterval): boolean => a.to === null || compareKeys(a.to, b.from) >= 0

const unite = (older: ListedRange, newer: ListedRange): ListedRange => {
  for (const key of newer.keys) older.keys.add(key)
  return {
    from: compareKeys(older.from, newer.from) < 0 ? older.from : newer.from,
    to: older.to === null || (newer.to !== null && compareKeys(older.to, newer.to) > 0) ? older.to : newer.to,
    keys: older.keys,
    sought: older.sought
  }
}

export class ReadSet {
  /** The keys that were read one by one; null for a missing one. */
  readonly entries: Map<string, Entry | null> = new Map()
  /** They are in order, and do not overlap. */
  readonly ranges: Array<ListedRange> = []
  /** The indexes in which it has looked, by the prefixes of their entries. */
  readonly indexes: Map<string, IndexShape> = new Map()
  /** True once the ranges have too many entries for a commit. No more are noted, so a long scan holds no memory. */
  hasTooManyEntries = false
  private listedCount = 0
  /** The first key behind each page that said `more`. Only its existence was revealed. */
  private readonly following = new Set<string>()

  /** Notes a page of a range. Neighbouring pages share one guard. */
  addPage({ asked, part, sought }: PageRanges, keys: ReadonlyArray<string>, following: string | undefined): void {
    if (this.hasTooManyEntries) return
    if (following !== undefined) this.following.add(following)
    let united: ListedRange = { ...part, sought, keys: new Set(keys.filter((key) => isWithin(part, key))) }
    const { ranges } = this
    // A neighbour outside of `asked` may lie in another prefix of the caller's token, and no guard can span both.
    const joins = (range: ListedRange): boolean =>
      reaches(range, part) && reaches(part, range) && intersect(range, asked) !== null
    const first = partition(ranges, (range) => compareKeys(range.from, part.from) < 0 && !joins(range))
    let end = first
    for (; end < ranges.length && joins(ranges[end]!); end++) {
      this.listedCount -= ranges[end]!.keys.size
      united = unite(ranges[end]!, united)
    }
    ranges.splice(first, end - first, united)
    this.listedCount += united.keys.size
    this.hasTooManyEntries = this.listedCount > maxTxnEntries
  }

  /** Names the keys and the ranges that were read, and that a write of these keys changes. Each name occurs once. */
  nameLines(written: ReadonlyArray<string>): ReadonlyArray<string> {
    const names = written.filter((key) => this.has(key))
    if (this.ranges.length === 0) return names
    const changed = new Set(written.flatMap((key) => this.findRange(key) ?? []))
    return [...new Set([...names, ...Array.from(changed, ({ sought }) => JSON.stringify([sought.from, sought.to]))])]
  }

  /** The keys of the entries that these writes would have in the indexes that were read. */
  findIndexEntries(ops: Ops): ReadonlyArray<string> {
    if (this.indexes.size === 0) return []
    const indexes = [...this.indexes.values()]
    return ops.flatMap((op) => {
      if (!("set" in op) || typeof op.set.value === "string") return []
      const { key, value } = op.set
      const covering = indexes.filter(({ prefix }) => key.startsWith(prefix))
      return covering.length === 0 ? [] : toIndexKeys(covering, key, value).filter((entry) => entry !== null)
    })
  }

  /** For each range, a prefix of the keys whose writes may change it. For an index, that is its collection's. */
  findStems(): ReadonlyArray<string> {
    return this.ranges.map((range) => findIndexed(range.from)?.prefix ?? findStem(range))
  }

  has(key: string): boolean {
    return this.entries.has(key) || this.isListed(key)
  }

  /** True if the guards hold only while this key does not exist. */
  isMissing(key: string): boolean {
    return this.entries.get(key) === null || this.findRange(key)?.keys.has(key) === false
  }

  toGuards(revision: number): ReadonlyArray<Guard> {
    const guards: Array<Guard | UnchangedRange> = []
    for (const [key, entry] of this.entries) {
      if (this.isListed(key)) continue
      if (entry === null) guards.push(Guard.absent(key))
      else guards.push(Guard.modRevision(key, "=", entry.modRevision))
    }
    for (const key of this.following) if (!this.has(key)) guards.push(Guard.present(key))
    for (const { from, keys, to } of this.ranges) {
      guards.push({ unchanged: to === null ? { from } : { from, to }, revision, count: keys.size })
    }
    return guards as ReadonlyArray<Guard>
  }

  private isListed(key: string): boolean {
    return this.findRange(key) !== undefined
  }

  private findRange(key: string): ListedRange | undefined {
    if (this.ranges.length === 0) return undefined
    const range = this.ranges[partition(this.ranges, ({ to }) => to !== null && compareKeys(to, key) <= 0)]
    return range !== undefined && isWithin(range, key) ? range : undefined
  }
}
