const measureMs = 100
const measureBytes = 256 * 1024

/** Decides when memory is measured again. Doing so for each batch would cost more than a small command. */
export class MeasuringPace {
  #at = -Infinity
  #bytes = 0

  /** Adds the bytes that may have been taken or freed since the last call. If it returns true, the caller measures. */
  isDue(now: number, changedBytes: number): boolean {
    this.#bytes += changedBytes
    if (now - this.#at < measureMs && this.#bytes < measureBytes) return false
    this.#at = now
    this.#bytes = 0
    return true
  }

  /** The last measurement is outdated. */
  expire(): void {
    this.#at = -Infinity
  }
}
