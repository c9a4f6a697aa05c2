/**
 * Finds the entries of a range delete in parts, because ten thousand rows are too many for one turn. No command is
 * applied in between, so all parts are of one state, even if a checkpoint succeeds meanwhile.
 */
import type { Entry } from "../../domain/Entry.ts"
import type { Scan } from "../../ports/StateStore.ts"
import type { KeyValueView } from "./KeyValue.ts"
import type { Prepared, PreparedSource } from "./Prepared.ts"

/** The first entries of these scans: those that a `RangeSearch` has prepared, or else the same ones, read at once. */
export const takeFirst = (
  view: Pick<KeyValueView, "found" | "scan">,
  scans: ReadonlyArray<Scan>,
  most: number
): ReadonlyArray<Entry> => {
  if (view.found !== undefined) return view.found
  const found: Array<Entry> = []
  for (const scan of scans) {
    for (const entry of view.scan(scan)) if (found.push(entry) === most) return found
  }
  return found
}

export class RangeSearch implements Prepared {
  /** In key order. It has at most one entry more than the limit, which shows that the range has more. */
  private readonly found: Array<Entry> = []
  private readonly source: PreparedSource
  private readonly limit: number
  /** What is left to search, in key order. */
  private readonly scans: Array<Scan>

  constructor(source: PreparedSource, scans: ReadonlyArray<Scan>, limit: number) {
    this.source = source
    this.scans = [...scans]
    this.limit = limit
  }

  /** True if all entries were found. */
  get isDone(): boolean {
    return this.scans.length === 0 || this.found.length > this.limit
  }

  shown({ eventAt, get, metadata, scan }: KeyValueView): KeyValueView {
    return { eventAt, get, metadata, scan, found: this.found }
  }

  /** Continues until the source's `work` has reached `most`, or all entries were found. */
  goOn(most: number): void {
    const { found, scans, source } = this
    if (this.isDone || !source.order(most)) return
    for (; scans.length > 0; scans.shift()) {
      for (const entry of source.scan(scans[0]!)) {
        if (found.push(entry) > this.limit) return
        source.ends.prefetch(entry)
        if (source.work < most) continue
        // The lowest key after that of the entry.
        scans[0] = { ...scans[0]!, from: `${entry.key}\0` }
        return
      }
    }
  }
}
