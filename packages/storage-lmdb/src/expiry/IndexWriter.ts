/** Adds to batches what changes of `sessions` mean for the index. All methods throw `StorageFailed`. */
import type { LeaseId, LogIndex, SessionRow } from "@distkv/core"
import { decodeExpiryRow, type ExpiringKey, isExpiryBlock } from "@distkv/core/internal"
import { reading } from "../io/Failure.ts"
import type { Batch } from "../lmdb/Environment.ts"
import type { StateTables } from "../tables/StateTables.ts"
import { readExpiringUnsafe } from "./IndexReader.ts"
import {
  decodeNumberUnsafe,
  encodeNumber,
  noValue,
  stampKey,
  toCountKey,
  toOrderKey,
  toOtherKey,
  toPositionKey,
  toRowKey
} from "./IndexRows.ts"

const doing = "the state cannot be read"

export class IndexWriter {
  private readonly tables: StateTables
  /** The change of each lease's number of keys. */
  private readonly counts = new Map<LeaseId | null, number>()

  constructor(tables: StateTables) {
    this.tables = tables
  }

  /** A change of a checkpoint. The tables must show the state before it. */
  change(batch: Batch, { block, bytes, session }: SessionRow): void {
    if (bytes !== null) return this.add(batch, bytes)
    const { tables } = this
    const rowKey = toRowKey(session, block)
    const expiring = isExpiryBlock(block)
      ? reading(doing, () => readExpiringUnsafe(tables, rowKey, undefined))
      : undefined
    if (expiring === undefined) return batch.remove(tables.expiry, toOtherKey(rowKey))
    batch.remove(tables.expiry, toOrderKey(expiring.leaseId, expiring))
    if (expiring.position > 0) batch.remove(tables.expiry, toPositionKey(expiring.key, expiring.revision))
    this.count(expiring, -1)
  }

  add(batch: Batch, row: Uint8Array): void {
    const { expiry } = this.tables
    const expiring = decodeExpiryRow(row)
    if (typeof expiring === "string") return batch.put(expiry, toOtherKey(row), noValue)
    batch.put(expiry, toOrderKey(expiring.leaseId, expiring), noValue)
    this.count(expiring, 1)
    if (expiring.position === 0) return
    const key = toPositionKey(expiring.key, expiring.revision)
    batch.put(expiry, key, encodeNumber(key, expiring.position))
  }

  /** Completes a batch, which must be committed before the next one is completed. */
  flush(batch: Batch): void {
    const { expiry } = this.tables
    for (const [lease, change] of this.counts) {
      const key = toCountKey(lease)
      const count = change + reading(doing, () => decodeNumberUnsafe(key, expiry.getBinaryFast(key)))
      if (count === 0) batch.remove(expiry, key)
      else batch.put(expiry, key, encodeNumber(key, count))
    }
    this.counts.clear()
  }

  /** Completes the last batch: with it, the index is that of the state at `applied`. */
  end(batch: Batch, applied: LogIndex): void {
    this.flush(batch)
    batch.put(this.tables.expiry, stampKey, encodeNumber(stampKey, applied))
  }

  private count({ leaseId }: ExpiringKey, change: number): void {
    this.counts.set(leaseId, (this.counts.get(leaseId) ?? 0) + change)
  }
}
