/**
 * The state for a txn's operations: the store as of one revision, with the changes that the txn has made so far.
 *
 * Reading may take several turns, so its methods are generators, which yield when the work of a turn is done.
 *
 * Invariant: each key is changed at most once. So a range that was deleted stays empty, and later operations skip it.
 */
import { SortedKeys } from "../../domain/calls/SortedKeys.ts"
import { compareKeys, type Entry, type Key, withoutValue } from "../../domain/Entry.ts"
import { intersect, type KeyInterval } from "../../domain/KeyInterval.ts"
import type { LeaseId } from "../../domain/Lease.ts"
import { partition } from "../../domain/order/Partition.ts"
import type { Revision } from "../../domain/Position.ts"
import { isAttachingSet, type SetFlaw, type TxnOperationOf } from "../../domain/Txn.ts"
import type { Scan, StoredMetadata } from "../../ports/StateStore.ts"
import { toInterval } from "../keys/PageBounds.ts"
import { RangeAt, type RangeSource } from "../keys/RangeAt.ts"
import { RangeCount } from "../keys/RangeCount.ts"
import { type Attachment, attachmentOf, detached, type LeaseTables } from "../tables/Attachment.ts"
import { entryAfter } from "./KeyValue.ts"

/** A change that the txn makes. `entry` is null if the key is deleted, `before` if it did not exist. */
export type KeyChange =
  | { readonly entry: Entry; readonly before: StoredMetadata | null; readonly attachment: Attachment }
  | { readonly entry: null; readonly before: StoredMetadata; readonly attachment: null }

const allKeys: KeyInterval = { from: "", to: null }

export class TxnView {
  /** The machine's `work` at which the turn ends. */
  most = 0
  /** The changes so far, by key, in the order of their events. */
  readonly changes = new Map<Key, KeyChange>()
  /** The lease that the txn grants together with its changes. */
  granted: LeaseId | null = null
  private readonly sets = new SortedKeys<Key>()
  /** The stored keys that were changed one by one. All other changes are within cleared ranges. */
  private readonly singleKeys = new SortedKeys<Key>()
  /** The keys that no range delete has covered, in order. */
  private readonly uncleared: Array<KeyInterval> = [allKeys]
  /** How many keys more or less each lease holds after the changes so far. */
  private readonly held = new Map<LeaseId, number>()
  private readonly source: RangeSource
  private readonly at: Revision
  /** Null if `at` may be an earlier revision. */
  private readonly tables: LeaseTables | null

  constructor(source: RangeSource, at: Revision, tables: LeaseTables | null) {
    this.source = source
    this.at = at
    this.tables = tables
  }

  /** The entry of a key before the txn, or at another revision. */
  *before(key: Key, keysOnly: boolean, at: Revision = this.at): Generator<void, Entry | null> {
    const { source } = this
    let found = source.entryAt(key, at, keysOnly)
    while (typeof found === "number") {
      if (source.work >= this.most) yield
      found = source.entryAt(key, at, keysOnly, found)
    }
    return found
  }

  /** The same without the value. */
  *metadata(key: Key): Generator<void, StoredMetadata | null> {
    return this.tables !== null ? this.source.metadata(key) ?? null : yield* this.before(key, true)
  }

  /** The entry of a key after the operations so far. */
  *get(key: Key): Generator<void, Entry | null> {
    const change = this.changes.get(key)
    return change === undefined ? yield* this.before(key, false) : change.entry
  }

  /** The attachment of a set, or why the set cannot be done. `before` is the entry that it replaces. */
  attachmentOf(set: TxnOperationOf<"Set">, before: StoredMetadata | null): Attachment | SetFlaw {
    if (!isAttachingSet(set)) return detached
    const { keepLease, leaseId, ttl } = set
    // The txn was done then, and only its answer is missing.
    if (this.tables === null) return keepLease === true ? before ?? detached : { leaseId, ttl }
    const attachment = attachmentOf(set, before, this.tables, leaseId === null ? 0 : this.held.get(leaseId))
    return attachment === "LeaseNotFound" && leaseId === this.granted ? { leaseId } : attachment
  }

  set(key: Key, value: Uint8Array, before: StoredMetadata | null, attachment: Attachment): void {
    const entry = entryAfter((this.at + 1) as Revision, key, value, attachment, before)
    this.sets.add(key)
    if (before !== null) this.singleKeys.add(key)
    this.changes.set(entry.key, { entry, before, attachment })
    if (before !== null) this.hold(before.leaseId, -1)
    this.hold(attachment.leaseId, 1)
  }

  private hold(lease: LeaseId | null, keys: number): void {
    if (lease !== null) this.held.set(lease, (this.held.get(lease) ?? 0) + keys)
  }

  delete(entries: ReadonlyArray<StoredMetadata>): void {
    if (entries.length === 1) this.singleKeys.add(entries[0]!.key)
    for (const before of entries) {
      this.changes.set(before.key, { entry: null, before, attachment: null })
      this.hold(before.leaseId, -1)
    }
  }

  /** Notes that all entries of a range are deleted, so that it is not read again. */
  cleared(scan: Scan): void {
    const gap = toInterval(scan)
    if (gap === null) return
    const sides = [{ from: "", to: gap.from }, ...(gap.to === null ? [] : [{ from: gap.to, to: null }])]
    const [first, end] = this.findUncleared(gap)
    const left = this.uncleared.slice(first, end).flatMap((part) =>
      sides.flatMap((side) => intersect(part, side) ?? [])
    )
    this.uncleared.splice(first, end - first, ...left)
  }

  /** Gives the entries of a range after the operations so far to `each`, until that returns false. */
  *entries(scan: Scan, each: (entry: Entry) => boolean): Generator<void, void> {
    const direction = scan.reverse ? -1 : 1
    const own = scan.reverse ? this.setsIn(scan).toReversed() : this.setsIn(scan)
    const giveOwn = (key: Key): boolean => {
      const entry = this.changes.get(key)!.entry!
      return each(scan.keysOnly ? withoutValue(entry) : entry)
    }
    let next = 0
    let isOver = false
    /** Gives the txn's own entries before `key`, and then `entry`, unless the txn has replaced it. */
    const give = (entry: Entry): boolean => {
      for (; !isOver && next < own.length; next++) {
        const order = compareKeys(own[next]!, entry.key) * direction
        if (order > 0) break
        isOver = !giveOwn(own[next]!)
        if (order === 0) {
          next++
          return !isOver
        }
      }
      if (!isOver) isOver = !each(entry)
      return !isOver
    }
    for (const part of this.partsOf(scan)) {
      yield* this.entriesAt(part, this.at, (entry) => this.changes.get(entry.key)?.entry === null || give(entry))
      if (isOver) return
    }
    for (; !isOver && next < own.length; next++) isOver = !giveOwn(own[next]!)
  }

  /** The entries of another revision. */
  *entriesAt(scan: Scan, at: Revision, each: (entry: Entry) => boolean): Generator<void, void> {
    const range = new RangeAt(this.source, scan, at)
    while (range.take(this.most, each) === "later") yield
  }

  /** The number of entries after the operations so far, or at another revision. It may stop anywhere above `limit`. */
  *count(scan: Scan, at: Revision | null, limit: number): Generator<void, number> {
    const parts = (at === null ? this.partsOf(scan) : [scan]).flatMap((part) => toInterval(part) ?? [])
    let total = at === null ? this.setsIn(scan).length : 0
    for (const part of at === null ? parts : []) total -= this.singleKeys.within(part).length
    for (const part of parts) {
      const count = new RangeCount(this.source, part, at ?? this.at)
      while (!count.goOn(this.most) && total + count.entries <= limit) yield
      total += count.entries
    }
    return total
  }

  private setsIn(scan: Scan): ReadonlyArray<Key> {
    const interval = toInterval(scan)
    return interval === null ? [] : this.sets.within(interval)
  }

  /** The indexes of the uncleared parts that overlap an interval. */
  private findUncleared({ from, to }: KeyInterval): readonly [first: number, end: number] {
    return [
      partition(this.uncleared, (part) => part.to !== null && compareKeys(part.to, from) <= 0),
      partition(this.uncleared, (part) => to === null || compareKeys(part.from, to) < 0)
    ]
  }

  /** The parts of a scan that are not cleared, in its order. */
  private partsOf(scan: Scan): ReadonlyArray<Scan> {
    const whole = toInterval(scan)
    if (whole === null) return []
    const { keysOnly, prefix, reverse } = scan
    const parts: Array<Scan> = []
    for (const uncleared of this.uncleared.slice(...this.findUncleared(whole))) {
      const part = intersect(uncleared, whole)
      if (part !== null) parts.push({ from: part.from, to: part.to, prefix, reverse, keysOnly })
    }
    return reverse ? parts.toReversed() : parts
  }
}
