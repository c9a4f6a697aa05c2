/**
 * A row in which state stores and snapshots keep a part of the replicated state: of a write session, or of another
 * table of `store/tables/RowTables.ts`, which describes the keys. A row begins with its key: two numbers up to
 * 2^53 - 1, eight bytes each and big-endian, so that rows are ordered by their bytes.
 */
import { allocate, copyOf, getU32, putU32 } from "./Bytes.ts"
import type { SessionId } from "./Position.ts"

/** The length of a key. */
export const sessionKeyBytes = 16

/** A row to write, or to remove if `bytes` is null. `session` and `block` are the numbers of its key. */
export interface SessionRow {
  readonly session: SessionId
  readonly block: number
  readonly bytes: Uint8Array | null
}

/** The key of a row. */
export const sessionKey = (session: SessionId, block: number): Uint8Array => {
  const key = allocate(sessionKeyBytes)
  putSessionKey(key, session, block)
  return key
}

export const putSessionKey = (bytes: Uint8Array, session: SessionId, block: number): number => {
  putBigEndian(bytes, 0, session)
  putBigEndian(bytes, 8, block)
  return sessionKeyBytes
}

const putBigEndian = (bytes: Uint8Array, at: number, value: number): void => {
  putU32(bytes, at, swapped(Math.floor(value / 2 ** 32)))
  putU32(bytes, at + 4, swapped(value % 2 ** 32))
}

const getBigEndian = (bytes: Uint8Array, at: number): number =>
  swapped(getU32(bytes, at)) * 2 ** 32 + swapped(getU32(bytes, at + 4))

/** A stored row with the numbers of its key. */
export const toSessionRow = (bytes: Uint8Array): SessionRow => ({
  session: getBigEndian(bytes, 0) as SessionId,
  block: getBigEndian(bytes, 8),
  bytes
})

/** A 32-bit number with its bytes in the other order. */
export const swapped = (value: number): number =>
  (((value & 0xff) << 24) | ((value & 0xff00) << 8) | ((value >>> 8) & 0xff00) | (value >>> 24)) >>> 0

/** Rows in memory. */
export class SessionRowMap {
  private readonly rows = new Map<string, Uint8Array>()

  /** Copies the rows. */
  constructor(rows: Iterable<Uint8Array> = []) {
    for (const row of rows) this.rows.set(textOf(row.subarray(0, sessionKeyBytes)), copyOf(row, 0, row.length))
  }

  /** Copies the rows. */
  change(rows: ReadonlyArray<SessionRow>): void {
    for (const { block, bytes, session } of rows) {
      const key = textOf(sessionKey(session, block))
      if (bytes === null) this.rows.delete(key)
      else this.rows.set(key, copyOf(bytes, 0, bytes.length))
    }
  }

  /** In the order of their bytes. */
  all(): ReadonlyArray<Uint8Array> {
    return [...this.rows].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, bytes]) => bytes)
  }
}

/** A character for each byte, so that the order of the texts is that of the bytes. */
const textOf = (bytes: Uint8Array): string => String.fromCharCode(...bytes)
