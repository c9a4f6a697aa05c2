/**
 * etcd's keys are any bytes. Ours are UTF-8 of at most 1,024 bytes, in the same order. So other bytes name a key that
 * is always absent, and as the bound of a range they are rounded up to the next text that can be a key.
 */
import { maxKeyBytes } from "@distkv/core"
import type { KeyInterval } from "@distkv/core/internal"
import { isUtf8 } from "node:buffer"

const asBuffer = (bytes: Uint8Array): Buffer =>
  Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)

/** Null if no key has these bytes. */
export const decodeKey = (bytes: Uint8Array): string | null => {
  if (bytes.length === 0 || bytes.length > maxKeyBytes) return null
  const text = asBuffer(bytes).toString()
  // Bytes that are not UTF-8 are decoded as U+FFFD.
  return !text.includes("\ufffd") || isUtf8(bytes) ? text : null
}

/** One key, or a range that is not empty. It is a valid `WatchRange`, and a range fits the options of a list. */
export type Selection =
  | { readonly key: string; readonly from?: undefined; readonly to?: undefined }
  | { readonly key?: undefined; readonly from: string; readonly to?: string }

/** True for the `range_end` that means "from the key on". */
export const isOpenEnd = (end: Uint8Array): boolean => end.length === 1 && end[0] === 0

/** The keys that `key` and `range_end` select. Null if no key can be among them. */
export const selectKeys = (key: Uint8Array, end: Uint8Array): Selection | null => {
  if (end.length === 0) {
    const only = decodeKey(key)
    return only === null ? null : { key: only }
  }
  const from = roundUp(key)
  if (from === null) return null
  const to = isOpenEnd(end) ? null : roundUp(end)
  if (to === null) return { from }
  return from !== to && Buffer.compare(key, end) < 0 ? { from, to } : null
}

/** For comparisons only: its end may be too long for the options of a call. */
export const toInterval = (selection: Selection): KeyInterval =>
  selection.key === undefined
    ? { from: selection.from, to: selection.to ?? null }
    : { from: selection.key, to: `${selection.key}\0` }

/** The lowest possible key that is not below these bytes. Null if all keys are below them. */
export const roundUp = (bytes: Uint8Array): string | null => {
  if (bytes.length === 0) return "\0"
  const exact = decodeKey(bytes)
  if (exact !== null) return exact
  const buffer = asBuffer(bytes)
  // The result shares as many whole characters as possible with the bytes, and has one higher character after them.
  for (let shared = Math.min(countValidBytes(buffer), maxKeyBytes - 1); shared >= 0; shared--) {
    const stem = buffer.subarray(0, shared)
    if (!isUtf8(stem)) continue
    const next = findCharacterAbove(buffer.subarray(shared, shared + 5))
    if (next !== null && shared + Buffer.byteLength(next) <= maxKeyBytes) return stem.toString() + next
  }
  return null
}

/** At least the length of the longest beginning that is UTF-8, up to that of a key. */
const countValidBytes = (bytes: Buffer): number => {
  const start = bytes.subarray(0, maxKeyBytes)
  const again = Buffer.from(start.toString())
  let length = 0
  while (length < start.length && start[length] === again[length]) length++
  return length
}

const surrogates = { first: 0xd800, count: 0x800 }
const characterCount = 0x110000 - surrogates.count

const characterAt = (place: number): string =>
  String.fromCodePoint(place < surrogates.first ? place : place + surrogates.count)

/** The lowest character whose bytes sort after these. */
const findCharacterAbove = (bytes: Buffer): string | null => {
  const isAbove = (place: number): boolean => Buffer.compare(Buffer.from(characterAt(place)), bytes) > 0
  let low = 0
  let high = characterCount - 1
  if (!isAbove(high)) return null
  while (low < high) {
    const middle = (low + high) >>> 1
    if (isAbove(middle)) high = middle
    else low = middle + 1
  }
  return characterAt(low)
}
