/**
 * The reads of a `tx` that have no answer yet. If its function returns before them, it probably lacks an `await`.
 *
 * Invariant (I253): a write that follows a read at once is never left out of a commit; nothing is committed then.
 */
export class OpenReads {
  /** What was first written after the function had returned. */
  lateWrite: string | null = null
  hasRead = false
  /** The key or prefix of each read. */
  private readonly open = new Map<Promise<unknown>, unknown>()
  private hasReturned = false

  private get isEmpty(): boolean {
    return this.open.size === 0
  }

  add(read: Promise<unknown>, key: unknown): void {
    this.hasRead = true
    this.open.set(read, key)
  }

  remove(read: Promise<unknown>): void {
    this.open.delete(read)
  }

  noteWrite(key: string | undefined): void {
    if (this.hasReturned) this.lateWrite ??= key === undefined ? "to tx" : JSON.stringify(key)
  }

  /**
   * Waits for the code behind all reads, and for the reads of that. Returns the key of the first read that was open,
   * or null.
   */
  async settle(): Promise<string | null> {
    this.hasReturned = true
    // The code behind an answered read may be some microtasks away. This lets it run, without a turn of the event loop.
    if (this.isEmpty) await new Promise((resolve) => process.nextTick(resolve))
    if (this.isEmpty) return null
    const [key] = this.open.values()
    while (!this.isEmpty) {
      await Promise.allSettled(this.open.keys())
      await new Promise((resolve) => void setImmediate(resolve))
    }
    return String(key)
  }
}
