/**
 * The leases of the replicated state, and the store's clock: table 1.
 *
 * A lease itself does not say when it ends. That is the business of the leader, which knows of the keep-alives
 * (`raft/leases/LeaseKeeper.ts`). The keys of a lease are in `KeyExpiry.ts`.
 *
 * Each lease has a row under its id, and the clock has one under 0. After the key of `domain/SessionRow.ts`, integers
 * little-endian:
 *
 * | row | content |
 * |---|---|
 * | clock | version u8, term u64, milliseconds u64 |
 * | lease | version u8, ttl u64, length of the owner u8 (0: none), owner |
 *
 * Invariant: the clock never goes back.
 */
import { allocate, putText, putU64, utf8Length } from "../../domain/Bytes.ts"
import type { LeaseId } from "../../domain/Lease.ts"
import type { SessionId, Term } from "../../domain/Position.ts"
import { putSessionKey, sessionKeyBytes, type SessionRow } from "../../domain/SessionRow.ts"
import { ByteReader } from "../../formats/ByteReader.ts"
import type { Fingerprint } from "./Fingerprint.ts"
import { numberIn, type RowTable, tableSpan } from "./TableRow.ts"

const rowVersion = 1
const block = tableSpan

export interface Lease {
  readonly id: LeaseId
  /** In milliseconds. */
  readonly ttl: number
  /** The id of the credential that granted it, if any. */
  readonly owner: string | null
}

/** A reading of the store's clock, and the term of the leader whose clock that was. */
export interface ClockTime {
  readonly term: Term
  readonly ms: number
}

/** Learns of new and ended leases. */
export interface LeaseObserver {
  readonly granted: (lease: Lease) => void
  readonly ended: (id: LeaseId) => void
}

export class Leases implements RowTable {
  clock: ClockTime = { term: 0 as Term, ms: 0 }
  /** True in a sole node that follows a `TestClock`. It logs the exact time, so a time to live needs no margin. */
  isClockExact = false
  observer: LeaseObserver | null = null
  private readonly all = new Map<LeaseId, Lease>()
  private readonly owned = new Map<string, number>()
  private readonly fingerprint: Fingerprint
  private readonly changed = new Set<LeaseId>()
  private clockHasChanged = false

  constructor(fingerprint: Fingerprint) {
    this.fingerprint = fingerprint
  }

  get count(): number {
    return this.all.size
  }

  countOwnedBy(owner: string): number {
    return this.owned.get(owner) ?? 0
  }

  find(id: LeaseId): Lease | undefined {
    return this.all.get(id)
  }

  /** In the order in which they were granted or loaded. Leases may come and go meanwhile. */
  values(): IterableIterator<Lease> {
    return this.all.values()
  }

  grant(lease: Lease): void {
    this.all.set(lease.id, lease)
    this.changeCount(lease.owner, 1)
    this.changed.add(lease.id)
    this.fingerprint.add(lease.id, lease.ttl)
    this.observer?.granted(lease)
  }

  end(id: LeaseId): void {
    this.changeCount(this.all.get(id)?.owner ?? null, -1)
    this.all.delete(id)
    this.changed.add(id)
    this.fingerprint.add(id, 0)
    this.observer?.ended(id)
  }

  advance({ ms, term }: ClockTime): void {
    this.clock = { term, ms: Math.max(ms, this.clock.ms) }
    this.clockHasChanged = true
    this.fingerprint.add(term, this.clock.ms)
  }

  takeRows(): ReadonlyArray<SessionRow> {
    if (this.changed.size === 0 && !this.clockHasChanged) return []
    const rows = [...this.changed].map((id): SessionRow => {
      const lease = this.all.get(id)
      return { session: asSession(id), block, bytes: lease === undefined ? null : encodeLease(lease) }
    })
    if (this.clockHasChanged) rows.push({ session: asSession(0), block, bytes: encodeClock(this.clock) })
    this.changed.clear()
    this.clockHasChanged = false
    return rows
  }

  load(row: Uint8Array): string | null {
    const id = numberIn(row, 0) as LeaseId
    const reader = new ByteReader(row, sessionKeyBytes)
    if (reader.u8() !== rowVersion) reader.reject("another version")
    if (id === 0) this.clock = { term: reader.u64() as Term, ms: reader.u64() }
    else {
      const ttl = reader.u64()
      const owner = reader.text(reader.u8()) || null
      this.all.set(id, { id, ttl, owner })
      this.changeCount(owner, 1)
    }
    reader.end()
    return reader.flaw
  }

  loaded(): void {}

  private changeCount(owner: string | null, change: number): void {
    if (owner === null) return
    const count = this.countOwnedBy(owner) + change
    if (count === 0) this.owned.delete(owner)
    else this.owned.set(owner, count)
  }
}

/** True for the rows of this table. */
export const isOfLeaseTable = (row: Uint8Array): boolean => numberIn(row, 8) === block

/** True for the row of the store's clock. */
export const isOfClock = (row: Uint8Array): boolean => numberIn(row, 0) === 0 && numberIn(row, 8) === block

/** Rows of all tables have keys of the same type. */
const asSession = (id: number): SessionId => id as SessionId

const encodeClock = ({ ms, term }: ClockTime): Uint8Array => {
  const bytes = allocate(sessionKeyBytes + 17)
  const at = putSessionKey(bytes, asSession(0), block)
  bytes[at] = rowVersion
  putU64(bytes, putU64(bytes, at + 1, term), ms)
  return bytes
}

const encodeLease = ({ id, owner, ttl }: Lease): Uint8Array => {
  const length = owner === null ? 0 : utf8Length(owner)
  const bytes = allocate(sessionKeyBytes + 10 + length)
  let at = putSessionKey(bytes, asSession(id), block)
  bytes[at] = rowVersion
  at = putU64(bytes, at + 1, ttl)
  bytes[at] = length
  if (owner !== null) putText(bytes, at + 1, owner, length)
  return bytes
}
