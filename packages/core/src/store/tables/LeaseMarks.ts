/**
 * The leases that no keep-alive has reached since a leader marked them, and the time that leaders have served since:
 * table 6. `raft/leases/LeaseMarking.ts` says how they are used.
 *
 * It has rows from level 5 on. The counter is under 0, and each mark under its lease: version u8, milliseconds u64. A
 * new cluster takes over none of them, because the entry that cleared a mark may be among its lost writes.
 *
 * Invariant: the counter never goes back, and only an existing lease has a mark.
 */
import { allocate, putU64 } from "../../domain/Bytes.ts"
import type { LeaseId } from "../../domain/Lease.ts"
import type { SessionId } from "../../domain/Position.ts"
import { putSessionKey, sessionKeyBytes, type SessionRow } from "../../domain/SessionRow.ts"
import { ByteReader } from "../../formats/ByteReader.ts"
import type { Fingerprint } from "./Fingerprint.ts"
import { numberIn, type RowTable, tableSpan } from "./TableRow.ts"

const rowVersion = 1
const block = 6 * tableSpan
const counterId = 0

export class LeaseMarks implements RowTable {
  /** The counter: how long leaders have served while leases were marked. */
  servedMs = 0
  /** The counter's value when each lease was marked. */
  private readonly all = new Map<LeaseId, number>()
  private readonly changed = new Set<number>()
  private readonly fingerprint: Fingerprint

  constructor(fingerprint: Fingerprint) {
    this.fingerprint = fingerprint
  }

  get count(): number {
    return this.all.size
  }

  /** How long leaders have served since the lease was marked; undefined if it has no mark. */
  findAge(id: LeaseId): number | undefined {
    const markedAt = this.all.get(id)
    return markedAt === undefined ? undefined : this.servedMs - markedAt
  }

  advance(servedMs: number): void {
    this.servedMs = Math.max(this.servedMs, servedMs)
    this.note(counterId, this.servedMs)
  }

  /** An older mark stays. */
  mark(id: LeaseId): void {
    if (this.all.has(id)) return
    this.all.set(id, this.servedMs)
    this.note(id, 1)
  }

  clear(id: LeaseId): void {
    if (this.all.delete(id)) this.note(id, 0)
  }

  takeRows(): ReadonlyArray<SessionRow> {
    const rows = Array.from(this.changed, (id): SessionRow => {
      const ms = id === counterId ? this.servedMs : this.all.get(id as LeaseId)
      const session = id as SessionId
      return { session, block, bytes: ms === undefined ? null : encode(session, ms) }
    })
    this.changed.clear()
    return rows
  }

  load(row: Uint8Array): string | null {
    const id = numberIn(row, 0)
    const reader = new ByteReader(row, sessionKeyBytes)
    if (reader.u8() !== rowVersion) reader.reject("another version")
    const ms = reader.u64()
    if (id === counterId) this.servedMs = ms
    else if (ms > this.servedMs) reader.reject("a mark that is ahead of its counter")
    else this.all.set(id as LeaseId, ms)
    reader.end()
    return reader.flaw
  }

  loaded(): void {}

  private note(id: number, change: number): void {
    this.changed.add(id)
    this.fingerprint.add(id, change)
  }
}

const encode = (id: SessionId, ms: number): Uint8Array => {
  const bytes = allocate(sessionKeyBytes + 9)
  bytes[putSessionKey(bytes, id, block)] = rowVersion
  putU64(bytes, sessionKeyBytes + 1, ms)
  return bytes
}
