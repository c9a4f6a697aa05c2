/** Reads a range of one checkpoint as it was at a revision, for the copies that stores make. */
import type { Entry } from "../../domain/Entry.ts"
import type { Revision } from "../../domain/Position.ts"
import type { PastStore, Scan, StateStore } from "../../ports/StateStore.ts"
import { candidatesOf, deletions, merged } from "./PastReads.ts"
import { RangeAt } from "./RangeAt.ts"
import { eventWork, rowWork, turnWork } from "./Work.ts"

/** A checkpoint that does not change while it is read. */
export type StoredView = Pick<StateStore["Service"], "scanUnsafe"> & Pick<PastStore, "deletedUnsafe" | "entryAtUnsafe">

/**
 * Gives the next entries to `each`, until that returns false or the work of a short turn is done. Returns true at the
 * end of the range. Throws `StorageFailed`. `isLate` is asked after each row, also one that gives no entry, and ends
 * the turn early.
 */
export type TakeEntries = (each: (entry: Entry) => boolean, isLate?: () => boolean) => boolean

/** `at` is null for the revision of the checkpoint. */
export const readStoredRange = (view: StoredView, scan: Scan, at: Revision | null): TakeEntries => {
  let isTurnLate: (() => boolean) | undefined
  const count = (work: number): void => {
    source.work += isTurnLate?.() === true ? turnWork : work
  }
  const source = {
    work: 0,
    order: () => true,
    entryAt: (...search: Parameters<StoredView["entryAtUnsafe"]>) => {
      const found = view.entryAtUnsafe(...search)
      count(eventWork)
      return found
    },
    *candidates(rest: Scan) {
      const deleted = deletions(at === null ? [] : view.deletedUnsafe(rest))
      for (const candidate of merged(deleted, candidatesOf(view.scanUnsafe(rest)), rest.reverse)) {
        count(rowWork + (candidate.entry?.value.length ?? 0))
        yield candidate
      }
    }
  }
  const range = new RangeAt(source, scan, at ?? Number.POSITIVE_INFINITY as Revision)
  return (each, isLate) => {
    isTurnLate = isLate
    return range.take(source.work + turnWork / 4, each) === "done"
  }
}
