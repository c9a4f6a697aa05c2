/**
 * The reads of a `tx` that have no answer yet. If its function returns before them, it probably lacks an `await`.
 *
 * Invariant (I253): a write that follows such a read at once is never left out of a commit; nothing is committed then.
 */
export class OpenReads {
  /** What was first written after the function had returned. */
  lateWrite: string | null = null
  /** The key or prefix of each read. */
  private readonly open = new Map<Promise<unknown>, unknown>()
  private hasReturned = false

  get isEmpty(): boolean {
    return this.open.size === 0
  }

  add(read: Promise<unknown>, key: unknown): void {
    this.open.set(read, key)
  }

  remove(read: Promise<unknown>): void {
    this.open.delete(read)
  }

  noteWrite(key: string | undefined): void {
    if (this.hasReturned) this.lateWrite ??= key === undefined ? "to tx" : JSON.stringify(key)
  }

  /** Waits for the open reads, for the code behind them, and for the reads of that. Returns the key of the first. */
  async settle(): Promise<string> {
    const [key] = this.open.values()
    this.hasReturned = true
    while (!this.isEmpty) {
      await Promise.allSettled(this.open.keys())
      await new Promise((resolve) => void setImmediate(resolve))
    }
    return String(key)
  }
}
