/**
 * The sub-database `log`: one row per entry. The key is the index as u64 big-endian, the value is the unchanged record.
 */
import { entryAt, flawOfRecord, type LogEntry, type LogIndex, type Term, type TermRun } from "@distkv/core"
import { untrustedData } from "@distkv/core/internal"
import { reading } from "../io/Failure.ts"
import type { Batch, Environment, Rows } from "../lmdb/Environment.ts"

const keyBytes = 8
const twoTo32 = 2 ** 32

/** Encodes an index as a key, into `into` if given. */
const encodeIndex = (index: number, into: Buffer = Buffer.allocUnsafe(keyBytes)): Buffer => {
  into.writeUInt32BE(Math.floor(index / twoTo32), 0)
  into.writeUInt32BE(index >>> 0, 4)
  return into
}

const decodeIndex = (key: Buffer): number => key.readUInt32BE(0) * twoTo32 + key.readUInt32BE(4)

export class LogRows {
  private readonly rows: Rows
  /** LMDB copies the key of a read before it returns, so all reads share one buffer. */
  private readonly scratch = Buffer.allocUnsafe(keyBytes)

  constructor(environment: Environment) {
    this.rows = reading("the log cannot be read", () => environment.rows("log"))
  }

  /** The last index of a log that begins after `base`. Throws `StorageFailed` if an entry is missing. */
  lastUnsafe(base: LogIndex): LogIndex {
    const [first, last, count] = reading("the log cannot be read", () => [
      this.endUnsafe(false),
      this.endUnsafe(true),
      this.countUnsafe()
    ])
    if (first === null || last === null) return base
    if (last - first + 1 !== count || first !== base + 1) {
      throw damaged(`it holds ${count} entries from index ${first} to ${last}, but must begin after index ${base}`)
    }
    return last as LogIndex
  }

  /** Reads and checks the entry at an index within the log. Throws `StorageFailed`. */
  entryUnsafe(index: number): LogEntry {
    const found = reading("the log cannot be read", () => this.rows.getBinaryFast(encodeIndex(index, this.scratch)))
    if (found === undefined) throw damaged(`entry ${index} is missing`)
    // LMDB reuses this buffer for its next read. The copy is a plain array; a small one shares a slab.
    const slab = Buffer.allocUnsafe(found.length)
    const record = new Uint8Array(slab.buffer, slab.byteOffset, slab.length)
    record.set(found.subarray(0, slab.length))
    const flaw = flawOfRecord(record)
    if (flaw !== null) throw damaged(`the entry of index ${index}: ${flaw}`)
    const entry = entryAt(record)
    if (entry.index !== index) throw damaged(`entry ${entry.index} is in the place of entry ${index}`)
    return entry
  }

  /** The terms of the entries from `first` to `last`. Terms never decrease, so a search finds them with few reads. */
  termsUnsafe(first: LogIndex, last: LogIndex): ReadonlyArray<TermRun> {
    const runs: Array<TermRun> = []
    for (let index: number = first; index <= last;) {
      const { term } = this.entryUnsafe(index)
      const before = runs.at(-1)
      if (before !== undefined && term <= before.term) throw damaged(`the term drops to ${term} at index ${index}`)
      runs.push({ term, first: index as LogIndex })
      index = this.endOfTermUnsafe(index, last, term) + 1
    }
    return runs
  }

  put(batch: Batch, entries: ReadonlyArray<LogEntry>): void {
    for (const { index, record } of entries) {
      batch.put(this.rows, encodeIndex(index), Buffer.from(record.buffer, record.byteOffset, record.length))
    }
  }

  /** Removes the entries from `from` to `to`. */
  remove(batch: Batch, from: number, to: number): void {
    for (let index = from; index <= to; index++) batch.remove(this.rows, encodeIndex(index))
  }

  /** Removes all entries. */
  clear(batch: Batch): void {
    batch.clear(this.rows)
  }

  /** The last index up to `last` that has the same term as `index`. */
  private endOfTermUnsafe(index: number, last: number, term: Term): number {
    let low = index
    let step = 1
    // The doubling steps find the end of a short term quickly, even in a long log.
    while (low + step <= last && this.entryUnsafe(low + step).term === term) {
      low += step
      step *= 2
    }
    let high = Math.min(low + step, last + 1)
    while (low + 1 < high) {
      const middle = Math.floor((low + high) / 2)
      if (this.entryUnsafe(middle).term === term) low = middle
      else high = middle
    }
    return low
  }

  private endUnsafe(reverse: boolean): number | null {
    for (const key of this.rows.getKeys({ reverse, limit: 1 })) {
      if (key.length !== keyBytes) throw damaged(`it has a key of ${key.length} bytes`)
      return decodeIndex(key)
    }
    return null
  }

  private countUnsafe(): number {
    const stats: { readonly entryCount?: number } = this.rows.getStats()
    return stats.entryCount ?? 0
  }
}

const damaged = (why: string) => untrustedData(`the log is damaged: ${why}`)
