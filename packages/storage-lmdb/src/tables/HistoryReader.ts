/** Finds events in the blocks of the history, and keeps the blocks that were read last. */
import type { EventPage, HistoryEvent, HistoryPlace, Key, Revision } from "@distkv/core"
import { placeAfter } from "@distkv/core/internal"
import type { RangeOptions, Transaction } from "lmdb"
import { HistoryBlock, revisionOfBlock } from "./HistoryBlock.ts"
import { blockKey } from "./HistoryBlocks.ts"
import type { FindValue } from "./LargeValues.ts"
import type { StateTables } from "./StateTables.ts"

/** Number of verified blocks in the cache. */
const keptBlocks = 8

/** The place of an event. */
export interface Place {
  readonly block: HistoryBlock
  readonly index: number
}

export type ViewOptions = { readonly transaction: Transaction } | undefined

/** A block never changes, so cached blocks stay valid while the tables hold the current state. */
export class HistoryReader {
  private readonly tables: StateTables
  private readonly view: () => ViewOptions
  private readonly findValue: FindValue
  /** Ordered from least to most recently used. */
  private readonly blocks: Array<HistoryBlock> = []
  /** The blocks that begin within one revision, for a revision of many events. */
  private spread: { readonly revision: Revision; readonly keys: ReadonlyArray<Buffer> } | null = null
  /** Which of those blocks has each key, for a revision whose events are not in key order. */
  private unordered: { readonly revision: Revision; readonly blockOf: ReadonlyMap<string, Buffer> } | null = null

  /** `view` returns the view to read in, if any. All methods throw `StorageFailed` for damaged blocks. */
  constructor(tables: StateTables, view: () => ViewOptions) {
    this.tables = tables
    this.view = view
    this.findValue = (keyBytes, revision, length) => tables.finder(view())(keyBytes, revision, length)
  }

  /** The first event with at least this revision. */
  firstFrom(revision: Revision): HistoryEvent | undefined {
    const start = blockKey(revision, 0)
    // The block that begins at or before the revision may contain it; otherwise the next block begins with the event.
    for (const range of [{ start, reverse: true, limit: 1 }, { start, limit: 1 }]) {
      const [key] = this.keys(range)
      if (key === undefined) continue
      const block = this.read(key)
      const place = block.seekRevision(revision)
      if (place < block.length) return block.event(place, this.findValue)
    }
    return undefined
  }

  /** As `eventsUnsafe` of the store. It looks at the events of one block. */
  page({ position, revision }: HistoryPlace, most: number, wanted: (key: Key) => boolean): EventPage {
    const start = blockKey(revision, position)
    for (const range of [{ start, reverse: true, limit: 1 }, { start, limit: 1 }]) {
      const [key] = this.keys(range)
      if (key === undefined) continue
      const block = this.read(key)
      const first = block.placeFrom(revision, position)
      if (first === block.length) continue
      const end = Math.min(block.length, first + most)
      const events: Array<HistoryEvent> = []
      for (let i = first; i < end; i++) {
        if (wanted(block.keyAt(i).toString() as Key)) events.push(block.event(i, this.findValue))
      }
      const last = { revision: block.revisionAt(end - 1), position: block.positionAt(end - 1) }
      return { events, next: placeAfter(last, end < block.length ? block.revisionAt(end) : this.blockAfter(key)) }
    }
    return { events: [], next: null }
  }

  /** The revision with which the next block begins. */
  private blockAfter(key: Buffer): Revision | undefined {
    const [, next] = this.keys({ start: key, limit: 2 })
    return next === undefined ? undefined : revisionOfBlock(next) as Revision
  }

  /** The event of one key at exactly this revision. */
  findEvent(revision: Revision, keyBytes: Buffer): HistoryEvent | undefined {
    const found = this.find(revision, keyBytes)
    return found?.block.event(found.index, this.findValue)
  }

  /** The place of a key's event at exactly this revision; null if there is none. */
  find(revision: Revision, keyBytes: Buffer): Place | null {
    const [first] = this.keys({ start: blockKey(revision, 0), reverse: true, limit: 1 })
    const found = this.findIn(first, revision, keyBytes)
    if (found !== null) return found
    if (this.unordered?.revision === revision) return this.findUnordered(revision, keyBytes)
    const keys = this.blocksWithin(revision)
    // A range delete changes its keys in order, so mostly one of few blocks has the key.
    let low = 0
    let high = keys.length
    while (low < high) {
      const middle = (low + high) >> 1
      if (this.read(keys[middle]!).compareKey(0, keyBytes) <= 0) low = middle + 1
      else high = middle
    }
    const likely = this.findIn(keys[low - 1], revision, keyBytes)
    if (likely !== null) return likely
    if (keys.length > keptBlocks) return this.findUnordered(revision, keyBytes)
    for (const key of keys) {
      const place = this.findIn(key, revision, keyBytes)
      if (place !== null) return place
    }
    return null
  }

  /** A txn may delete its ranges in any order. Its blocks are read once for all keys. */
  private findUnordered(revision: Revision, keyBytes: Buffer): Place | null {
    if (this.unordered?.revision !== revision) {
      const blockOf = new Map<string, Buffer>()
      for (const key of this.blocksWithin(revision)) {
        const block = this.read(key)
        const end = block.seekRevision(revision + 1)
        for (let i = 0; i < end; i++) blockOf.set(block.keyAt(i).toString("latin1"), key)
      }
      this.unordered = { revision, blockOf }
    }
    return this.findIn(this.unordered.blockOf.get(keyBytes.toString("latin1")), revision, keyBytes)
  }

  /** The total size of the events up to a revision; 0 if the blocks do not record it. */
  bytesUpTo(revision: Revision): number {
    const start = blockKey(revision + 1, 0)
    const [key = this.keys({ start, limit: 1 })[0]] = this.keys({ start, reverse: true, limit: 1 })
    if (key === undefined) return 0
    const block = this.read(key)
    return block.bytesBefore(block.seekRevision(revision + 1))
  }

  /** The keys of blocks, as `getKeys` returns them. */
  keys(range: RangeOptions): ReadonlyArray<Buffer> {
    return [...this.tables.history.getKeys({ ...range, ...this.view() })]
  }

  read(key: Buffer): HistoryBlock {
    const { blocks } = this
    const at = blocks.findIndex((block) => block.key.equals(key))
    const block = at < 0 ? this.load(key) : blocks.splice(at, 1)[0]!
    blocks.push(block)
    if (blocks.length > keptBlocks) blocks.shift()
    return block
  }

  private load(key: Buffer): HistoryBlock {
    return new HistoryBlock(key, this.tables.readBlock(key, this.view()))
  }

  private findIn(key: Buffer | undefined, revision: Revision, keyBytes: Buffer): Place | null {
    if (key === undefined) return null
    const block = this.read(key)
    const index = block.find(revision, keyBytes)
    return index < 0 ? null : { block, index }
  }

  private blocksWithin(revision: Revision): ReadonlyArray<Buffer> {
    if (this.spread?.revision === revision) return this.spread.keys
    const keys = this.keys({ start: blockKey(revision, 1), end: blockKey(revision + 1, 0) })
    this.spread = { revision, keys }
    return keys
  }
}
