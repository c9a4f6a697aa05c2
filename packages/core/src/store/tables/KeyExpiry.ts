/**
 * The keys that expire, with a lease or after a time: table 2. It is also the index from a lease to its keys.
 *
 * Each such key has a row under the revision and position of the event that set it. After the key of
 * `domain/SessionRow.ts`, integers little-endian: version u8, lease u64 (0: none), ttl u64, until u64, and the key.
 *
 * Invariant: a present key is in this table exactly if it has a lease or a time to live, and a store in which no key
 * does pays for one comparison per change.
 */
import { allocate, getU64, putText, putU64, utf8Length } from "../../domain/Bytes.ts"
import { compareKeys, isKey, type Key } from "../../domain/Entry.ts"
import type { LeaseId } from "../../domain/Lease.ts"
import type { Revision, SessionId } from "../../domain/Position.ts"
import { putSessionKey, sessionKeyBytes, type SessionRow } from "../../domain/SessionRow.ts"
import { ByteReader } from "../../formats/ByteReader.ts"
import type { Change } from "../commands/KeyValue.ts"
import type { Fingerprint } from "./Fingerprint.ts"
import { numberIn, type RowTable, tableSpan } from "./TableRow.ts"
import { type Timed, TimeQueue } from "./TimeQueue.ts"

const rowVersion = 1
const firstBlock = 2 * tableSpan

/** A time to live as it was set, and when it ends by the store's clock; both in milliseconds. */
export interface KeyTime {
  readonly ttl: number
  readonly until: number
}

/** One key. */
class ExpiringKey implements Timed {
  readonly key: Key
  readonly revision: Revision
  readonly position: number
  readonly leaseId: LeaseId | null
  readonly ttl: number
  readonly until: number
  place = -1

  constructor(key: Key, revision: Revision, position: number, leaseId: LeaseId | null, time: KeyTime | undefined) {
    this.key = key
    this.revision = revision
    this.position = position
    this.leaseId = leaseId
    this.ttl = time?.ttl ?? 0
    this.until = time?.until ?? 0
  }
}

const sessionOf = ({ revision }: ExpiringKey): SessionId => revision as number as SessionId
const blockOf = ({ position }: ExpiringKey): number => firstBlock + position

const encode = (expiring: ExpiringKey): Uint8Array => {
  const length = utf8Length(expiring.key)
  const bytes = allocate(sessionKeyBytes + 25 + length)
  let at = putSessionKey(bytes, sessionOf(expiring), blockOf(expiring))
  bytes[at++] = rowVersion
  at = putU64(bytes, at, expiring.leaseId ?? 0)
  at = putU64(bytes, at, expiring.ttl)
  at = putU64(bytes, at, expiring.until)
  putText(bytes, at, expiring.key, length)
  return bytes
}

/** True for the row of a key with a time to live. */
export const isOfTimedKey = (row: Uint8Array): boolean =>
  Math.floor(numberIn(row, 8) / tableSpan) === 2 && getU64(row, sessionKeyBytes + 1) === 0

const none: ReadonlySet<ExpiringKey> = new Set()

export class KeyExpiry implements RowTable {
  private readonly all = new Map<Key, ExpiringKey>()
  private readonly leased = new Map<LeaseId, Set<ExpiringKey>>()
  private readonly timed = new TimeQueue<ExpiringKey>()
  private readonly fingerprint: Fingerprint
  /** The rows of keys that are in no checkpoint yet. They are made one by one, so that a checkpoint begins quickly. */
  private readonly fresh = new Map<ExpiringKey, SessionRow>()
  private gone: Array<SessionRow> = []

  constructor(fingerprint: Fingerprint) {
    this.fingerprint = fingerprint
  }

  get isEmpty(): boolean {
    return this.all.size === 0
  }

  /** The number of keys with a time to live. */
  get timedCount(): number {
    return this.timed.size
  }

  /** The number of keys with a lease. */
  get leasedCount(): number {
    return this.all.size - this.timed.size
  }

  /** When the next key expires, by the store's clock; infinite if none does. */
  get nextEnd(): number {
    return this.timed.first?.until ?? Number.POSITIVE_INFINITY
  }

  /** The time to live of a present key, if it has one and was last changed at this revision. */
  timeOf(key: Key, modRevision: Revision): KeyTime | undefined {
    const expiring = this.all.get(key)
    return expiring === undefined || expiring.leaseId !== null || expiring.revision !== modRevision
      ? undefined
      : expiring
  }

  countOf(lease: LeaseId): number {
    return this.leased.get(lease)?.size ?? 0
  }

  /** The keys of a lease, in order. */
  keysOf(lease: LeaseId): ReadonlyArray<Key> {
    return Array.from(this.leased.get(lease) ?? none, ({ key }) => key).sort(compareKeys)
  }

  /** The first `most` keys whose time is over at `now`, in order. They stay until their deletion is noted. */
  due(now: number, most: number): ReadonlyArray<Key> {
    const found: Array<ExpiringKey> = []
    while (found.length < most && this.nextEnd <= now) {
      const expiring = this.timed.first!
      this.timed.remove(expiring)
      found.push(expiring)
    }
    for (const expiring of found) this.timed.add(expiring)
    return found.map(({ key }) => key).sort(compareKeys)
  }

  /** Notes the change of a key. */
  note({ entry, key, position, revision, time }: Change): void {
    const before = this.all.get(key)
    if (before !== undefined) this.remove(before)
    const leaseId = entry?.leaseId ?? null
    if (leaseId === null && time === undefined) return
    const expiring = new ExpiringKey(key, revision, position, leaseId, time)
    this.fingerprint.add(revision, position, leaseId ?? 0, expiring.until)
    this.fresh.set(expiring, { session: sessionOf(expiring), block: blockOf(expiring), bytes: encode(expiring) })
    this.keep(expiring)
  }

  /** The rows of all keys with a time to live, in order. */
  timedRows(): ReadonlyArray<Uint8Array> {
    return [...this.all.values()].filter(({ leaseId }) => leaseId === null)
      .sort((a, b) => a.revision - b.revision || a.position - b.position).map(encode)
  }

  takeRows(): ReadonlyArray<SessionRow> {
    if (this.fresh.size === 0 && this.gone.length === 0) return []
    const rows = [...this.gone, ...this.fresh.values()]
    this.fresh.clear()
    this.gone = []
    return rows
  }

  load(row: Uint8Array): string | null {
    const reader = new ByteReader(row, sessionKeyBytes)
    if (reader.u8() !== rowVersion) reader.reject("another version")
    const lease = reader.u64()
    const time = { ttl: reader.u64(), until: reader.u64() }
    const key = reader.text(reader.left)
    if (!isKey(key)) reader.reject("not a key")
    if (reader.flaw !== null) return reader.flaw
    const leaseId = lease === 0 ? null : lease as LeaseId
    const expiring = new ExpiringKey(
      key as Key,
      numberIn(row, 0) as Revision,
      numberIn(row, 8) - firstBlock,
      leaseId,
      time
    )
    this.keep(expiring)
    return null
  }

  loaded(): void {}

  private keep(expiring: ExpiringKey): void {
    const { key, leaseId } = expiring
    this.all.set(key, expiring)
    if (leaseId === null) return this.timed.add(expiring)
    const others = this.leased.get(leaseId)
    if (others === undefined) this.leased.set(leaseId, new Set([expiring]))
    else others.add(expiring)
  }

  private remove(expiring: ExpiringKey): void {
    const { key, leaseId, position, revision } = expiring
    this.all.delete(key)
    this.fingerprint.add(revision, position)
    if (!this.fresh.delete(expiring)) {
      this.gone.push({ session: sessionOf(expiring), block: blockOf(expiring), bytes: null })
    }
    if (leaseId === null) return this.timed.remove(expiring)
    const others = this.leased.get(leaseId)
    others?.delete(expiring)
    if (others?.size === 0) this.leased.delete(leaseId)
  }
}
