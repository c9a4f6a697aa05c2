/**
 * Writes the events of a readable past and the deleted keys, for a checkpoint or from a snapshot. The caller says how
 * each replaced value is kept.
 */
import type { Entry, HistoryEvent, Revision } from "@distkv/core"
import type { PastMeta } from "../lmdb/MetaRows.ts"
import { DeletedRows } from "./DeletedRows.ts"
import { elsewhere, elsewhereLarge, kept, type Replaced } from "./HistoryBlocks.ts"
import { isLarge, isLargeLength } from "./LargeValues.ts"
import type { StateTables } from "./StateTables.ts"
import type { StateWriter } from "./StateWriter.ts"

/** How an event refers to a value of this length that another event of the history has. */
export const linkTo = (length: number): Replaced => isLargeLength(length) ? elsewhereLarge(length) : elsewhere

export class PastWriter {
  readonly deleted: DeletedRows
  private readonly writer: StateWriter
  private readonly before: PastMeta
  /** The lowest revision that can be read. */
  private readonly floor: number
  private lastRebirth: Revision

  /** `past` is the metadata before the events; `writer` must have been created with `past.bytes`. */
  constructor(tables: StateTables, writer: StateWriter, past: PastMeta, compactRevision: Revision) {
    this.writer = writer
    this.deleted = new DeletedRows(tables.deleted, tables.hasDeleted)
    this.before = past
    this.lastRebirth = past.lastRebirth
    this.floor = Math.max(past.since, compactRevision)
  }

  /** The past including the events written so far. */
  get past(): PastMeta {
    return { ...this.before, lastRebirth: this.lastRebirth, bytes: this.writer.historyBytes }
  }

  /** Adds the next event in order, which must be above the lowest revision that can be read. */
  event(event: HistoryEvent, replaced: Replaced): void {
    const { key, revision } = event
    let before: Revision | undefined
    if (event.previous === null) {
      before = event.before ?? this.deleted.getUnsafe(key)
      if (before !== undefined && before <= this.floor) before = undefined
      if (before !== undefined) this.lastRebirth = revision
      this.deleted.remove(key)
    }
    if (event.entry === null) this.deleted.put(key, revision)
    this.writer.event(event, replaced, before)
  }

  /** Keeps a replaced value with the event that replaced it. */
  keep(entry: Entry): Replaced {
    const { value } = entry
    return isLarge(value)
      ? { kept: kept.large, value: elsewhere.value, length: value.length, checksum: this.writer.putLarge(entry)! }
      : { kept: kept.inline, value, length: value.length, checksum: 0 }
  }
}
