/**
 * Batches answers that are available immediately. They are written together, after all requests of the same poll have
 * been read: writing them back to back costs less than waking a client between the requests of others.
 *
 * A single caller would gain nothing from the delay. So if answers keep coming one at a time, they are written
 * immediately, except for an occasional probe that detects when batching pays again.
 */

export interface Letter {
  /** Writes the answer. It must not throw. */
  deliver(): void
}

/** A batch of this size is written without waiting for more, while its data is still in the processor's caches. */
const fullBatch = 32
/** After this many single answers in a row, the next ones are written immediately. */
const loneEnough = 8
/** One in this many immediate answers is a probe that waits. Odd, so that two alternating callers both get probed. */
const probeEvery = 15

export class Outbox {
  #letters: Array<Letter> = []
  /** The number of batches in a row that had only one answer. */
  #lone = 0
  #sinceProbe = 0

  /** Writes an answer, at the end of this turn at the latest. */
  post(letter: Letter): void {
    if (this.#letters.length === 0) {
      if (this.#lone >= loneEnough && ++this.#sinceProbe < probeEvery) return letter.deliver()
      this.#sinceProbe = 0
      setImmediate(this.#flush)
    }
    if (this.#letters.push(letter) === fullBatch) this.#writeAll()
  }

  readonly #flush = (): void => {
    if (this.#letters.length > 1) this.#lone = 0
    else if (this.#letters.length === 1) this.#lone++
    this.#writeAll()
  }

  #writeAll(): void {
    const letters = this.#letters
    this.#letters = []
    for (const letter of letters) letter.deliver()
  }
}
