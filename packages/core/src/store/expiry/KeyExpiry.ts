/**
 * The keys that expire, with a lease or after a time. It is also the index from a lease to its keys.
 *
 * If the store has an `ExpiryIndex`, memory holds only the keys that are in no checkpoint yet, a cache of others, and
 * a count for each lease. The rest are read when they are due, changed or asked for. Without one, it holds all keys.
 *
 * Invariants:
 * - a present key is in this table exactly if it has a lease or a time to live, and a store in which no key does pays
 *   for one comparison per change;
 * - each timed key before `unreadFrom` is in memory;
 * - no result but `nextEnd` depends on which keys are in memory, or on whether the store has the frozen changes yet.
 */
import { untrustedData } from "../../DistKvError.ts"
import { compareKeys, type EntryMetadata, type Key } from "../../domain/Entry.ts"
import type { LeaseId } from "../../domain/Lease.ts"
import type { Revision } from "../../domain/Position.ts"
import type { SessionRow } from "../../domain/SessionRow.ts"
import type { ExpiringKey, ExpiryIndex, ExpiryPlace } from "../../ports/ExpiryIndex.ts"
import type { Change } from "../commands/KeyValue.ts"
import { expiryWork } from "../keys/Work.ts"
import type { Fingerprint } from "../tables/Fingerprint.ts"
import type { RowTable } from "../tables/TableRow.ts"
import { ExpiryChanges } from "./ExpiryChanges.ts"
import { decodeExpiryRow } from "./ExpiryRows.ts"
import { type HeldKey, HeldKeys, toHeld } from "./HeldKeys.ts"
import { comparePlaces, firstPlace, stepPast } from "./Places.ts"

/** A time to live as it was set, and when it ends by the store's clock; both in milliseconds. */
export interface KeyTime {
  readonly ttl: number
  readonly until: number
}

export class KeyExpiry implements RowTable {
  /** The number of keys with a time to live, and with a lease. */
  timedCount = 0
  leasedCount = 0
  /** The work of reading the index so far, in the unit of `Work.ts`. */
  work = 0
  private readonly counts = new Map<LeaseId, number>()
  private readonly fingerprint: Fingerprint
  private index: ExpiryIndex | null = null
  private held = new HeldKeys()
  private unreadFrom = firstPlace
  private active = new ExpiryChanges()
  /** The changes of the checkpoint that is under way. */
  private frozen = new ExpiryChanges()

  constructor(fingerprint: Fingerprint) {
    this.fingerprint = fingerprint
  }

  get isEmpty(): boolean {
    return this.timedCount + this.leasedCount === 0
  }

  /** No key expires before this time of the store's clock. It may be too early until `due` is asked for that time. */
  get nextEnd(): number {
    return this.mayLackFirst(1) ? this.unreadFrom.until : this.held.timed.first?.until ?? Number.POSITIVE_INFINITY
  }

  /** The memory for changes that are in no checkpoint yet. */
  get dirtyBytes(): number {
    const { active, frozen } = this
    return active.addedBytes + active.removedBytes + frozen.addedBytes + frozen.removedBytes
  }

  /** How much more of that is for keys that went than for keys that came. */
  get netRemovedBytes(): number {
    const { active, frozen } = this
    return active.removedBytes - active.addedBytes + frozen.removedBytes - frozen.addedBytes
  }

  /** The memory for keys that the store has too. */
  get cachedBytes(): number {
    return this.held.bytes - this.active.addedWeight - this.frozen.addedWeight
  }

  /** The time to live of a present key, if it has one and was last changed at this revision. */
  timeOf(key: Key, modRevision: Revision): KeyTime | undefined {
    const expiring = this.held.find(key) ?? this.findUnread(key, modRevision, null)
    return expiring === undefined || expiring.leaseId !== null || expiring.revision !== modRevision
      ? undefined
      : expiring
  }

  countOf(lease: LeaseId): number {
    return this.counts.get(lease) ?? 0
  }

  /** The keys of a lease, in order. */
  keysOf(lease: LeaseId): ReadonlyArray<Key> {
    if (this.hasUnread(lease)) Array.from(this.readLease(lease))
    return Array.from(this.held.findLeased(lease), ({ key }) => key).sort(compareKeys)
  }

  /**
   * Reads the keys of a lease into the cache, a page in each step. If the cache is emptied meanwhile, it begins again,
   * but only once: other leases may be read all the time.
   */
  *readLease(lease: LeaseId): Generator<void, void> {
    for (let attempt = 0; attempt < 2 && this.hasUnread(lease); attempt++) {
      this.trim()
      const { held } = this
      for (let from = firstPlace; held === this.held && this.hasUnread(lease); yield) from = this.readPage(lease, from)
    }
  }

  /** The first `most` keys whose time is over at `now`, in order. They stay until their deletion is noted. */
  due(now: number, most: number): ReadonlyArray<Key> {
    Array.from(this.readDue(now, most))
    const { timed } = this.held
    const found: Array<HeldKey> = []
    while (found.length < most && timed.first !== undefined && timed.first.until <= now) {
      found.push(timed.first)
      timed.remove(timed.first)
    }
    for (const held of found) timed.add(held)
    return found.map(({ key }) => key).sort(compareKeys)
  }

  /** Reads these keys into the cache, in the same way as `readLease`. */
  *readDue(now: number, most: number): Generator<void, void> {
    for (let attempt = 0; attempt < 2; attempt++) {
      const { held } = this
      while (held === this.held && this.unreadFrom.until <= now && this.mayLackFirst(most)) {
        this.unreadFrom = this.readPage(null, this.unreadFrom)
        yield
      }
    }
  }

  /** Reads the expiry of a present key into the cache, because a command is about to change that key. */
  prefetch(present: EntryMetadata | null | undefined): void {
    if (present == null || this.isEmpty || this.held.find(present.key) !== undefined) return
    const expiring = this.findUnread(present.key, present.modRevision, present.leaseId)
    if (expiring !== undefined) this.held.add(toHeld(expiring))
  }

  /** Notes the change of a key. */
  note({ entry, key, position, previous, revision, time }: Change): void {
    const before = this.held.find(key)
    if (before !== undefined) this.removeHeld(before)
    else if (previous !== null) this.removeUnread(key, previous.modRevision, previous.leaseId)
    const leaseId = entry?.leaseId ?? null
    if (leaseId === null && time === undefined) return
    const held = toHeld({ key, revision, position, leaseId, ttl: time?.ttl ?? 0, until: time?.until ?? 0 })
    this.fingerprint.add(revision, position, leaseId ?? 0, held.until)
    this.active.add(held)
    this.held.add(held)
    this.changeCount(leaseId, 1)
  }

  takeRows(): ReadonlyArray<SessionRow> {
    this.frozen = this.active
    this.active = new ExpiryChanges()
    return [...this.frozen.removed.values(), ...this.frozen.added.values()]
  }

  /** The store has the rows that were taken last. */
  saved(): void {
    this.frozen = new ExpiryChanges()
    this.trim()
  }

  /** Begins with the keys of an index instead of their rows, with one lease in each step. */
  *open(index: ExpiryIndex): Generator<void, void> {
    this.index = index
    for (const [lease, count] of index.countsUnsafe()) yield this.changeCount(lease, count)
  }

  load(row: Uint8Array): string | null {
    const expiring = decodeExpiryRow(row)
    if (typeof expiring === "string") return expiring
    this.held.add(toHeld(expiring))
    this.changeCount(expiring.leaseId, 1)
    return null
  }

  loaded(): void {}

  /** True if only the store has some keys of this lease, or for null, some timed keys. */
  private hasUnread(lease: LeaseId | null): boolean {
    const { held } = this
    return lease === null ? held.timed.size < this.timedCount : held.findLeased(lease).size < this.countOf(lease)
  }

  /** False if the first `count` keys to end are known to be in memory. */
  private mayLackFirst(count: number): boolean {
    return this.hasUnread(null) && !this.held.timed.hasBefore(this.unreadFrom, count)
  }

  private isRemoved(key: Key): boolean {
    return this.active.removed.has(key) || this.frozen.removed.has(key)
  }

  private findUnread(key: Key, revision: Revision, lease: LeaseId | null): ExpiringKey | undefined {
    if (!this.hasUnread(lease) || this.isRemoved(key)) return undefined
    this.work += expiryWork
    return this.index!.findUnsafe(key, revision)
  }

  /** Returns the place after the page. Some key from `from` on must be unread. */
  private readPage(lease: LeaseId | null, from: ExpiryPlace): ExpiryPlace {
    const page = this.index!.pageUnsafe(lease, from)
    if (page.length === 0) throw untrustedData("the index of expiring keys is damaged: it has fewer than it counts")
    this.work += expiryWork * page.length
    for (const expiring of page) {
      if (this.held.find(expiring.key) === undefined && !this.isRemoved(expiring.key)) this.held.add(toHeld(expiring))
    }
    return stepPast(page.at(-1)!)
  }

  private removeHeld(held: HeldKey): void {
    this.held.remove(held)
    this.countRemoval(held)
    if (!this.active.takeBack(held)) this.active.remove(held)
  }

  private removeUnread(key: Key, revision: Revision, lease: LeaseId | null): void {
    const expiring = this.findUnread(key, revision, lease)
    if (expiring === undefined) return
    this.countRemoval(expiring)
    this.active.remove(expiring)
  }

  private countRemoval({ leaseId, position, revision }: ExpiringKey): void {
    this.fingerprint.add(revision, position)
    this.changeCount(leaseId, -1)
  }

  private changeCount(lease: LeaseId | null, change: number): void {
    if (lease === null) return void (this.timedCount += change)
    this.leasedCount += change
    const count = this.countOf(lease) + change
    if (count === 0) this.counts.delete(lease)
    else this.counts.set(lease, count)
  }

  /** Empties the cache if it is full. */
  private trim(): void {
    if (this.index === null || this.cachedBytes <= this.index.cacheBytes) return
    const { active, frozen, held: old } = this
    const { first } = old.timed
    if (first !== undefined && comparePlaces(first, this.unreadFrom) < 0) this.unreadFrom = first
    this.held = new HeldKeys()
    for (const held of frozen.added.keys()) if (old.find(held.key) === held) this.held.add(held)
    for (const held of active.added.keys()) this.held.add(held)
  }
}
