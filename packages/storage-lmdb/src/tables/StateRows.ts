/**
 * The sub-database `kv`: the entries. A row's key is the entry's key in UTF-8, so LMDB's order is the store's order.
 * Values of more than 1 KiB are stored in `large`.
 *
 * A row, integers little-endian:
 *
 * | offset | size | what |
 * |---|---|---|
 * | 0 | 1 | row version, 1 |
 * | 1 | 1 | flags: 1 a lease or time to live, 4 a large value, 2 a large value stored by an earlier version |
 * | 2 | 2 | zero |
 * | 4 | 8 | create revision |
 * | 12 | 8 | mod revision |
 * | 20 | 8 | version of the entry |
 * | 28 | 8 | lease id, or time to live with the top bit set; 0 for neither |
 * | 36 | … | the value; for a large value its length u32 and CRC-32 u32 |
 * | end - 4 | 4 | CRC-32 of the key and everything before |
 */
import type { Entry, Key, Revision } from "@distkv/core"
import { getEnd, hasEnd, putEnd, putText, untrustedData } from "@distkv/core/internal"
import { crc32 } from "node:zlib"
import { getU64, putU64 } from "../io/U64.ts"
import { kept, type Replaced } from "./HistoryBlocks.ts"
import { copyToSlab, copyValueUnsafe, type FindValue, isLarge } from "./LargeValues.ts"

const rowVersion = 1
const leased = 1
const largeByKey = 2
const large = 4
const valueAt = 36
const checksumBytes = 4
const referenceBytes = 8

/** The size of an encoded entry, key included, in bytes. */
export const sizeOfRow = (keyLength: number, { value }: Entry): number =>
  keyLength + valueAt + (isLarge(value) ? referenceBytes : value.length) + checksumBytes

/** The same with the value in the row, whatever its length. */
export const sizeOfRowInline = (keyLength: number, { value }: Entry): number =>
  keyLength + valueAt + value.length + checksumBytes

/**
 * Writes the key and then the row at `start`, and returns the end of the row. `checksum` is that of a value stored in
 * `large`, or null.
 */
export const encodeRow = (
  arena: Buffer,
  start: number,
  keyLength: number,
  entry: Entry,
  checksum: number | null
): number => {
  const row = putText(arena, start, entry.key, keyLength)
  const { value } = entry
  arena[row] = rowVersion
  arena[row + 1] = (hasEnd(entry) ? leased : 0) | (checksum === null ? 0 : large)
  arena[row + 2] = 0
  arena[row + 3] = 0
  putU64(arena, row + 4, entry.createRevision)
  putU64(arena, row + 12, entry.modRevision)
  putU64(arena, row + 20, entry.version)
  putEnd(arena, row + 28, entry)
  let end = row + valueAt
  if (checksum !== null) {
    arena.writeUInt32LE(value.length, end)
    arena.writeUInt32LE(checksum, end + 4)
    end += referenceBytes
  } else {
    arena.set(value, end)
    end += value.length
  }
  arena.writeUInt32LE(crc32(arena.subarray(start, end)), end)
  return end + checksumBytes
}

/**
 * Decodes an entry. `bytes` and the result of `findValue` may be LMDB's buffers, because everything is copied. The
 * value becomes a plain array, which may share its buffer with others. Without `findValue`, the entry has an empty
 * value. Throws `StorageFailed` if the row or its value is damaged or belongs to another key.
 */
export const decodeRowUnsafe = (
  key: Key,
  keyBytes: Buffer,
  bytes: Buffer,
  length: number,
  findValue: FindValue | null
): Entry => {
  const row = checkRowUnsafe(keyBytes, bytes, length)
  const flags = row[1]!
  const createRevision = getU64(bytes, 4) as Revision
  const modRevision = getU64(bytes, 12) as Revision
  const version = getU64(bytes, 20)
  const attached = (flags & leased) !== 0 ? getEnd(row, 28) : null
  const value = findValue === null
    ? noValue
    : (flags & (large | largeByKey)) === 0
    ? copyToSlab(row, valueAt)
    : largeValueUnsafe(key, bytes, findValue, keyBytes, (flags & large) === 0 ? null : modRevision)
  const entry: Entry = { key, value, createRevision, modRevision, version, leaseId: null }
  return attached === null ? entry : { ...entry, ...attached }
}

const noValue = new Uint8Array(0)

/** The row without its checksum. Throws `StorageFailed` if it is damaged. */
const checkRowUnsafe = (keyBytes: Buffer, bytes: Buffer, length: number): Uint8Array => {
  const end = length - checksumBytes
  if (end < valueAt) throw damaged(keyBytes, "it is too short")
  // LMDB's buffer reports a wrong length, so only a view with the right length may be passed on.
  const row = new Uint8Array(bytes.buffer, bytes.byteOffset, end)
  if (bytes.readUInt32LE(end) !== crc32(row, crc32(keyBytes))) throw damaged(keyBytes, "its checksum is wrong")
  if (row[0] !== rowVersion) throw damaged(keyBytes, `its version ${row[0]} is not known`)
  return row
}

/** The create revision in a row that has its true length. Throws `StorageFailed` if the row is damaged. */
export const readCreateRevisionUnsafe = (keyBytes: Buffer, row: Buffer): Revision => {
  checkRowUnsafe(keyBytes, row, row.length)
  return getU64(row, 4) as Revision
}

/** The length of the value in a row that `decodeRowUnsafe` has accepted. */
export const valueLengthOfRow = (row: Buffer, length: number): number =>
  (row[1]! & (large | largeByKey)) === 0 ? length - checksumBytes - valueAt : row.readUInt32LE(valueAt)

/**
 * The value in a row that `decodeRowUnsafe` has accepted, as an event that replaces it keeps it; null if an earlier
 * version stored the value.
 */
export const replacedInRow = (row: Buffer, length: number): Replaced | null => {
  const valueLength = valueLengthOfRow(row, length)
  if ((row[1]! & largeByKey) !== 0) return null
  return (row[1]! & large) === 0
    ? {
      kept: kept.inline,
      value: copyToSlab(new Uint8Array(row.buffer, row.byteOffset, length - checksumBytes), valueAt),
      length: valueLength,
      checksum: 0
    }
    : { kept: kept.large, value: noValue, length: valueLength, checksum: row.readUInt32LE(valueAt + 4) }
}

/**
 * The large value that a row refers to. Reads the row's fields first, because LMDB reuses the row's buffer for the
 * value.
 */
const largeValueUnsafe = (
  key: Key,
  row: Buffer,
  findValue: FindValue,
  keyBytes: Buffer,
  revision: Revision | null
): Uint8Array => {
  const [length, checksum] = [row.readUInt32LE(valueAt), row.readUInt32LE(valueAt + 4)]
  return copyValueUnsafe(findValue(keyBytes, revision, length), length, checksum, (why) => damaged(key, why))
}

const damaged = (key: Key | Buffer, why: string) =>
  untrustedData(`the row of key ${JSON.stringify(key.toString())} is damaged: ${why}`)
