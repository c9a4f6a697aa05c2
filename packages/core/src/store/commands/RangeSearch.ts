/**
 * Finds the entries of a range delete in parts, because ten thousand rows are too many for one turn. No command is
 * applied in between, so all parts are of one state, even if a checkpoint succeeds meanwhile.
 */
import { type KeyRange, maxDeleteRange } from "../../domain/Command.ts"
import type { Entry } from "../../domain/Entry.ts"
import type { LogIndex } from "../../domain/Position.ts"
import type { Scan } from "../../ports/StateStore.ts"
import type { Overlay } from "../keys/Overlay.ts"
import { rangeOf } from "./DeleteRange.ts"
import type { KeyValueView } from "./KeyValue.ts"
import type { Prepared } from "./Prepared.ts"

export class RangeSearch implements Prepared {
  readonly index: LogIndex
  /** In order of their keys, and at most one more than may be deleted. */
  readonly found: Array<Entry> = []
  private readonly overlay: Overlay
  private scan: Scan
  private done = false

  constructor(overlay: Overlay, index: LogIndex, range: KeyRange) {
    this.overlay = overlay
    this.index = index
    this.scan = rangeOf(range)
  }

  /** True if all entries were found. */
  get isDone(): boolean {
    return this.done
  }

  /** A scan returns the entries found. */
  shown({ eventAt, get, metadata }: KeyValueView): KeyValueView {
    return { eventAt, get, metadata, scan: () => this.found }
  }

  /** Continues until the overlay's `work` has reached `most`, or all entries were found. */
  goOn(most: number): void {
    const { found, overlay } = this
    if (this.done || !overlay.order(most)) return
    for (const entry of overlay.scan(this.scan)) {
      found.push(entry)
      if (found.length > maxDeleteRange) break
      if (overlay.work < most) continue
      // The lowest key after that of the entry.
      this.scan = { ...this.scan, from: `${entry.key}\0` }
      return
    }
    this.done = true
  }
}
