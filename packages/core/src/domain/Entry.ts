/** One key of the store with its value and metadata, as readers and watchers see it. */
import { Schema } from "effect"
import { LeaseId, Ttl } from "./Lease.ts"
import { Revision } from "./Position.ts"

/** The longest key, in bytes of UTF-8. */
export const maxKeyBytes = 1024

const encoder = new TextEncoder()

/** True for a well-formed string of 1 to 1,024 bytes in UTF-8. */
export const isKey = (text: string): boolean => {
  const length = text.length
  if (length === 0 || length > maxKeyBytes || !text.isWellFormed()) return false
  return length * 3 <= maxKeyBytes || encoder.encode(text).length <= maxKeyBytes
}

/** The message for a text that is not a key. */
export const keyRule = `a key must be a well-formed string of 1 to ${maxKeyBytes} UTF-8 bytes`

/** A key: a well-formed string of 1 to 1,024 bytes in UTF-8, ordered by those bytes. */
export const Key = Schema.String.check(
  Schema.makeFilter((text: string) => isKey(text) || keyRule)
).pipe(Schema.brand("Key"))
export type Key = typeof Key.Type

/** The longest bound of a range, in bytes of UTF-8: that of a longest key followed by U+0000, its successor. */
export const maxBoundBytes = maxKeyBytes + 1

/** True for a well-formed string that is not too long for a bound. It may be empty. */
export const isBound = (text: string): boolean =>
  text.length <= maxBoundBytes && text.isWellFormed() && encoder.encode(text).length <= maxBoundBytes

/**
 * Compares two well-formed strings by their UTF-8 bytes; negative, zero or positive.
 *
 * UTF-16 code units order like UTF-8 bytes except that surrogates (characters above U+FFFF) sort below U+E000..U+FFFF,
 * so units from 0xD800 on are rotated before they are compared.
 */
export const compareKeys = (a: string, b: string): number => {
  const length = Math.min(a.length, b.length)
  for (let i = 0; i < length; i++) {
    const x = a.charCodeAt(i)
    const y = b.charCodeAt(i)
    if (x !== y) return rotate(x) - rotate(y)
  }
  return a.length - b.length
}

const rotate = (unit: number): number => unit < 0xd800 ? unit : unit < 0xe000 ? unit + 0x2000 : unit - 0x800

/**
 * An entry: a key that exists. `createRevision` and `modRevision` are the store's revisions at which it was created and
 * last changed. `version` is 1 on creation and rises by 1 with each change. `leaseId` is the lease that the key is
 * attached to, or null. `ttl` is the time to live that was set, and `expiresInMs` what was left of it when the entry
 * was read, both in milliseconds. Reads add `expiresInMs` to an entry that is still the present one of its key. It is
 * not stored, so the Schema does not have it.
 */
export const Entry = Schema.Struct({
  key: Key,
  value: Schema.Uint8Array,
  createRevision: Revision,
  modRevision: Revision,
  version: Schema.Int.check(Schema.isGreaterThanOrEqualTo(1)),
  leaseId: Schema.NullOr(LeaseId),
  ttl: Schema.optionalKey(Ttl)
}).check(
  Schema.makeFilter(({ leaseId, ttl }) => leaseId === null || ttl === undefined || "both a lease and a time to live")
)
export interface Entry {
  readonly key: Key
  readonly value: Uint8Array
  readonly createRevision: Revision
  readonly modRevision: Revision
  readonly version: number
  readonly leaseId: LeaseId | null
  readonly ttl?: number
  readonly expiresInMs?: number
}

/** An entry without its value. */
export type EntryMetadata = Omit<Entry, "value" | "ttl" | "expiresInMs">

const noValue = new Uint8Array(0)

/** The entry with an empty value, for readers of keys and metadata. */
export const withoutValue = (entry: Entry): Entry => entry.value.length === 0 ? entry : { ...entry, value: noValue }

/**
 * The entry with a value that keeps no other memory alive. A decoded value is a view of its record, or even of the
 * whole packet that brought the record.
 */
export const withOwnValue = (entry: Entry): Entry =>
  entry.value.buffer.byteLength === entry.value.length ? entry : { ...entry, value: entry.value.slice() }
