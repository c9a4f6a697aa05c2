/**
 * The sub-database `deleted`: the keys that are absent while their deletion is in the history. A key is that of the
 * entry; a row is the revision of the deletion (u64) and the CRC-32 of the key and that, both little-endian.
 */
import type { Key, Revision } from "@distkv/core"
import { untrustedData } from "@distkv/core/internal"
import { crc32 } from "node:zlib"
import { getU64, putU64 } from "../io/U64.ts"
import type { Batch, Rows } from "../lmdb/Environment.ts"
import type { ViewOptions } from "./HistoryReader.ts"

const revisionBytes = 8
const rowBytes = revisionBytes + 4

/** The revision of a key's deletion; undefined if none is kept. Throws `StorageFailed` if the row is damaged. */
export const deletedRevisionUnsafe = (
  rows: Rows,
  keyBytes: Buffer,
  view: ViewOptions,
  row: Buffer | undefined = rows.getBinaryFast(keyBytes, view)
): Revision | undefined => {
  if (row === undefined) return undefined
  // LMDB's buffer is longer than the row, so only a view with the right length may be passed on.
  const revision = new Uint8Array(row.buffer, row.byteOffset, revisionBytes)
  if (row.length !== rowBytes || row.readUInt32LE(revisionBytes) !== crc32(revision, crc32(keyBytes))) {
    throw untrustedData(`the row of the deleted key ${JSON.stringify(keyBytes.toString())} is damaged`)
  }
  return getU64(row, 0) as Revision
}

/** Collects the changes of the table, so that each key is written once. */
export class DeletedRows {
  private readonly rows: Rows
  /** False if the table had no rows, so that most checkpoints can skip the lookup. */
  private hadRows: boolean
  private changes = new Map<Key, Revision | null>()

  constructor(rows: Rows, hadRows: boolean) {
    this.rows = rows
    this.hadRows = hadRows
  }

  /** True if a key may have a row. */
  get mayHave(): boolean {
    return this.hadRows || this.changes.size > 0
  }

  /** The number of changes not yet added to a batch. */
  get size(): number {
    return this.changes.size
  }

  /** The revision of a key's deletion. */
  getUnsafe(key: Key): Revision | undefined {
    const change = this.changes.get(key)
    if (change !== undefined) return change ?? undefined
    return this.hadRows ? deletedRevisionUnsafe(this.rows, Buffer.from(key), undefined) : undefined
  }

  put(key: Key, revision: Revision): void {
    this.changes.set(key, revision)
  }

  remove(key: Key): void {
    if (this.hadRows) this.changes.set(key, null)
    else this.changes.delete(key)
  }

  /** Adds the changes to a batch. Commit it before the next use. */
  flush(batch: Batch): void {
    for (const [key, revision] of this.changes) {
      const keyBytes = Buffer.from(key)
      if (revision === null) batch.remove(this.rows, keyBytes)
      else batch.put(this.rows, keyBytes, encode(keyBytes, revision))
    }
    this.hadRows ||= this.changes.size > 0
    this.changes = new Map()
  }
}

const encode = (keyBytes: Buffer, revision: Revision): Buffer => {
  const row = Buffer.allocUnsafe(rowBytes)
  putU64(row, 0, revision)
  row.writeUInt32LE(crc32(row.subarray(0, revisionBytes), crc32(keyBytes)), revisionBytes)
  return row
}
