/**
 * The rows of the keys that expire: table 2 of `tables/RowTables.ts`.
 *
 * Each such key has a row under the revision and position of the event that set it, so a row is never replaced. After
 * the key of `domain/SessionRow.ts`, integers little-endian: version u8, lease u64 (0: none), ttl u64, until u64, and
 * the key.
 */
import { allocate, getU64, putText, putU64, utf8Length } from "../../domain/Bytes.ts"
import { isKey, type Key } from "../../domain/Entry.ts"
import type { LeaseId } from "../../domain/Lease.ts"
import type { Revision, SessionId } from "../../domain/Position.ts"
import { putSessionKey, sessionKeyBytes, type SessionRow } from "../../domain/SessionRow.ts"
import { ByteReader } from "../../formats/ByteReader.ts"
import type { ExpiringKey } from "../../ports/ExpiryIndex.ts"
import { numberIn, tableSpan } from "../tables/TableRow.ts"

const rowVersion = 1

/** The second number in a row's key is this plus the position. */
export const firstExpiryBlock = 2 * tableSpan

export const isExpiryBlock = (block: number): boolean => Math.floor(block / tableSpan) === 2

/** True for the row of a key with a time to live. */
export const isOfTimedKey = (row: Uint8Array): boolean =>
  isExpiryBlock(numberIn(row, 8)) && getU64(row, sessionKeyBytes + 1) === 0

export const encodeRemoval = ({ position, revision }: ExpiringKey): SessionRow => ({
  session: revision as number as SessionId,
  block: firstExpiryBlock + position,
  bytes: null
})

export const encodeExpiryRow = (expiring: ExpiringKey): SessionRow => {
  const { block, session } = encodeRemoval(expiring)
  const length = utf8Length(expiring.key)
  const bytes = allocate(sessionKeyBytes + 25 + length)
  let at = putSessionKey(bytes, session, block)
  bytes[at++] = rowVersion
  at = putU64(bytes, at, expiring.leaseId ?? 0)
  at = putU64(bytes, at, expiring.ttl)
  at = putU64(bytes, at, expiring.until)
  putText(bytes, at, expiring.key, length)
  return { session, block, bytes }
}

/** The key of a row, or the reason why the row is not that of an expiring key. */
export const decodeExpiryRow = (row: Uint8Array): ExpiringKey | string => {
  if (row.length < sessionKeyBytes || !isExpiryBlock(numberIn(row, 8))) return "another table"
  const reader = new ByteReader(row, sessionKeyBytes)
  if (reader.u8() !== rowVersion) reader.reject("another version")
  const lease = reader.u64()
  const ttl = reader.u64()
  const until = reader.u64()
  const key = reader.text(reader.left)
  if (!isKey(key)) reader.reject("not a key")
  return reader.flaw ?? {
    key: key as Key,
    revision: numberIn(row, 0) as Revision,
    position: numberIn(row, 8) - firstExpiryBlock,
    leaseId: lease === 0 ? null : lease as LeaseId,
    ttl,
    until
  }
}
