/**
 * Integers little-endian: as u64 from 0 to 2^53 - 1, and as u32. Writing two halves is several times faster than using
 * a `bigint`, and `Buffer`'s own methods spend most of their time on checking their arguments.
 */

const twoTo32 = 2 ** 32

/** Writes the lowest 32 bits of `value` at `at` and returns the offset after them. */
export const putU32 = (bytes: Uint8Array, at: number, value: number): number => {
  if (at + 4 > bytes.length) throw new RangeError(`no room for an integer at ${at} of ${bytes.length} bytes`)
  bytes[at] = value
  bytes[at + 1] = value >>> 8
  bytes[at + 2] = value >>> 16
  bytes[at + 3] = value >>> 24
  return at + 4
}

/** Writes `value` at `at` and returns the offset after it. Throws `RangeError` for any other number. */
export const putU64 = (bytes: Uint8Array, at: number, value: number): number => {
  if (!Number.isSafeInteger(value) || value < 0) throw new RangeError(`not an integer from 0 to 2^53 - 1: ${value}`)
  return putU32(bytes, putU32(bytes, at, value), value < twoTo32 ? 0 : value / twoTo32)
}

/** Reads a u64, as a small integer if it fits. A double would give the objects that hold it another layout in V8. */
export const getU64 = (bytes: Buffer, at: number): number => {
  const low = bytes.readInt32LE(at)
  const high = bytes.readUInt32LE(at + 4)
  return high === 0 && low >= 0 ? low : (low >>> 0) + high * twoTo32
}
