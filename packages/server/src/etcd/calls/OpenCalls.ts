/** The calls in progress. One timer looks at all of them, since a timer for each would cost more than most calls. */
import type { Backend } from "@distkv/core/internal"

/** A link in the list. A `Set` would keep answered calls alive for long. */
export interface OpenCall {
  previous: OpenCall | null
  next: OpenCall | null
  /** `isLeaderless` is true if the node has had no leader for three election timeouts. */
  tick(isLeaderless: boolean): void
  /** The server is closing. */
  drain(): void
}

/** The interval of `tick` in milliseconds. Time is counted in ticks, so that a pause here is not blamed on a client. */
export const tickMs = 250

const leaderlessTimeouts = 3

export class OpenCalls {
  readonly #summary: Backend["summary"]
  readonly #electionTimeoutMs: number
  #first: OpenCall | null = null
  #timer: NodeJS.Timeout | null = null
  #leaderlessMs = 0

  constructor(summary: Backend["summary"], electionTimeoutMs: number) {
    this.#summary = summary
    this.#electionTimeoutMs = electionTimeoutMs
  }

  add(call: OpenCall): void {
    call.next = this.#first
    if (this.#first !== null) this.#first.previous = call
    this.#first = call
    this.#timer ??= setInterval(this.#tick, tickMs).unref()
  }

  remove(call: OpenCall): void {
    if (call.previous === null) this.#first = call.next
    else call.previous.next = call.next
    if (call.next !== null) call.next.previous = call.previous
    call.previous = call.next = null
  }

  drain(): void {
    for (const call of this.#list()) call.drain()
  }

  #list(): Array<OpenCall> {
    const all: Array<OpenCall> = []
    for (let call = this.#first; call !== null; call = call.next) all.push(call)
    return all
  }

  readonly #tick = (): void => {
    this.#leaderlessMs = this.#first !== null && this.#summary()?.leader === null ? this.#leaderlessMs + tickMs : 0
    const isLeaderless = this.#leaderlessMs > leaderlessTimeouts * this.#electionTimeoutMs
    if (this.#first !== null) { for (const call of this.#list()) call.tick(isLeaderless) }
    else {
      clearInterval(this.#timer!)
      this.#timer = null
    }
  }
}
