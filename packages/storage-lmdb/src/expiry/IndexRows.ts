/**
 * The sub-database `expiry`: an index of `sessions`, which may have millions of rows of expiring keys. It is derived
 * from those rows and is in no snapshot. It is built again if it is missing, so it needs no format.
 *
 * A key begins with the byte of its section. Its numbers are u64 big-endian, and the lease 0 stands for times to live.
 *
 * | section | rest of the key | value |
 * |---|---|---|
 * | 1 | | the index of the last applied entry. If the state has another, the index is outdated |
 * | 2 | lease | the number of its keys |
 * | 3 | the key of a row of another table | |
 * | 4 | lease, until, the key of the row | |
 * | 5 | revision, the expiring key | its position in the revision; there is no row for position 0 |
 *
 * A value is a u64 and the CRC-32 of the key and that, both little-endian. Keys are checked against the rows that they
 * lead to. New rows of each section mostly lie together, so a checkpoint changes few pages for them.
 */
import type { Key, LeaseId, Revision, SessionId, StorageFailed } from "@distkv/core"
import {
  type ExpiryPlace,
  firstExpiryBlock,
  putSessionKey,
  sessionKeyBytes,
  untrustedData
} from "@distkv/core/internal"
import { crc32 } from "node:zlib"
import { getU64, putU64 } from "../io/U64.ts"

export const sections = { stamp: 1, counts: 2, others: 3, order: 4, positions: 5 } as const

export const stampKey: Buffer = Buffer.of(sections.stamp)

export const noValue: Buffer = Buffer.alloc(0)

export const damagedIndex = (key: Buffer): StorageFailed =>
  untrustedData(`the index of expiring keys is damaged at ${key.toString("hex", 0, 40)}`)

const putNumber = (key: Buffer, at: number, value: number): void => {
  key.writeUInt32BE(Math.floor(value / 2 ** 32), at)
  key.writeUInt32BE(value >>> 0, at + 4)
}

/** A key that begins with a number, and has room for `more` bytes. */
const beginKey = (section: number, first: number, more: number): Buffer => {
  const key = Buffer.allocUnsafe(9 + more)
  key[0] = section
  putNumber(key, 1, first)
  return key
}

export const toCountKey = (lease: LeaseId | null): Buffer => beginKey(sections.counts, lease ?? 0, 0)

export const readLease = (countKey: Buffer): LeaseId | null => Number(countKey.readBigUInt64BE(1)) as LeaseId || null

/** `row` is a row of `sessions`, or its key. */
export const toOtherKey = (row: Uint8Array): Buffer => {
  const key = Buffer.allocUnsafe(1 + sessionKeyBytes)
  key[0] = sections.others
  key.set(row.subarray(0, sessionKeyBytes), 1)
  return key
}

export const toOrderKey = (lease: LeaseId | null, { position, revision, until }: ExpiryPlace): Buffer => {
  const key = beginKey(sections.order, lease ?? 0, 24)
  putNumber(key, 9, until)
  putNumber(key, 17, revision)
  putNumber(key, 25, firstExpiryBlock + position)
  return key
}

/** The lowest key after all of a lease's keys in the order. */
export const toOrderEnd = (lease: LeaseId | null): Buffer => beginKey(sections.order, (lease ?? 0) + 1, 0)

export const toPositionKey = (name: Key, revision: Revision): Buffer => {
  const key = beginKey(sections.positions, revision, Buffer.byteLength(name))
  key.write(name, 9)
  return key
}

/** The key of a row in `sessions`. */
export const toRowKey = (session: number, block: number): Buffer => {
  const key = Buffer.allocUnsafe(sessionKeyBytes)
  putSessionKey(key, session as SessionId, block)
  return key
}

const numberBytes = 8

// LMDB's buffer is longer than the value, so only a view with the right length may be passed on.
const computeChecksum = (key: Buffer, value: Buffer): number =>
  crc32(new Uint8Array(value.buffer, value.byteOffset, numberBytes), crc32(key))

export const encodeNumber = (key: Buffer, number: number): Buffer => {
  const value = Buffer.allocUnsafe(numberBytes + 4)
  putU64(value, 0, number)
  value.writeUInt32LE(computeChecksum(key, value), numberBytes)
  return value
}

/** An absent value is 0. Throws `StorageFailed` if the value is damaged. */
export const decodeNumberUnsafe = (key: Buffer, value: Buffer | undefined): number => {
  if (value === undefined) return 0
  if (value.length !== numberBytes + 4 || value.readUInt32LE(numberBytes) !== computeChecksum(key, value)) {
    throw damagedIndex(key)
  }
  return getU64(value, 0)
}
