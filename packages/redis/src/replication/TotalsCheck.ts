/**
 * Compares a voter's keys with the owner's, by their number and size (I220). Each image has the owner's totals for a
 * recent piece of the log. The voter has usually passed that piece by then, so it remembers its own for the last ones.
 */
import type { KeyTotals } from "../state/EngineOptions.ts"
import type { ImageRecord } from "./Layout.ts"

/** Many more records than an owner commits between two looks of a voter. */
const keptRecords = 8192

export class TotalsCheck {
  /** By the last pieces of their records. */
  readonly #own = new Map<number, KeyTotals>()
  #comparedPiece = 0

  /** The keys are loaded again. */
  clear(): void {
    this.#own.clear()
  }

  add(piece: number, totals: KeyTotals): void {
    this.#own.set(piece, totals)
    if (this.#own.size < 2 * keptRecords) return
    for (const oldest of [...this.#own.keys()].slice(0, keptRecords)) this.#own.delete(oldest)
  }

  /** True once for each image, as soon as it can be compared. */
  isDue({ totals }: ImageRecord): boolean {
    if (totals === undefined || totals.piece === this.#comparedPiece || !this.#own.has(totals.piece)) return false
    this.#comparedPiece = totals.piece
    return true
  }

  findDifference({ totals }: ImageRecord): string | undefined {
    const own = totals && this.#own.get(totals.piece)
    if (totals === undefined || own === undefined || (own.keys === totals.keys && own.bytes === totals.bytes)) {
      return undefined
    }
    return `${own.keys} keys of ${own.bytes} bytes, where the owner had ${totals.keys} keys of ${totals.bytes} bytes`
  }
}
