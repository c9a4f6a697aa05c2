/**
 * Delays refusals once there are many. A caller in the same process that retries at once would otherwise never return
 * to the event loop, and the queue that refuses it would never get shorter.
 */

const minPeriodMs = 100
const maxPeriodMs = 1000
/** Each delayed refusal lengthens the next period by this much, which is several times the cost of a retry. */
const msPerRefusal = 0.25

/** The milliseconds for which so many refusals wait. */
export const delayRefusals = (count: number): number => Math.min(maxPeriodMs, minPeriodMs + msPerRefusal * count)

export class PacedRefusals {
  readonly #after: (ms: number, action: () => void) => void
  /** The refusals of this period. */
  #count = 0
  #delayed: Array<() => void> = []
  #periodMs = minPeriodMs

  constructor(after: (ms: number, action: () => void) => void) {
    this.#after = after
  }

  /** Calls `refuse` within a second, and at once if it is among the first `immediateCount` of its period. */
  add(refuse: () => void, immediateCount = 100): void {
    if (this.#count++ === 0) this.#after(this.#periodMs, () => this.flush())
    if (this.#count <= immediateCount) refuse()
    else this.#delayed.push(refuse)
  }

  /** Ends the period. */
  flush(): void {
    const delayed = this.#delayed
    this.#delayed = []
    this.#count = 0
    this.#periodMs = delayRefusals(delayed.length)
    for (const refuse of delayed) refuse()
  }
}
