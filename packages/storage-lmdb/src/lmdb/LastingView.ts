/**
 * One read transaction for all reads between two commits. `lmdb`'s own is ended by a timer after each turn, which
 * wakes the process once more for every lone read.
 *
 * It ends before a commit begins, so it neither shows old data nor keeps pages from being used again.
 */
import type { Transaction } from "lmdb"

export class LastingView {
  readonly #open: () => Transaction
  #view: { readonly transaction: Transaction } | undefined
  #suspensions = 0

  constructor(open: () => Transaction) {
    this.#open = open
  }

  /** Valid until the next `await`. Undefined while suspended; reads then use `lmdb`'s own transaction. */
  get current(): { readonly transaction: Transaction } | undefined {
    return this.#view ??= this.#suspensions > 0 ? undefined : { transaction: this.#open() }
  }

  /** The next read gets a new transaction. */
  end(): void {
    this.#view?.transaction.done()
    this.#view = undefined
  }

  suspend(): void {
    this.#suspensions++
    this.end()
  }

  resume(): void {
    this.#suspensions--
  }
}
