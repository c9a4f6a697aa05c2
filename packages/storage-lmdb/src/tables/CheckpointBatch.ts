/**
 * Encodes a checkpoint into one batch, in short turns. The tables show the state before the checkpoint until the batch
 * is committed.
 *
 * An event's replaced value is not copied if the event that set it is near (`Links.ts`). Otherwise the value comes from
 * the key's row, before this checkpoint changes it.
 */
import type { Checkpoint, HistoryEvent, Key, Revision, StateMeta } from "@distkv/core"
import { keepsPast, untrustedData } from "@distkv/core/internal"
import { IndexWriter } from "../expiry/IndexWriter.ts"
import { reading } from "../io/Failure.ts"
import { Turns } from "../io/Turns.ts"
import { Batch } from "../lmdb/Environment.ts"
import type { PastMeta } from "../lmdb/MetaRows.ts"
import { elsewhere, type Replaced } from "./HistoryBlocks.ts"
import { HistorySweep, removeBlocks, type Swept } from "./HistorySweep.ts"
import { largeKey, partsOfLargeKey } from "./LargeValues.ts"
import { beyondReach, Links } from "./Links.ts"
import { linkTo, PastWriter } from "./PastWriter.ts"
import { changeSessionRow } from "./SessionRows.ts"
import { decodeRowUnsafe, replacedInRow } from "./StateRows.ts"
import type { StateTables } from "./StateTables.ts"
import { StateWriter } from "./StateWriter.ts"

const doing = "the state cannot be read"

/** The state before a checkpoint. */
export interface Before {
  readonly tables: StateTables
  readonly position: StateMeta | null
  /** Null if no past was kept. */
  readonly past: PastMeta | null
  /** False if the tables lack the index of expiring keys. */
  readonly isIndexed: boolean
}

export class CheckpointBatch {
  readonly batch: Batch = new Batch()
  private readonly turns = new Turns()
  private readonly tables: StateTables
  private readonly before: Before
  private readonly checkpoint: Checkpoint
  private readonly writer: StateWriter
  /** Null if the state has no readable past. */
  private readonly past: PastWriter | null
  private readonly links: Links
  /** The progress of the history's sweep; null without a readable past. */
  swept: Swept | null = null

  /** `checkpoint` must not change until the batch is committed. */
  constructor(before: Before, checkpoint: Checkpoint) {
    const { compactRevision, membership } = checkpoint.meta
    this.before = before
    this.tables = before.tables
    this.checkpoint = checkpoint
    const hasPast = keepsPast(membership)
    const swept = before.position?.compactRevision ?? 0 as Revision
    const past = before.past ?? { since: compactRevision, lastRebirth: 0 as Revision, bytes: 0, swept }
    this.writer = new StateWriter(this.tables, this.batch, hasPast ? past.bytes : null)
    this.past = hasPast ? new PastWriter(this.tables, this.writer, past, compactRevision) : null
    this.links = new Links(past)
  }

  /** Encodes everything except the position. Returns the past after the checkpoint. */
  async encode(): Promise<PastMeta | null> {
    const { batch, checkpoint: { rows, sessions }, past, tables, turns, writer } = this
    for (const [key, entry] of rows) {
      if (entry === null) tables.remove(batch, key)
      else writer.entry(entry)
      if (turns.isOver(entry?.value.length)) await turns.next()
    }
    if (past === null) await this.addEvents()
    else await this.addPast(past)
    writer.end()
    const index = this.before.isIndexed ? new IndexWriter(tables) : null
    for (const row of sessions) {
      changeSessionRow(batch, tables.sessions, row)
      index?.change(batch, row)
      if (turns.isOver()) await turns.next()
    }
    index?.end(batch, this.checkpoint.meta.applied.index)
    return past === null ? null : { ...past.past, ...this.links.meta, swept: this.swept!.swept }
  }

  /** The history without a readable past, for a checkpoint during the replay of a log of 0.1.0. */
  private async addEvents(): Promise<void> {
    const { batch, checkpoint: { history, meta: { compactRevision } }, tables, turns, writer } = this
    removeBlocks(tables, batch, compactRevision)
    await this.cutValues()
    for (const event of history) {
      if (event.revision > compactRevision) writer.event(event)
      // Otherwise the history still contains the value.
      if ((event.previous?.modRevision ?? 0) <= compactRevision) tables.removeReplaced(batch, event)
      if (turns.isOver(event.entry?.value.length)) await turns.next()
    }
  }

  private async addPast(past: PastWriter): Promise<void> {
    const { batch, checkpoint: { history, meta: { compactRevision } }, links, tables, turns, writer } = this
    const unlinked = beyondReach(past.past.since, compactRevision)
    const sweep = new HistorySweep(tables, past.deleted, batch, turns, history.length)
    this.swept = await sweep.run(past.past, compactRevision)
    for (const event of history) {
      links.advance(event.revision, writer.historyBytes)
      if (event.revision > compactRevision) {
        past.event(event, this.replacedBy(past, event))
      } else {
        // A later event may refer to the value of this one.
        if (event.revision > unlinked) writer.event(event)
        if (event.previous === null) past.deleted.remove(event.key)
        else tables.removeReplaced(batch, event)
      }
      if (turns.isOver(event.entry?.value.length)) await turns.next()
    }
    past.deleted.flush(batch)
  }

  /** How the event keeps the value that it replaced. */
  private replacedBy(past: PastWriter, { key, previous, revision }: HistoryEvent): Replaced {
    if (previous === null) return elsewhere
    const { modRevision, valueBytes } = previous
    const isLinked = this.links.reaches(modRevision)
    if (isLinked && valueBytes !== undefined) return linkTo(valueBytes)
    // A range delete does not know the lengths of the values that it deletes.
    const stored = this.storedValue(past, key, modRevision)
    if (stored !== null) return isLinked ? linkTo(stored.length) : stored
    // An earlier event of this checkpoint set the value.
    const entry = findEvent(this.checkpoint.history, modRevision, key)?.entry
    if (entry === undefined || entry === null) {
      throw untrustedData(`the value of key ${JSON.stringify(key)} that revision ${revision} replaced is missing`)
    }
    return isLinked ? linkTo(entry.value.length) : past.keep(entry)
  }

  /** The value in a key's row; null if the row is not of this revision. */
  private storedValue(past: PastWriter, key: Key, revision: Revision): Replaced | null {
    const { tables } = this
    const keyBytes = Buffer.from(key)
    return reading(doing, () => {
      const row = tables.kv.getBinaryFast(keyBytes)
      if (row === undefined || decodeRowUnsafe(key, keyBytes, row, row.length, null).modRevision !== revision) {
        return null
      }
      return replacedInRow(row, row.length) ??
        past.keep(decodeRowUnsafe(key, keyBytes, row, row.length, tables.finder()))
    })
  }

  /**
   * Without a readable past: removes large values that only the history up to the compact revision contained, and keeps
   * those that their keys still have. If a key changes in this checkpoint, its events remove the value.
   */
  private async cutValues(): Promise<void> {
    const { tables: { kv, large }, turns } = this
    const firstCut = (this.before.position?.compactRevision ?? 0) + 1
    const range = { start: largeKey(firstCut), end: largeKey(this.checkpoint.meta.compactRevision + 1) }
    for (const rowKey of reading(doing, () => [...large.getKeys(range)])) {
      const [setAt, keyBytes] = partsOfLargeKey(rowKey)
      const isPresent = reading(doing, () => {
        const row = kv.getBinaryFast(keyBytes)
        return row !== undefined &&
          decodeRowUnsafe(keyBytes.toString() as Key, keyBytes, row, row.length, null).modRevision === setAt
      })
      if (!isPresent) this.batch.remove(large, rowKey)
      if (turns.isOver()) await turns.next()
    }
  }
}

/** The event of a key at exactly this revision. */
const findEvent = (history: Checkpoint["history"], revision: Revision, key: Key): HistoryEvent | undefined => {
  let low = 0
  let high = history.length
  while (low < high) {
    const middle = (low + high) >> 1
    if (history.at(middle)!.revision < revision) low = middle + 1
    else high = middle
  }
  for (let event = history.at(low); event?.revision === revision; event = history.at(++low)) {
    if (event.key === key) return event
  }
  return undefined
}
