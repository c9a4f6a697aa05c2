/** A token bucket that holds the requests of one second. */
export class RateLimit {
  readonly perSecond: number
  #left: number
  #atMs = 0

  constructor(perSecond: number) {
    this.perSecond = perSecond
    this.#left = perSecond
  }

  /** Counts a request and returns 0, or returns the milliseconds until there is room for one. */
  take(nowMs: number): number {
    this.#left = Math.min(this.perSecond, this.#left + (nowMs - this.#atMs) * this.perSecond / 1000)
    this.#atMs = nowMs
    if (this.#left < 1) return Math.ceil((1 - this.#left) * 1000 / this.perSecond)
    this.#left--
    return 0
  }
}
