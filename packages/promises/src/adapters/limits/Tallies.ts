/** What a process remembers of the counters that it has used last. */

export interface Tally {
  /** The last value that the store has told. */
  stored: number
  /** Hits that only this process knows of. */
  unwritten: number
  /** Infinity for a counter without a window. */
  endsAt: number
  askedAt: number
}

/** At least so many keys are remembered, and at most twice as many. */
const generationSize = 10_000

export class Tallies {
  #young = new Map<string, Tally>()
  #old = new Map<string, Tally>()

  find(key: string, now: number): Tally | undefined {
    const tally = this.#young.get(key) ?? this.#old.get(key)
    return tally !== undefined && tally.endsAt > now ? this.keep(key, tally) : undefined
  }

  keep(key: string, tally: Tally): Tally {
    if (this.#young.set(key, tally).size >= generationSize) {
      this.#old = this.#young
      this.#young = new Map()
    }
    return tally
  }

  forget(key: string): void {
    this.#young.delete(key)
    this.#old.delete(key)
  }
}
