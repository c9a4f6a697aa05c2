/**
 * The hits that a limiter with `exact: false` has allowed without the store. Their sums are written every 250 ms.
 *
 * Invariant: a key has at most a tenth of its limit in such hits that the store has not acknowledged, and gets none
 * once the store has reported half of the limit. So a process allows at most that tenth too much in a window.
 */
import { makeWarn, type Warn } from "../Failures.ts"
import type { AdapterStore } from "../Opening.ts"
import { findSurroundings, type Surroundings } from "../Surroundings.ts"
import type { Tally } from "./Tallies.ts"

export interface Hits {
  readonly key: string
  readonly by: number
  readonly windowMs: number
}

/** Writes hits, and then takes them out of the tally's `unwritten`. */
type Write = (tally: Tally, hits: Hits) => Promise<unknown>

const delayMs = 250
/** The most sums that wait or are being written. */
const maxSums = 10_000

export class DeferredHits {
  readonly #surroundings: Surroundings
  readonly #warn: Warn
  readonly #write: Write
  readonly #waiting = new Map<Tally, Hits>()
  readonly #writing = new Set<Promise<unknown>>()
  #isScheduled = false
  /** After a failed write all hits go to the store until it has taken one, so that callers get its errors. */
  #hasFailed = false

  constructor(kv: AdapterStore, prefix: string, write: Write) {
    this.#surroundings = findSurroundings(kv)
    this.#warn = makeWarn(kv, prefix)
    this.#write = write
  }

  get isEmpty(): boolean {
    return this.#waiting.size + this.#writing.size === 0
  }

  /** Counts the hits in the tally and returns true, unless they must be written at once. */
  defer(tally: Tally, hits: Hits, limit: number): boolean {
    const unwritten = tally.unwritten + hits.by
    const isFarBelow = unwritten <= limit / 10 && tally.stored + unwritten <= limit / 2
    const endsSoon = tally.endsAt - this.#surroundings.now() <= delayMs
    if (!isFarBelow || endsSoon || this.#hasFailed || this.#waiting.size + this.#writing.size >= maxSums) return false
    tally.unwritten = unwritten
    this.#waiting.set(tally, { ...hits, by: hits.by + (this.#waiting.get(tally)?.by ?? 0) })
    if (!this.#isScheduled) this.#surroundings.delayClose(this.#writeLater())
    return true
  }

  /** Begins to write all sums. Those of a window that has ended must not count in the next one. */
  flush(): void {
    for (const [tally, hits] of this.#waiting) {
      if (tally.endsAt <= this.#surroundings.now()) continue
      const written: Promise<unknown> = this.#write(tally, hits).catch((error: unknown) => {
        this.#hasFailed = true
        this.#warn("some hits of a rate limiter may count in this process alone", error)
      }).then(() => this.#writing.delete(written))
      this.#writing.add(written)
    }
    this.#waiting.clear()
  }

  /** Resolves when all hits so far are written or have failed. */
  async settle(): Promise<void> {
    this.flush()
    await Promise.all(this.#writing)
  }

  noteSuccess(): void {
    this.#hasFailed = false
  }

  async #writeLater(): Promise<void> {
    this.#isScheduled = true
    await this.#surroundings.sleep(delayMs)
    this.#isScheduled = false
    await this.settle()
  }
}
