/** Writes entries and events to the tables of a state, for a checkpoint or from a snapshot. */
import type { Entry, HistoryEvent, Revision } from "@distkv/core"
import type { Batch } from "../lmdb/Environment.ts"
import { BlockWriter, type Replaced } from "./HistoryBlocks.ts"
import { LargeValues } from "./LargeValues.ts"
import { RowArena } from "./RowArena.ts"
import type { StateTables } from "./StateTables.ts"

export class StateWriter {
  private readonly tables: StateTables
  private batch: Batch
  private arena = new RowArena()
  private readonly large: LargeValues
  private readonly blocks: BlockWriter

  /** With a readable past, `historyBytes` are those of all earlier events; null without it. */
  constructor(tables: StateTables, batch: Batch, historyBytes: number | null) {
    this.tables = tables
    this.batch = batch
    this.large = new LargeValues(tables.large)
    this.blocks = new BlockWriter((key, block) => this.batch.put(tables.history, key, block), historyBytes)
  }

  /** Continues in another batch and releases the previous one. */
  continueIn(batch: Batch): void {
    this.batch = batch
    this.arena = new RowArena()
    this.large.trim()
  }

  entry(entry: Entry): void {
    this.arena.row(entry, this.putLarge(entry), (key, row) => this.tables.put(this.batch, key, row))
  }

  /** The total size of all events, including those written before this writer was created. */
  get historyBytes(): number {
    return this.blocks.bytes
  }

  /** Adds the next event in order. With a readable past, also what it replaced and the key's last deletion. */
  event(event: HistoryEvent, replaced?: Replaced, before?: Revision): void {
    this.blocks.add(event, event.entry === null ? null : this.putLarge(event.entry), replaced, before)
  }

  /** Writes the last block of the history. */
  end(): void {
    this.blocks.flush()
  }

  /** Writes a large value and returns its checksum; null for a small value. */
  putLarge(entry: Entry): number | null {
    const checksum = this.large.put(this.batch, entry)
    if (checksum !== null) this.tables.hasLarge = true
    return checksum
  }
}
