/** A link that is opened when a call needs it, and again after each loss. Calls wait for it meanwhile. */
import type { EntriesOptions, WatchOptions, WatchRange } from "@distkv/core/internal/contract"
import { Effect, type Scope, type Stream } from "effect"
import type { Call } from "../calls/Call.ts"
import type { Attempt, Failure, Link, OpenRange, OpenWatch } from "../calls/Link.ts"

/** Gets the link once it is there. */
type Waiter = (link: Link | Failure) => void

export abstract class LazyLink implements Link {
  abstract readonly url: string
  readonly #waiting = new Set<Waiter>()

  abstract close(): void

  /** The link to use now; null while it is being opened. */
  protected abstract find(): Link | null

  /** A new connection begins with the node's report. */
  probe(): void {
    this.find()?.probe()
  }

  send(call: Call, attempt: Attempt): void {
    const found = this.find()
    if (found !== null) return found.send(call, attempt)
    const waiter: Waiter = (link) => {
      attempt.abandon = null
      if (!(link instanceof Error)) link.send(call, attempt)
      else if (link._tag === "Unreachable") attempt.lose(link.message)
      else attempt.fail(link)
    }
    this.#waiting.add(waiter)
    attempt.abandon = () => this.#waiting.delete(waiter)
  }

  watch(range: WatchRange, options: WatchOptions): Effect.Effect<OpenWatch, Failure, Scope.Scope> {
    return Effect.flatMap(this.#await(), (link) => link.watch(range, options))
  }

  entries(options: EntriesOptions): Effect.Effect<OpenRange, Failure, Scope.Scope> {
    return Effect.flatMap(this.#await(), (link) => link.entries(options))
  }

  snapshot(timeoutMs: number): Effect.Effect<Stream.Stream<Uint8Array, Failure>, Failure, Scope.Scope> {
    return Effect.flatMap(this.#await(), (link) => link.snapshot(timeoutMs))
  }

  #await(): Effect.Effect<Link, Failure> {
    return Effect.callback((resume) => {
      const waiter: Waiter = (link) => resume(link instanceof Error ? Effect.fail(link) : Effect.succeed(link))
      const found = this.find()
      if (found !== null) return waiter(found)
      this.#waiting.add(waiter)
      return Effect.sync(() => this.#waiting.delete(waiter))
    })
  }

  /** Ends the wait of all calls. */
  protected tell(link: Link | Failure): void {
    for (const waiter of [...this.#waiting]) if (this.#waiting.delete(waiter)) waiter(link)
  }
}
