/**
 * Estimates how long a call takes without a queue of excess calls, so that a slow disk or link is not taken for
 * overload. It times one call now and then, which spares the others a look at the clock.
 */

/** The state of the queue when a call enters it. */
export type QueueState = "short" | "steady" | "growing"

/** A queue may seem steady for a moment in the middle of an overload. So the least of this many times counts. */
const steadyTimes = 3

export class BaseLatency {
  /** Infinity until a call has been timed. */
  ms: number = Infinity
  /** The number of the call that is being timed; 0 if there is none. */
  timedCall = 0
  readonly #clock: () => number
  #startedAt = 0
  #state: QueueState = "short"
  #recentMs: ReadonlyArray<number> = []

  constructor(clock: () => number) {
    this.#clock = clock
  }

  start(call: number, now: number, state: QueueState): void {
    this.timedCall = call
    this.#startedAt = now
    this.#state = state
  }

  stop(wasServed: boolean): void {
    this.timedCall = 0
    const ms = this.#clock() - this.#startedAt
    if (!wasServed || (this.#state === "growing" && ms >= this.ms)) return
    this.#recentMs = this.#state === "short" ? [ms] : [...this.#recentMs, ms].slice(-steadyTimes)
    this.ms = Math.min(...this.#recentMs)
  }
}
