/**
 * Limits how many watches of one stream read their present entries at once. Each takes memory, or a file, before the
 * stream can count it. One watch may always read. Further ones need permits of the stream and of the caller.
 */
import type { WatchRange } from "@distkv/core"
import { Effect } from "effect"
import type { Ticket } from "./Ticket.ts"

const permitsOfStream = 64

/** A page of a range is larger than the value of a key. */
const countPermits = (range: WatchRange): number => range.key === undefined ? 8 : 1

export class ReadAhead {
  readonly #ticket: Ticket
  /** Each returns false if it has to wait on. */
  readonly #waiting: Array<() => boolean> = []
  #taken = 0

  constructor(ticket: Ticket) {
    this.#ticket = ticket
  }

  /** Waits for the turn of a watch, and returns the function that ends it. */
  await(range: WatchRange): Effect.Effect<() => void> {
    const permits = countPermits(range)
    return Effect.callback((resume) => {
      let isWanted = true
      const start = (): boolean => {
        if (!isWanted) return true
        const counted = this.#taken === 0 ? 0 : permits
        if (this.#taken + permits > permitsOfStream) return false
        if (counted > 0 && this.#ticket.take("readAhead", counted) !== null) return false
        this.#taken += permits
        resume(Effect.succeed(() => this.#release(permits, counted)))
        return true
      }
      if (this.#waiting.length > 0 || !start()) this.#waiting.push(start)
      return Effect.sync(() => {
        isWanted = false
      })
    })
  }

  #release(permits: number, counted: number): void {
    this.#taken -= permits
    this.#ticket.give("readAhead", counted)
    for (let start = this.#waiting.shift(); start !== undefined; start = this.#waiting.shift()) {
      if (!start()) return void this.#waiting.unshift(start)
    }
  }
}
