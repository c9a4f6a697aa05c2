/**
 * Removes the rows that a cut of the history makes obsolete: large values that the cut events replaced, the rows of
 * deleted keys, and the blocks of the events.
 *
 * Passing a change to LMDB takes microseconds of the event loop, and a cut can leave a million rows. So one batch
 * removes a limited number of them, and later batches continue. Reads are not affected: they begin at the compact
 * revision, and need none of these rows.
 */
import type { Key, Revision } from "@distkv/core"
import type { RangeOptions } from "lmdb"
import { reading } from "../io/Failure.ts"
import { Turns } from "../io/Turns.ts"
import type { Batch } from "../lmdb/Environment.ts"
import type { PastMeta } from "../lmdb/MetaRows.ts"
import { DeletedRows } from "./DeletedRows.ts"
import { HistoryBlock, revisionOfBlock } from "./HistoryBlock.ts"
import { blockKey } from "./HistoryBlocks.ts"
import { HistoryReader } from "./HistoryReader.ts"
import { largeKey } from "./LargeValues.ts"
import { beyondReach, unlinkedUpTo } from "./Links.ts"
import type { StateTables } from "./StateTables.ts"

const doing = "the history cannot be read"

/** Approximate number of rows that one batch removes. */
export const sweptAtOnce = 4096
/**
 * The blocks that a batch without events reads, and removes. Each may take a read from the disk, and a small checkpoint
 * that took seconds would look like a stalled disk.
 */
export const blocksAtOnce = 256
/** A block holds more events than this, unless their values are so large that a checkpoint has only a few. */
const eventsPerBlock = 8

/**
 * Removes the blocks whose events are all at or below `revision`. The last block that begins there may reach beyond it,
 * so it stays; reads skip its older events. Returns false if there are more.
 */
export const removeBlocks = (
  { history }: StateTables,
  batch: Batch,
  revision: number,
  most: number = sweptAtOnce
): boolean => {
  const end = blockKey(revision + 1, 0)
  const keys = reading(doing, () => [...history.getKeys({ end, limit: most + 1 })])
  for (const key of keys.slice(0, -1)) batch.remove(history, key)
  return keys.length <= most
}

export interface Swept {
  /** As in `PastMeta`. */
  readonly swept: Revision
  /** False if there is more to remove. */
  readonly isDone: boolean
  /** True if it removes events that are few revisions but many bytes below the cut. That needs `formats.nearLinks`. */
  readonly isWithinReach: boolean
}

export class HistorySweep {
  private readonly tables: StateTables
  private readonly deleted: DeletedRows
  private readonly batch: Batch
  private readonly turns: Turns
  private readonly maxBlocks: number
  private removed = 0

  /** The caller flushes `deleted` into the batch. With `newEvents`, it sweeps more, so that it keeps up. */
  constructor(tables: StateTables, deleted: DeletedRows, batch: Batch, turns: Turns, newEvents: number = 0) {
    this.maxBlocks = Math.min(sweptAtOnce, blocksAtOnce + Math.ceil(newEvents / eventsPerBlock))
    this.tables = tables
    this.deleted = deleted
    this.batch = batch
    this.turns = turns
  }

  /** Adds the next removals to the batch. `past` is the metadata before the batch. */
  async run(past: PastMeta, compactRevision: Revision): Promise<Swept> {
    const swept = await this.sweepEvents(past.swept, past.since, compactRevision)
    const history = new HistoryReader(this.tables, () => undefined)
    const unlinked = reading(doing, () => unlinkedUpTo(past, compactRevision, (at) => history.bytesUpTo(at)))
    const areBlocksGone = removeBlocks(this.tables, this.batch, Math.min(swept, unlinked), this.maxBlocks)
    const isWithinReach = unlinked > beyondReach(past.since, compactRevision)
    return { swept, isDone: swept === compactRevision && areBlocksGone, isWithinReach }
  }

  /** Returns the revision up to which all obsolete rows are removed. */
  private async sweepEvents(before: Revision, since: Revision, compactRevision: Revision): Promise<Revision> {
    if (before >= compactRevision || (!this.tables.hasLarge && !this.deleted.mayHave)) return compactRevision
    const from = before + 1
    const start = blockKey(from, 0)
    let key = this.keyIn({ start, reverse: true }) ?? this.keyIn({ start })
    let blocks = 0
    while (key !== undefined && revisionOfBlock(key) <= compactRevision) {
      // A revision of several blocks is finished first, or it would begin anew each time.
      const reached = revisionOfBlock(key) - 1
      const isFull = ++blocks > this.maxBlocks || this.removed >= sweptAtOnce
      if (isFull && reached >= from) return reached as Revision
      const block = this.read(key)
      this.sweepBlock(block, from, since, compactRevision)
      if (this.turns.isOver(block.bytes.length)) await this.turns.next()
      key = this.keyIn({ start: key, exclusiveStart: true })
    }
    return compactRevision
  }

  private sweepBlock(block: HistoryBlock, from: number, since: Revision, compactRevision: Revision): void {
    const { batch, deleted, tables } = this
    const end = block.seekRevision(compactRevision + 1)
    for (let i = block.seekRevision(from); i < end; i++) {
      const revision = block.revisionAt(i)
      if (block.isDeletion(i) && deleted.mayHave) {
        const key = block.keyAt(i).toString() as Key
        if (deleted.getUnsafe(key) === revision) {
          deleted.remove(key)
          this.removed++
        }
      }
      // Events from before the past do not say if the value was large.
      if (!tables.hasLarge || (revision > since && !block.hasReplacedLarge(i))) continue
      const previous = block.previous(i)
      if (previous === null) continue
      batch.remove(tables.large, largeKey(previous.modRevision, block.keyAt(i)))
      this.removed++
    }
  }

  private keyIn(range: RangeOptions): Buffer | undefined {
    return reading(doing, () => [...this.tables.history.getKeys({ ...range, limit: 1 })])[0]
  }

  private read(key: Buffer): HistoryBlock {
    return new HistoryBlock(key, reading(doing, () => this.tables.readBlock(key)))
  }
}

/** A sweep in a batch of its own. */
export const sweepAlone = async (
  tables: StateTables,
  batch: Batch,
  past: PastMeta,
  compactRevision: Revision
): Promise<Swept> => {
  const deleted = new DeletedRows(tables.deleted, tables.hasDeleted)
  const swept = await new HistorySweep(tables, deleted, batch, new Turns()).run(past, compactRevision)
  deleted.flush(batch)
  return swept
}
