/**
 * Reads of the past: the entry that a key had at an earlier revision.
 *
 * The search begins at the key's earliest later change that is known without reading the history. It then follows the
 * events backwards, since each one refers to the entry that it replaced.
 */
import type { DeletedKey, Entry, Key, PreviousEntry, Revision, Scan } from "@distkv/core"
import { untrustedData } from "@distkv/core/internal"
import { reading } from "../io/Failure.ts"
import type { PastMeta } from "../lmdb/MetaRows.ts"
import { rangeOfScan } from "../lmdb/ScanRange.ts"
import { deletedRevisionUnsafe } from "./DeletedRows.ts"
import { kept } from "./HistoryBlocks.ts"
import { HistoryReader, type Place, type ViewOptions } from "./HistoryReader.ts"
import type { FindValue } from "./LargeValues.ts"
import { decodeRowUnsafe } from "./StateRows.ts"
import type { StateTables } from "./StateTables.ts"

const doing = "the past cannot be read"
const noValue = new Uint8Array(0)

export class PastRows {
  readonly history: HistoryReader
  private readonly tables: StateTables
  private readonly view: () => ViewOptions
  private readonly findValue: FindValue
  /** The last result of `bytesAfter`. The leader repeats the call with each heartbeat. */
  private measured: { readonly past: PastMeta; readonly revision: Revision; readonly bytes: number } | null = null

  constructor(tables: StateTables, view: () => ViewOptions) {
    this.tables = tables
    this.view = view
    this.findValue = (keyBytes, revision, length) => tables.finder(view())(keyBytes, revision, length)
    this.history = new HistoryReader(tables, view)
  }

  /** As `PastStore.entryAtUnsafe`. `past` belongs to the state that is read. */
  entryAt(past: PastMeta, key: Key, at: Revision, keysOnly: boolean, from?: Revision): Entry | null | Revision {
    const keyBytes = Buffer.from(key)
    return reading(doing, () => {
      if (from !== undefined) return this.goBack(keyBytes, from, at, keysOnly)
      const present = this.present(key, keyBytes, true)
      if (present === undefined) {
        const deleted = deletedRevisionUnsafe(this.tables.deleted, keyBytes, this.view())
        return deleted === undefined || deleted <= at ? null : this.goBack(keyBytes, deleted, at, keysOnly)
      }
      const { createRevision, modRevision } = present
      if (modRevision <= at) return keysOnly ? present : this.present(key, keyBytes, false)!
      if (createRevision <= at) return this.goBack(keyBytes, modRevision, at, keysOnly)
      return createRevision > past.lastRebirth ? null : this.goBack(keyBytes, createRevision, at, keysOnly)
    })
  }

  /** The bytes that the events above a revision take. `past` belongs to the state that is read. */
  bytesAfter(past: PastMeta, revision: Revision): number {
    if (this.measured?.past !== past || this.measured.revision !== revision) {
      this.measured = { past, revision, bytes: past.bytes - reading(doing, () => this.history.bytesUpTo(revision)) }
    }
    return this.measured.bytes
  }

  /**
   * The deleted keys that have rows, in the order of the scan. After a large cut there may be a million that no read
   * needs. They are returned too, because only the caller can end its turn.
   */
  *deleted(scan: Scan): Generator<DeletedKey, void, undefined> {
    const range = rangeOfScan(scan)
    if (range === null) return
    const { deleted } = this.tables
    const rows = reading(doing, () => deleted.getRange({ ...range, ...this.view() })[Symbol.iterator]())
    try {
      while (true) {
        const found = reading(doing, () => {
          const { done, value } = rows.next()
          return done === true ? null : {
            key: value.key.toString() as Key,
            revision: deletedRevisionUnsafe(deleted, value.key, this.view(), value.value)!
          }
        })
        if (found === null) return
        yield found
      }
    } finally {
      rows.return?.()
    }
  }

  /** The value that the event at this place replaced. Throws `StorageFailed` if it is missing. */
  replacedValue({ block, index }: Place, { modRevision }: PreviousEntry): Uint8Array {
    const replaced = block.replaced(index)
    if (replaced.kept === kept.inline) return replaced.value
    const keyBytes = block.keyAt(index)
    if (replaced.kept === kept.large) {
      return block.large(keyBytes, modRevision, replaced.length, replaced.checksum, this.findValue)
    }
    return this.readEntry(keyBytes, modRevision).value
  }

  /** The entry that an event of the history set. */
  private readEntry(keyBytes: Buffer, revision: Revision): Entry {
    const found = this.history.find(revision, keyBytes)
    return found?.block.entry(found.index, this.findValue) ?? missing(keyBytes, revision)
  }

  private present(key: Key, keyBytes: Buffer, keysOnly: boolean): Entry | undefined {
    const found = this.tables.kv.getBinaryFast(keyBytes, this.view())
    if (found === undefined) return undefined
    return decodeRowUnsafe(key, keyBytes, found, found.length, keysOnly ? null : this.findValue)
  }

  /**
   * Searches from the event at `from`, which is after `at`, within its block. Returns the revision of the next event to
   * look at if that is in another block.
   */
  private goBack(keyBytes: Buffer, from: Revision, at: Revision, keysOnly: boolean): Entry | null | Revision {
    const first = this.history.find(from, keyBytes)
    if (first === null) return missing(keyBytes, from)
    const { block } = first
    for (let index = first.index;;) {
      const previous = block.previous(index)
      if (previous !== null && previous.modRevision <= at) {
        const value = keysOnly ? noValue : this.replacedValue({ block, index }, previous)
        return { key: keyBytes.toString() as Key, value, ...previous }
      }
      const next = previous === null
        ? block.before(index) ?? 0
        : previous.createRevision <= at
        ? previous.modRevision
        : previous.createRevision
      if (next <= at) return null
      index = block.find(next as Revision, keyBytes)
      if (index < 0) return next as Revision
    }
  }
}

const missing = (keyBytes: Buffer, revision: Revision): never => {
  throw untrustedData(`the event of key ${JSON.stringify(keyBytes.toString())} at revision ${revision} is missing`)
}
