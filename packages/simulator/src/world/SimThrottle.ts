/**
 * A volume's limit of write operations a second, as clouds have it. The log and the state share it, in the order in
 * which their writes begin. So a sync of the log waits for all pages of a checkpoint that began before it.
 */
export class SimThrottle {
  operationsPerSecond = Number.POSITIVE_INFINITY
  /** The longest time that a write has waited for earlier ones, in milliseconds. Tests may reset it. */
  longestWaitMs = 0
  private freeAt = 0

  /** Queues so many operations. Returns the milliseconds until they are done. */
  reserve(now: number, operations: number): number {
    if (this.operationsPerSecond === Number.POSITIVE_INFINITY) return 0
    this.longestWaitMs = Math.max(this.longestWaitMs, this.freeAt - now)
    this.freeAt = Math.max(this.freeAt, now) + 1000 * operations / this.operationsPerSecond
    return this.freeAt - now
  }
}
