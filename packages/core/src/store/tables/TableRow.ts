/** The interface and the row keys of the tables in `RowTables.ts`. */
import { getU32 } from "../../domain/Bytes.ts"
import { type SessionRow, swapped } from "../../domain/SessionRow.ts"

/** A table's share of the second number in a key. */
export const tableSpan = 2 ** 48

export interface RowTable {
  /** Takes a row of a store or snapshot. Rows come in order of their keys. Returns the flaw of a damaged one. */
  readonly load: (row: Uint8Array) => string | null
  /** All rows were taken. */
  readonly loaded: () => void
  /** The rows that have changed since the last call. Each begins with its key. */
  readonly takeRows: () => ReadonlyArray<SessionRow>
}

/** One of the two numbers in a row's key, which begin at 0 and 8. */
export const numberIn = (row: Uint8Array, at: 0 | 8): number =>
  swapped(getU32(row, at)) * 2 ** 32 + swapped(getU32(row, at + 4))
