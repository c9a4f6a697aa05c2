/**
 * Decides whether a leader's late log writes are a reason for a leadership transfer (thesis §3.10). During an import,
 * every node's disk pauses now and then between its large checkpoints, so a successor would lead no better.
 *
 * Invariant: soon after a large checkpoint, one pause is excused, but a disk that is late again and again is not.
 */

/** In election timeouts: how long a large checkpoint and a late check are remembered. */
const rememberedTimeouts = 10
/** Checks come twice in an election timeout. A longer pause than this ends the leadership anyway. */
const excusedChecks = 3

export class LateLog {
  readonly #rememberedMs: number
  #bulkAt = -Infinity
  /** The times of the latest checks that found the log late. */
  #lateAt: ReadonlyArray<number> = []

  constructor(electionTimeout: number) {
    this.#rememberedMs = rememberedTimeouts * electionTimeout
  }

  /** A large checkpoint is running. */
  noteBulk(now: number): void {
    this.#bulkAt = now
  }

  noteLate(now: number): void {
    this.#lateAt = [...this.#lateAt.slice(-excusedChecks), now]
  }

  isExcused(now: number): boolean {
    const isRecent = (at: number): boolean => now - at <= this.#rememberedMs
    return isRecent(this.#bulkAt) && this.#lateAt.filter(isRecent).length <= excusedChecks
  }
}
