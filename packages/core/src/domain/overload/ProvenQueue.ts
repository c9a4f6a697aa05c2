/**
 * Finds out how fast the queue at the latest refusal was served. Between bursts, the rate of answers is only that of
 * the admitted calls, so going by it alone would refuse each further burst, long after the overload.
 *
 * Under a steady excess, the next call is admitted and refused before that queue is served, and nothing is measured.
 */

/** A queue proves room for at most this many times its length. */
const maxGrowth = 2

export class ProvenQueue {
  /** The number of the last call in the queue that is being timed; 0 if there is none. */
  lastCall = 0
  #admittedAt = 0
  #servedBefore = 0
  #length = 0
  #tookMs = 0
  #validUntil = -Infinity

  /** `served` counts all answers so far. */
  start(lastCall: number, admittedAt: number, served: number): void {
    if (lastCall === this.lastCall) return
    this.lastCall = lastCall
    this.#admittedAt = admittedAt
    this.#servedBefore = served
  }

  /** The last call was served. */
  stop(now: number, served: number, validMs: number): void {
    this.#length = served - this.#servedBefore
    this.#tookMs = Math.max(1, now - this.#admittedAt)
    this.#validUntil = now + validMs
  }

  /** The number of calls that can be served within `waitMs`; 0 without a recent measurement. */
  findRoom(now: number, waitMs: number): number {
    return now < this.#validUntil ? this.#length * Math.min(maxGrowth, waitMs / this.#tookMs) : 0
  }
}
