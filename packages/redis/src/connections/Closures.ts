/** Logs why connections are closed. Thousands may be closed at once, so each reason gets a line only now and then. */
import { Effect } from "effect"

const quietMs = 10_000

export class Closures {
  readonly #fork: (effect: Effect.Effect<void>) => void
  readonly #now: () => number
  /** The reasons that were logged lately, and how many connections have been closed for each since. */
  readonly #recent = new Map<string, { readonly at: number; count: number }>()

  constructor(fork: (effect: Effect.Effect<void>) => void, now: () => number) {
    this.#fork = fork
    this.#now = now
  }

  report(address: string | undefined, reason: string): void {
    const recent = this.#recent.get(reason)
    if (recent !== undefined) recent.count++
    else this.#log(`closing the connection of Redis' client ${address ?? "without an address"}`, reason)
  }

  /** Call it regularly. */
  check(): void {
    for (const [reason, { at, count }] of this.#recent) {
      if (this.#now() - at < quietMs) continue
      if (count === 0) this.#recent.delete(reason)
      else this.#log(`closed ${count} more of Redis' connections`, reason)
    }
  }

  #log(what: string, reason: string): void {
    this.#recent.set(reason, { at: this.#now(), count: 0 })
    this.#fork(Effect.logWarning(`${what}: ${reason}`))
  }
}
