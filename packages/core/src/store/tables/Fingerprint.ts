/**
 * Sums up the changes of the tables beside the keys, for the digest that replicas compare. It is 0 if nothing has
 * changed, so a store that does not use the tables does no work for it.
 */
export class Fingerprint {
  private sum = 0

  /** Adds a change, described by whole numbers. */
  add(...numbers: ReadonlyArray<number>): void {
    for (const number of numbers) {
      const low = Math.imul(this.sum ^ (number >>> 0), 0x9e37_79b1)
      this.sum = ((low << 13) | (low >>> 19)) ^ Math.floor(number / 2 ** 32)
    }
    if (this.sum === 0) this.sum = 1
  }

  /** Takes the sum of the changes since the last call. */
  take(): number {
    const { sum } = this
    this.sum = 0
    return sum
  }

  get isEmpty(): boolean {
    return this.sum === 0
  }
}
