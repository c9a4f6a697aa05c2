/** The keys of a cache whose last write has failed. They count as missing until their old values are deleted. */
import { withCombinedOutcome } from "@distkv/core/internal/commits"
import { hasCode, pause, type Warn } from "./Failures.ts"

const mostKeys = 100_000
const deletesAtOnce = 250

export const isOutage = (error: unknown): boolean => hasCode(error, "NoLeader", "DeadlineExceeded", "OutcomeUnknown")

export class OutdatedKeys {
  readonly #remove: (key: string) => Promise<unknown>
  readonly #warn: Warn
  /** The number of each key's last failure. A write that began before that failure does not mend it. */
  readonly #failures = new Map<string, number>()
  #count = 0
  #isRetrying = false

  constructor(remove: (key: string) => Promise<unknown>, warn: Warn) {
    this.#remove = remove
    this.#warn = warn
  }

  has(key: string): boolean {
    return this.#failures.has(key)
  }

  /** Runs a set or delete of the key. If that fails, the old value is deleted: at once, or after the outage. */
  async write<A>(key: string, call: () => Promise<A>): Promise<A> {
    try {
      return await this.#replace(key, call)
    } catch (error) {
      this.#warn("a cache entry could not be written, so its old value is dropped", error)
      if (this.has(key) || this.#failures.size < mostKeys) this.#failures.set(key, ++this.#count)
      else this.#warn(`more than ${mostKeys} cache writes have failed, so old values may stay`, error)
      if (isOutage(error) || !await this.#tryDelete(key)) void this.#retry()
      throw withCombinedOutcome(error, ["stored"], (message) => `${message}; the old value is dropped`)
    }
  }

  async #replace<A>(key: string, call: () => Promise<A>): Promise<A> {
    const failure = this.#failures.get(key)
    const result = await call()
    if (this.#failures.get(key) === failure) this.#failures.delete(key)
    return result
  }

  /** Returns false if it should be tried again. */
  async #tryDelete(key: string): Promise<boolean> {
    try {
      await this.#replace(key, () => this.#remove(key))
      return true
    } catch (error) {
      this.#warn("an old cache entry could not be deleted, and other processes may still read it", error)
      if (isOutage(error) || hasCode(error, "Overloaded")) return false
      this.#failures.delete(key)
      return true
    }
  }

  async #retry(): Promise<void> {
    if (this.#isRetrying) return
    this.#isRetrying = true
    await pause()
    while (this.#failures.size > 0) {
      const keys = [...this.#failures.keys()].slice(0, deletesAtOnce)
      if ((await Promise.all(keys.map((key) => this.#tryDelete(key)))).includes(false)) await pause()
    }
    this.#isRetrying = false
  }
}
