/** Reads a range from a view of the state, in pieces that each take one short turn. */
import type { Entry, Revision, Scan } from "@distkv/core"
import { readStoredRange } from "@distkv/core/internal"
import type { Turns } from "../io/Turns.ts"
import { PastRows } from "../tables/PastRows.ts"
import { scanRows } from "../tables/RowScans.ts"
import { sizeOfRowInline } from "../tables/StateRows.ts"
import type { HeldView } from "./StateViews.ts"

/** About the maximum size of a piece, without its last entry. */
export const pieceBytes: number = 256 * 1024

export interface ViewRange {
  readonly scan: Scan
  /** An earlier revision that can be read in the view; null for the view's own. */
  readonly at: Revision | null
}

export interface Piece {
  /** Empty if the turn has met only keys that did not exist at the revision. */
  readonly entries: ReadonlyArray<Entry>
  readonly isLast: boolean
}

/** Throws if a row is damaged or the view is gone, so that a part of the range never appears complete. */
export type TakePiece = (turns: Turns) => Piece

/** `wantedBytes` is that of `EntryCopy.measure`. */
export const openRange = (held: HeldView, { at, scan }: ViewRange, wantedBytes = Infinity): TakePiece => {
  const { past, tables, transaction } = held.use()
  const view = { transaction }
  const rows = new PastRows(tables, () => view)
  let givenBytes = 0
  const take = readStoredRange(
    {
      scanUnsafe: (rest) => scanRows(tables, view, rest, { lengthsOnly: givenBytes > wantedBytes }),
      deletedUnsafe: (rest) => rows.deleted(rest),
      entryAtUnsafe: (...search) => rows.entryAt(past!, ...search)
    },
    scan,
    at
  )
  return (turns) => {
    held.use()
    const entries: Array<Entry> = []
    let bytes = 0
    const add = (entry: Entry): boolean => {
      entries.push(entry)
      givenBytes += entry.value.length
      bytes += sizeOfRowInline(entry.key.length, entry)
      return bytes < pieceBytes
    }
    const isLast = take(add, () => turns.isOverNow())
    tables.residentPages.noteScanned(bytes)
    return { entries, isLast }
  }
}
