/**
 * The packets with replies to hold for which one replica has not sent its receipt, and how long others wait for that.
 */

/** A receipt is on time within this much, plus the time to transfer its packet. */
const roundTripMs = 25
const bytesPerMs = 50_000
/** After so many late receipts in a row, the replica counts as distant or overloaded, until one is on time again. */
const mostLate = 3

export class Receipts {
  readonly #deadlines: Array<number> = []
  #lateInARow = 0

  get isComplete(): boolean {
    return this.#deadlines.length === 0
  }

  /** The time until which the missing receipts may delay the clients of other replicas. */
  get deadline(): number {
    return this.#lateInARow >= mostLate ? -Infinity : this.#deadlines[0] ?? -Infinity
  }

  expect(packetBytes: number, now: number): void {
    this.#deadlines.push(now + roundTripMs + packetBytes / bytesPerMs)
  }

  take(now: number): void {
    this.#lateInARow = now > (this.#deadlines.shift() ?? Infinity) ? this.#lateInARow + 1 : 0
  }
}
