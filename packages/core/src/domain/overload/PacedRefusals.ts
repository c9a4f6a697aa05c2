/**
 * Delays refusals once there are many. A caller in the same process that retries at once would otherwise never return
 * to the event loop, and the queue that refuses it would never get shorter.
 */

const minPeriodMs = 100
const maxPeriodMs = 1000
/** Each delayed refusal lengthens the next period by this much, which is several times the cost of a retry. */
const msPerRefusal = 0.25
/** The refusals of one turn. Thousands at once, with their retries, would hold up the renewals of locks for seconds. */
const perTurn = { least: 250, share: 1 / 50 }

export class PacedRefusals {
  readonly #after: (ms: number, action: () => void) => void
  /** The refusals of this period. */
  #count = 0
  readonly #delayed: Array<() => void> = []
  /** Those whose period has ended. */
  #due: Array<() => void> = []
  #periodMs = minPeriodMs

  constructor(after: (ms: number, action: () => void) => void) {
    this.#after = after
  }

  /** Calls `refuse` within about a second, and at once if it is among the first `immediateCount` of its period. */
  add(refuse: () => void, immediateCount = 100): void {
    if (this.#count++ === 0) this.#after(this.#periodMs, () => this.#endPeriod())
    if (this.#count <= immediateCount) refuse()
    else this.#delayed.push(refuse)
  }

  /** Gives all delayed refusals now. */
  flush(): void {
    for (const refuse of [...this.#due.splice(0), ...this.#delayed.splice(0)]) refuse()
  }

  #endPeriod(): void {
    const isGiving = this.#due.length > 0
    this.#periodMs = Math.min(maxPeriodMs, minPeriodMs + msPerRefusal * this.#delayed.length)
    this.#due = this.#due.concat(this.#delayed.splice(0))
    this.#count = 0
    if (!isGiving) this.#giveSome()
  }

  #giveSome(): void {
    const some = this.#due.splice(0, Math.max(perTurn.least, Math.ceil(perTurn.share * this.#due.length)))
    if (this.#due.length > 0) this.#after(1, () => this.#giveSome())
    for (const refuse of some) refuse()
  }
}
