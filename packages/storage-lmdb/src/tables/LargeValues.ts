/**
 * The sub-database `large`: values of more than 1 KiB. Each is stored once and shared by its entry and by the event
 * that set it. LMDB always reads whole rows, so scans for keys alone would otherwise read all values.
 *
 * A row's key is the revision at which the value was set (u64 big-endian), followed by the entry's key in UTF-8. The
 * row holds the value alone; the rows that refer to it hold its length and CRC-32.
 *
 * Invariant: a row exists as long as its key still has the value, or the history still contains the event that set it.
 * With a readable past, it also exists as long as the history contains the event that replaced it.
 */
import type { Entry, Revision, StorageFailed } from "@distkv/core"
import { crc32 } from "node:zlib"
import type { Batch, Rows } from "../lmdb/Environment.ts"

const longestInline = 1024
const revisionBytes = 8
const twoTo32 = 2 ** 32

/** True if values of this length are stored in `large`. */
export const isLargeLength = (length: number): boolean => length > longestInline

/** True if a value is stored in `large`. */
export const isLarge = (value: Uint8Array): boolean => isLargeLength(value.length)

/** The key of a value's row. Without a key, the lower bound of all rows of the revision. */
export const largeKey = (revision: number, keyBytes: Uint8Array = new Uint8Array(0)): Buffer => {
  const key = Buffer.allocUnsafe(revisionBytes + keyBytes.length)
  key.writeUInt32BE(Math.floor(revision / twoTo32), 0)
  key.writeUInt32BE(revision >>> 0, 4)
  key.set(keyBytes, revisionBytes)
  return key
}

/** Decodes the key of a value's row. */
export const partsOfLargeKey = (key: Buffer): readonly [revision: Revision, keyBytes: Buffer] => [
  key.readUInt32BE(0) * twoTo32 + key.readUInt32BE(4) as Revision,
  key.subarray(revisionBytes)
]

/**
 * Finds the row of a large value. The revision is null for a value in `values`, which is stored under its key alone.
 */
export type FindValue = (keyBytes: Buffer, revision: Revision | null, length: number) => Buffer | undefined

/**
 * Returns a copy of a value after checking its length and checksum. `damaged` turns the reason of a failure into the
 * error to throw.
 */
export const copyValueUnsafe = (
  found: Buffer | undefined,
  length: number,
  checksum: number,
  damaged: (why: string) => StorageFailed
): Uint8Array => {
  if (found === undefined) throw damaged("its value is missing")
  if (found.length !== length) throw damaged(`its value has ${found.length} bytes instead of ${length}`)
  const value = new Uint8Array(found.buffer, found.byteOffset, length)
  if (crc32(value) !== checksum) throw damaged("the checksum of its value is wrong")
  return copyToSlab(value, 0)
}

/** A copy of the bytes from `from` on. Up to 32 KiB share a slab: a buffer of its own costs ten times as much. */
export const copyToSlab = (bytes: Uint8Array, from: number): Uint8Array => {
  const copy = Buffer.allocUnsafe(bytes.length - from)
  copy.set(from === 0 ? bytes : bytes.subarray(from))
  return new Uint8Array(copy.buffer, copy.byteOffset, copy.length)
}

/** From one batch to the next, this many added values are remembered. */
const maxRemembered = 65_536

/** Adds large values to batches that are committed in order. */
export class LargeValues {
  private readonly rows: Rows
  /** The checksums of the added values, by revision and key. */
  private readonly added = new Map<string, number>()

  constructor(rows: Rows) {
    this.rows = rows
  }

  /** Called between batches. A snapshot's entries come first, and its events then repeat their values. */
  trim(): void {
    if (this.added.size > maxRemembered) this.added.clear()
  }

  /**
   * Adds the entry's value if it is large, unless it was added already. Returns its checksum, or null for a small
   * value.
   */
  put(batch: Batch, { key, modRevision, value }: Entry): number | null {
    if (!isLarge(value)) return null
    const name = `${modRevision} ${key}`
    const known = this.added.get(name)
    if (known !== undefined) return known
    const checksum = crc32(value)
    const bytes = Buffer.from(value.buffer, value.byteOffset, value.length)
    batch.put(this.rows, largeKey(modRevision, Buffer.from(key)), bytes)
    this.added.set(name, checksum)
    return checksum
  }
}
