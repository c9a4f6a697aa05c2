/** Keeps long work from blocking the event loop, by splitting it into short turns. */

/**
 * Minimum length of a turn, in milliseconds. (4 ms allow 7 % more writes a second, in larger commits, but raise the
 * 99th percentile by a third.)
 */
const turnMs = 1
/**
 * A turn may take this share of the time that other work used since the previous turn, if that is longer, up to
 * `mostMs`. Otherwise the work would fall behind under load.
 */
const share = 1 / 4
const mostMs = 10
/** The clock is read once in this many steps. Copying and checking bytes counts as additional steps. */
const steps = 32
const bytesPerStep = 2048

export class Turns {
  private left = steps
  private began = performance.now()
  private allowedMs = turnMs

  /** True if the work should wait for the next turn. Call it after each step, with the number of bytes processed. */
  isOver(bytes = 0): boolean {
    this.left -= 1 + bytes / bytesPerStep
    if (this.left > 0) return false
    this.left = steps
    return this.isOverNow()
  }

  /** The same for steps that read the state. It always reads the clock, since any page may be cold. */
  isOverNow(): boolean {
    return performance.now() - this.began > this.allowedMs
  }

  /** Resolves in the next turn of the event loop. */
  async next(): Promise<void> {
    const ended = performance.now()
    await new Promise<void>((resolve) => {
      setImmediate(resolve)
    })
    this.began = performance.now()
    this.allowedMs = Math.min(mostMs, Math.max(turnMs, share * (this.began - ended)))
  }

  /**
   * Resolves after `meanwhile` and a pause as long as the turn was, so that the work takes at most half of the event
   * loop.
   */
  async rest(meanwhile: () => Promise<void>): Promise<void> {
    const ms = performance.now() - this.began
    const rested = new Promise<void>((resolve) => {
      setTimeout(resolve, ms)
    })
    await meanwhile()
    await rested
    this.began = performance.now()
  }
}
