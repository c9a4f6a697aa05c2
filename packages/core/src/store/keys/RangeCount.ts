/**
 * Counts the entries of a range as it was at one revision, over as many turns as that takes.
 *
 * Each part of the range is counted within one turn, so checkpoints and writes may go on between two calls. The caller
 * makes sure that the revision can still be read, as for `RangeAt`.
 */
import type { Key } from "../../domain/Entry.ts"
import type { KeyInterval } from "../../domain/KeyInterval.ts"
import type { Revision } from "../../domain/Position.ts"
import type { Scan } from "../../ports/StateStore.ts"
import { RangeAt, type RangeSource } from "./RangeAt.ts"

export class RangeCount {
  /** The entries found so far. */
  entries = 0
  private readonly source: RangeSource
  private readonly at: Revision
  /** The part of the range that is left. */
  private rest: Scan | null
  /** Keys of the last part that must be looked up one by one. */
  private doubtful: Array<Key> = []
  /** The revision from which the search for the last of them goes on. */
  private from: Revision | undefined
  /** Set if the store cannot count. */
  private scanned: RangeAt | null = null

  constructor(source: RangeSource, { from, to }: KeyInterval, at: Revision) {
    this.source = source
    this.at = at
    this.rest = { from, to, prefix: null, reverse: false, keysOnly: true }
  }

  /** Counts until the source's `work` has reached `most`. Returns true if the count is complete. */
  goOn(most: number): boolean {
    while (!this.isDone) {
      if (this.scanned !== null) return this.scanned.take(most, () => ++this.entries > 0) === "done"
      if (this.doubtful.length > 0) this.lookUp()
      else if (this.source.order(most)) this.countPart(this.rest!, most)
      if (this.source.work >= most) break
    }
    return this.isDone
  }

  private get isDone(): boolean {
    return this.rest === null && this.doubtful.length === 0
  }

  private countPart(rest: Scan, most: number): void {
    const part = this.source.countPart?.(rest, this.at, most) ?? null
    if (part === null) this.scanned = new RangeAt(this.source, rest, this.at)
    else {
      this.entries += part.count
      this.doubtful = [...part.doubtful]
      this.rest = part.next === null ? null : { ...rest, from: part.next }
    }
  }

  private lookUp(): void {
    const found = this.source.entryAt(this.doubtful.at(-1)!, this.at, true, this.from)
    this.from = typeof found === "number" ? found : undefined
    if (typeof found === "number") return
    this.doubtful.pop()
    if (found !== null) this.entries++
  }
}
