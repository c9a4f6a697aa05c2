/**
 * Decodes a received snapshot into a generation of tables, in many small commits, so that checkpoints of the current
 * state can run in between.
 */
import {
  type HistoryEvent,
  type Key,
  type Revision,
  type SnapshotHeader,
  SnapshotReader,
  type SnapshotRow
} from "@distkv/core"
import { keepsPast, linkReach, pastOf, snapshotVersion } from "@distkv/core/internal"
import { IndexWriter } from "../expiry/IndexWriter.ts"
import { Turns } from "../io/Turns.ts"
import { Batch } from "../lmdb/Environment.ts"
import type { PastMeta } from "../lmdb/MetaRows.ts"
import { elsewhere } from "../tables/HistoryBlocks.ts"
import { isLarge } from "../tables/LargeValues.ts"
import { linkTo, PastWriter } from "../tables/PastWriter.ts"
import { putSessionRow } from "../tables/SessionRows.ts"
import type { StateTables } from "../tables/StateTables.ts"
import { StateWriter } from "../tables/StateWriter.ts"
import type { NextBytes } from "./SnapshotArrival.ts"

/** Approximate size of one commit, in changes and in bytes. */
const commitRows = 2000
const commitBytes = 2 * 1024 * 1024

/** The metadata read from a snapshot. */
export interface Filled {
  readonly header: SnapshotHeader
  /** Null without a readable past. */
  readonly past: PastMeta | null
}

/** Old lengths are dropped once this many are stored. */
const maxLengths = 65_536

/**
 * The lengths of the large values that events set. A snapshot has each value once: an event that replaced one a little
 * later comes without it.
 */
class LargeLengths {
  private readonly lengths = new Map<Key, { readonly revision: Revision; readonly length: number }>()
  private most = maxLengths

  note({ entry, key, revision }: HistoryEvent): void {
    const { lengths } = this
    if (entry === null || !isLarge(entry.value)) {
      lengths.delete(key)
      return
    }
    lengths.set(key, { revision, length: entry.value.length })
    if (lengths.size <= this.most) return
    for (const [old, set] of lengths) if (revision - set.revision > linkReach) lengths.delete(old)
    this.most = Math.max(maxLengths, 2 * lengths.size)
  }

  /** The length of the key's last value; 0 for a small one. */
  of(key: Key): number {
    return this.lengths.get(key)?.length ?? 0
  }
}

/** Writes the rows of one snapshot. */
class Installation {
  private readonly tables: StateTables
  private batch: Batch
  private bytes = 0
  private writer: StateWriter
  private past: PastWriter | null = null
  private readonly lengths = new LargeLengths()
  private readonly index: IndexWriter

  constructor(tables: StateTables, batch: Batch) {
    this.tables = tables
    this.batch = batch
    this.writer = new StateWriter(tables, batch, null)
    this.index = new IndexWriter(tables)
  }

  /** True if the batch is large enough for a commit. */
  get isFull(): boolean {
    const rows = this.batch.size + (this.past?.deleted.size ?? 0)
    return rows >= commitRows || this.bytes >= commitBytes
  }

  begin(header: SnapshotHeader, version: number): void {
    if (!keepsPast(header.membership)) return
    // Events of version 1 lack the replaced value.
    const since = version === snapshotVersion ? header.revision : pastOf(header)
    const { batch, tables } = this
    this.writer = new StateWriter(tables, batch, 0)
    const past = { since, lastRebirth: 0 as Revision, bytes: 0, swept: header.compactRevision }
    this.past = new PastWriter(tables, this.writer, past, since)
  }

  /** Continues in another batch. The present one must be committed before the next row. */
  continueIn(batch: Batch): void {
    this.past?.deleted.flush(this.batch)
    this.index.flush(this.batch)
    this.batch = batch
    this.writer.continueIn(batch)
    this.bytes = 0
  }

  take(row: SnapshotRow): void {
    if (row._tag === "Entry") {
      this.writer.entry(row.entry)
      this.bytes += row.entry.value.length
    } else if (row._tag === "Event") {
      this.takeEvent(row.event, row.replaced)
      this.bytes += row.event.key.length + (row.event.entry?.value.length ?? 0) + (row.replaced?.length ?? 0)
    } else {
      putSessionRow(this.batch, this.tables.sessions, row.row)
      this.index.add(this.batch, row.row)
      this.bytes += row.row.length
    }
  }

  end(header: SnapshotHeader): PastMeta | null {
    this.index.end(this.batch, header.last.index)
    this.writer.end()
    this.past?.deleted.flush(this.batch)
    return this.past?.past ?? null
  }

  private takeEvent(event: HistoryEvent, replaced: Uint8Array | undefined): void {
    const { past } = this
    const { key, previous, revision } = event
    if (past === null || revision <= past.past.since) this.writer.event(event)
    else if (previous === null) past.event(event, elsewhere)
    else if (replaced === undefined) past.event(event, linkTo(this.lengths.of(key)))
    else past.event(event, past.keep({ key, value: replaced, ...previous }))
    if (past !== null) this.lengths.note(event)
  }
}

/**
 * Fills `tables`, which must be empty, from a snapshot. Throws `MalformedSnapshot` if the snapshot is invalid;
 * the content of `tables` is then useless.
 */
export const fillTables = async (
  next: NextBytes,
  tables: StateTables,
  commit: (batch: Batch) => Promise<void>
): Promise<Filled> => {
  let batch = new Batch()
  const installation = new Installation(tables, batch)
  const reader = new SnapshotReader({
    header: (header) => installation.begin(header, reader.version),
    row: (row) => installation.take(row)
  })
  const turns = new Turns()
  for (let piece = await next(); piece !== null; piece = await next()) {
    reader.push(piece)
    if (installation.isFull) {
      const full = batch
      batch = new Batch()
      installation.continueIn(batch)
      await commit(full)
    }
    if (turns.isOver(piece.length)) await turns.next()
  }
  const { header } = reader.end()
  const past = installation.end(header)
  await commit(batch)
  return { header, past }
}
