/** Reads of the last checkpoint, within one turn. All throw `StorageFailed`. */
import type {
  Entry,
  EventPage,
  HistoryEvent,
  HistoryPlace,
  Key,
  LogId,
  Revision,
  Scan,
  StateMeta,
  StoredMetadata
} from "@distkv/core"
import { StorageFailed } from "@distkv/core"
import type { RangeOptions } from "lmdb"
import { reading } from "../io/Failure.ts"
import { startAfter } from "../snapshots/SnapshotBuild.ts"
import type { ViewOptions } from "./HistoryReader.ts"
import type { FindValue } from "./LargeValues.ts"
import type { PastRows } from "./PastRows.ts"
import { scanRows } from "./RowScans.ts"
import { sessionRowUnsafe } from "./SessionRows.ts"
import { decodeRowUnsafe, valueLengthOfRow } from "./StateRows.ts"
import type { StateTables } from "./StateTables.ts"

const doing = "the state cannot be read"

export const wasDiscarded = "this node has discarded its state to make room for a snapshot"

const sessionRowsAtOnce = 64

interface ReadState {
  readonly tables: StateTables
  readonly view: ViewOptions
  readonly position: StateMeta | null
  readonly pastRows: PastRows
  readonly discardedFor: LogId | null
}

export class StateReads {
  private readonly state: ReadState

  constructor(state: ReadState) {
    this.state = state
  }

  getUnsafe(key: Key): Entry | undefined {
    this.checkPresent()
    return this.rowUnsafe(key, this.findValue)
  }

  metadataUnsafe(key: Key): StoredMetadata | undefined {
    this.checkPresent()
    const keyBytes = Buffer.from(key)
    return reading(doing, () => {
      const found = this.state.tables.kv.getBinaryFast(keyBytes, this.state.view)
      if (found === undefined) return undefined
      const row = decodeRowUnsafe(key, keyBytes, found, found.length, null)
      return { ...row, valueBytes: valueLengthOfRow(found, found.length) }
    })
  }

  scanUnsafe(scan: Scan): Iterable<Entry> {
    this.checkPresent()
    return scanRows(this.state.tables, this.state.view, scan, { isUrgent: true })
  }

  eventAtUnsafe(revision: Revision, key?: Key): HistoryEvent | undefined {
    this.checkPresent()
    const compactRevision = this.state.position?.compactRevision ?? 0
    const { history } = this.state.pastRows
    return reading(doing, () =>
      key === undefined
        ? history.firstFrom(Math.max(revision, compactRevision + 1) as Revision)
        : revision <= compactRevision
        ? undefined
        : history.findEvent(revision, Buffer.from(key)))
  }

  eventsUnsafe(place: HistoryPlace, most: number, wanted: (key: Key) => boolean): EventPage {
    this.checkPresent()
    const first = ((this.state.position?.compactRevision ?? 0) + 1) as Revision
    const from = place.revision < first ? { revision: first, position: 0 } : place
    return reading(doing, () => this.state.pastRows.history.page(from, most, wanted))
  }

  /** An LMDB iterator must not outlive a turn of the event loop, so each one reads only a few rows, as copies. */
  *sessionsUnsafe(): Generator<Uint8Array, void, undefined> {
    let after: Buffer | null = null
    while (true) {
      const range: RangeOptions = { ...startAfter(after), limit: sessionRowsAtOnce, ...this.state.view }
      const rows = reading(doing, () => [...this.state.tables.sessions.getRange(range)])
      for (const { key, value } of rows) yield sessionRowUnsafe(key, value)
      if (rows.length < sessionRowsAtOnce) return
      after = rows.at(-1)!.key
    }
  }

  private rowUnsafe(key: Key, findValue: FindValue | null): Entry | undefined {
    const keyBytes = Buffer.from(key)
    return reading(doing, () => {
      const found = this.state.tables.kv.getBinaryFast(keyBytes, this.state.view)
      return found === undefined ? undefined : decodeRowUnsafe(key, keyBytes, found, found.length, findValue)
    })
  }

  private readonly findValue: FindValue = (keyBytes, revision, length) =>
    this.state.tables.finder(this.state.view)(keyBytes, revision, length)

  private checkPresent(): void {
    if (this.state.discardedFor !== null) throw new StorageFailed({ message: `${doing}: ${wasDiscarded}` })
  }
}
