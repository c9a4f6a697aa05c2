/**
 * Stamps log records with their place, and checks records that come from a disk or a peer.
 *
 * The layout is described in `LogEntry.ts`; the payload belongs to the kind of command (`store/commands`).
 */
import { crc32 } from "node:zlib"
import { copyOf, getU32, getU64, putU32, putU64, viewOf } from "../domain/Bytes.ts"
import { commandKind } from "../domain/Command.ts"
import type { LogEntry } from "../domain/LogEntry.ts"
import { recordHeaderBytes, recordVersion, sequenceAt, sessionAt, unacknowledgedAt } from "../domain/LogEntry.ts"
import type { LogIndex, SessionId, Term } from "../domain/Position.ts"
import { kindOf, MalformedRecord } from "./RecordHeader.ts"

const maxKind = Math.max(...Object.values(commandKind))

/**
 * CRC-32 of bytes 4 to the end. It is computed over the whole record, which saves a view: the initial value cancels out
 * the first four bytes.
 */
const checksum = (record: Uint8Array): number => crc32(record, (getU32(record, 0) ^ beforeFour) >>> 0)

const beforeFour = 0x6dd9_0a9d

/** The checksum that a stamped record carries. */
export const checksumOf = (record: Uint8Array): number => getU32(record, 0)

/**
 * Writes term, index and checksum into an unstamped record, which must not change any more. It may be stamped again
 * only if nothing else has received it yet.
 */
export const stamp = (record: Uint8Array, term: Term, index: LogIndex): LogEntry => {
  putU64(record, 8, term)
  putU64(record, 16, index)
  putU32(record, 0, checksum(record))
  return { term, index, kind: kindOf(record), record }
}

/**
 * Why these bytes are not a valid record; null if they are: long enough, of this version and a known kind, with a
 * correct checksum and numbers in range. The payload is not decoded; the checksum covers it.
 */
export const flawOfRecord = (record: Uint8Array): string | null => {
  if (record.length < recordHeaderBytes) return "shorter than a record's header"
  if (getU32(record, 0) !== checksum(record)) return "the checksum is wrong"
  if (record[4] !== recordVersion) return `record version ${record[4]} is not known`
  if (kindOf(record) > maxKind) return `command kind ${kindOf(record)} is not known`
  if (record[6] !== 0 || record[7] !== 0) return "the reserved bytes are not zero"
  for (let at = 8; at < recordHeaderBytes; at += 8) {
    if (getU64(record, at) > Number.MAX_SAFE_INTEGER) return "a number is beyond 2^53 - 1"
  }
  return null
}

/** True for an intact record of a version or kind that only a later release knows. */
export const isOfLaterRelease = (record: Uint8Array): boolean =>
  record.length >= recordHeaderBytes && getU32(record, 0) === checksum(record) &&
  (record[4]! > recordVersion || kindOf(record) > maxKind)

/** The entry of a record without a flaw. It holds the record itself, not a copy. */
export const entryAt = (record: Uint8Array): LogEntry => ({
  term: getU64(record, 8) as Term,
  index: getU64(record, 16) as LogIndex,
  kind: kindOf(record),
  record
})

/** The session of a record; 0 if it has none. */
export const sessionOf = (record: Uint8Array): SessionId => getU64(record, sessionAt) as SessionId

export const sequenceOf = (record: Uint8Array): number => getU64(record, sequenceAt)

/** The lowest sequence of the session without an answer when the record was made; 0 if it is unknown. */
export const unacknowledgedOf = (record: Uint8Array): number => getU64(record, unacknowledgedAt)

/**
 * Tells different commands under the same sequence apart: 48 bits of checksum and length over kind and payload. It
 * finds mistakes, not forgeries; a client that forges one harms only its own session.
 */
export const digestOf = (record: Uint8Array): number =>
  crc32(viewOf(record, recordHeaderBytes, record.length), kindOf(record)) + (record.length % 0x1_0000) * 2 ** 32

/** A copy of a record without its place, to be proposed again. The stamped record must not be written to. */
export const unstamped = (record: Uint8Array): Uint8Array => {
  const copy = copyOf(record, 0, record.length)
  copy.fill(0, 0, 4)
  copy.fill(0, 8, sessionAt)
  return copy
}

/** Checks a record and returns its entry, which holds these bytes. Throws `MalformedRecord`. */
export const readRecord = (record: Uint8Array): LogEntry => {
  const flaw = flawOfRecord(record)
  if (flaw !== null) throw new MalformedRecord(flaw)
  return entryAt(record)
}
