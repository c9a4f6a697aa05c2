/**
 * Integers from 0 to 2^53 - 1 as u64 little-endian. Writing two halves is several times faster than using a `bigint`.
 */

const twoTo32 = 2 ** 32

/** Writes `value` at `at` and returns the offset after it. Throws `RangeError` for any other number. */
export const putU64 = (bytes: Buffer, at: number, value: number): number => {
  if (!Number.isSafeInteger(value) || value < 0) throw new RangeError(`not an integer from 0 to 2^53 - 1: ${value}`)
  bytes.writeUInt32LE(value >>> 0, at)
  return bytes.writeUInt32LE(Math.floor(value / twoTo32), at + 4)
}

export const getU64 = (bytes: Buffer, at: number): number =>
  bytes.readUInt32LE(at) + bytes.readUInt32LE(at + 4) * twoTo32
