/**
 * An entry has a lease, a time to live, or neither. So all formats keep both in one u64, the entry's end: the lease id,
 * or the time to live in milliseconds with the top bit set.
 */
import { getU16, getU32, getU64, putU64 } from "../domain/Bytes.ts"
import { type LeaseId, maxTtlMs } from "../domain/Lease.ts"
import type { ByteReader } from "./ByteReader.ts"

export interface End {
  readonly leaseId: LeaseId | null
  readonly ttl?: number
}

/** The upper two bytes of a time to live. */
const timed = 0x8000

export const noEnd: End = { leaseId: null }

export const hasEnd = ({ leaseId, ttl }: End): boolean => leaseId !== null || ttl !== undefined

/** Writes the end, or 0 if there is none. Returns the offset after it. */
export const putEnd = (bytes: Uint8Array, at: number, { leaseId, ttl }: End): number => {
  const next = putU64(bytes, at, ttl ?? leaseId ?? 0)
  if (ttl !== undefined) bytes[at + 7] = timed >> 8
  return next
}

/** The end that `putEnd` has written. */
export const getEnd = (bytes: Uint8Array, at: number): End =>
  getU16(bytes, at + 6) === timed
    ? { leaseId: null, ttl: getU32(bytes, at) + getU16(bytes, at + 4) * 2 ** 32 }
    : { leaseId: getU64(bytes, at) as LeaseId }

/** The same for bytes that may be anything. */
export const readEnd = (reader: ByteReader): End => {
  const bytes = reader.view(8)
  if (reader.flaw !== null) return noEnd
  const end = getEnd(bytes, 0)
  const isValid = end.ttl === undefined ? Number.isSafeInteger(end.leaseId) : end.ttl >= 1 && end.ttl <= maxTtlMs
  if (!isValid) reader.reject("neither a lease nor a time to live")
  return end
}
