/**
 * What the function of a transaction may still wait for: the reads of its `tx`, and the values that it prepares, such
 * as the `ops` of a job. If it returns before them, it probably lacks an `await`.
 *
 * Invariant (I253): a write that follows one of these at once is never left out of a commit; nothing is committed then.
 */
export class OpenReads {
  /** For each, the words that name it in a warning. */
  private readonly open = new Map<Promise<unknown>, () => string>()

  private get isEmpty(): boolean {
    return this.open.size === 0
  }

  add(read: Promise<unknown>, describe: () => string): void {
    this.open.set(read, describe)
  }

  remove(read: Promise<unknown>): void {
    this.open.delete(read)
  }

  /** Waits for the code behind all reads, and for the reads of that. Names the first that was open, or returns null. */
  async settle(): Promise<string | null> {
    // The code behind an answered read may be some microtasks away. This lets it run, without a turn of the event loop.
    if (this.isEmpty) await new Promise((resolve) => process.nextTick(resolve))
    if (this.isEmpty) return null
    const [describe] = this.open.values()
    while (!this.isEmpty) {
      await Promise.allSettled(this.open.keys())
      await new Promise((resolve) => void setImmediate(resolve))
    }
    return describe!()
  }
}
