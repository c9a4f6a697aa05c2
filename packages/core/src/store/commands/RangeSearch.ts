/**
 * Finds the entries of a range delete in parts, because ten thousand rows are too many for one turn. No command is
 * applied in between, so all parts are of one state, even if a checkpoint succeeds meanwhile.
 */
import type { Entry } from "../../domain/Entry.ts"
import type { Scan } from "../../ports/StateStore.ts"
import type { KeyValueView } from "./KeyValue.ts"
import type { Prepared, PreparedSource } from "./Prepared.ts"

export class RangeSearch implements Prepared {
  /** In key order. It has at most one entry more than the limit, which shows that the range has more. */
  private readonly found: Array<Entry> = []
  private readonly source: PreparedSource
  private readonly limit: number
  private scan: Scan
  private done = false

  constructor(source: PreparedSource, scan: Scan, limit: number) {
    this.source = source
    this.scan = scan
    this.limit = limit
  }

  /** True if all entries were found. */
  get isDone(): boolean {
    return this.done
  }

  /** A scan returns the entries found. */
  shown({ eventAt, get, metadata }: KeyValueView): KeyValueView {
    return { eventAt, get, metadata, scan: () => this.found }
  }

  /** Continues until the source's `work` has reached `most`, or all entries were found. */
  goOn(most: number): void {
    const { found, source } = this
    if (this.done || !source.order(most)) return
    for (const entry of source.scan(this.scan)) {
      found.push(entry)
      if (found.length > this.limit) break
      source.ends.prefetch(entry)
      if (source.work < most) continue
      // The lowest key after that of the entry.
      this.scan = { ...this.scan, from: `${entry.key}\0` }
      return
    }
    this.done = true
  }
}
