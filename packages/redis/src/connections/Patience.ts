/**
 * Tells a client that has timed out from one that has only finished sending, such as `nc`. Both end their input.
 *
 *     input     meaning
 *     open      The client may send more.
 *     ended     It has ended at once, or this node shuts down. Its requests are still served.
 *     givenUp   It has ended after a wait. It may retry elsewhere, so no further owner gets its requests (I217).
 */

export const patienceMs = 100

export class Patience {
  input: "open" | "ended" | "givenUp" = "open"
  readonly #now: () => number
  #waitingSince = 0
  #endedAt = Infinity
  #outageMs = 0

  constructor(now: () => number) {
    this.#now = now
  }

  /** The time since the client began to wait for its next answer. */
  get waitedMs(): number {
    return this.#now() - this.#waitingSince
  }

  get hasEndedLongAgo(): boolean {
    return this.input !== "open" && this.#now() - this.#endedAt > patienceMs
  }

  /** Call it at each answer, and when a client that has all its answers asks again. */
  beginWait(): void {
    this.#waitingSince = this.#now()
    this.#outageMs = 0
  }

  /** `waitedMs` is how long the client has been waiting for an answer, if it has ended the input itself. */
  endInput(waitedMs: number): void {
    this.#endedAt = Math.min(this.#endedAt, this.#now())
    if (this.input !== "givenUp") this.input = waitedMs > patienceMs ? "givenUp" : "ended"
  }

  /** Adds a time without an owner, and returns their sum during this wait. */
  countOutage(elapsedMs: number): number {
    return this.#outageMs += Math.min(elapsedMs, this.waitedMs)
  }
}
