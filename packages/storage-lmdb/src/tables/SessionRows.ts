/**
 * The sub-database `sessions`: rows encoded by the core, stored unchanged with a checksum appended. A row's first 16
 * bytes are its key, so LMDB's order is the order of the rows.
 *
 * | offset | size | what |
 * |---|---|---|
 * | 0 | … | the row |
 * | end - 4 | 4 | CRC-32 of everything before, little-endian |
 */
import type { SessionRow } from "@distkv/core"
import { sessionKey, sessionKeyBytes, untrustedData } from "@distkv/core/internal"
import { crc32 } from "node:zlib"
import type { Batch, Rows } from "../lmdb/Environment.ts"

const checksumBytes = 4

/** Adds the change of a row to a batch. */
export const changeSessionRow = (batch: Batch, rows: Rows, { block, bytes, session }: SessionRow): void => {
  if (bytes === null) batch.remove(rows, Buffer.from(sessionKey(session, block)))
  else putSessionRow(batch, rows, bytes)
}

/** Adds a row to a batch. */
export const putSessionRow = (batch: Batch, rows: Rows, bytes: Uint8Array): void => {
  const row = Buffer.allocUnsafe(bytes.length + checksumBytes)
  row.set(bytes)
  row.writeUInt32LE(crc32(bytes), bytes.length)
  batch.put(rows, Buffer.from(bytes.subarray(0, sessionKeyBytes)), row)
}

/** A copy of the row as the core encoded it. Throws `StorageFailed` if the row is damaged. */
export const sessionRowUnsafe = (key: Buffer, stored: Buffer): Uint8Array => viewSessionRowUnsafe(key, stored).slice()

/** The same without a copy. */
export const viewSessionRowUnsafe = (key: Buffer, stored: Buffer): Uint8Array => {
  const end = stored.length - checksumBytes
  const row = end < 0 ? new Uint8Array(0) : new Uint8Array(stored.buffer, stored.byteOffset, end)
  if (end < key.length || stored.readUInt32LE(end) !== crc32(row) || !key.equals(row.subarray(0, key.length))) {
    throw untrustedData(`the session row ${key.toString("hex")} is damaged: it differs from what was written`)
  }
  return row
}
