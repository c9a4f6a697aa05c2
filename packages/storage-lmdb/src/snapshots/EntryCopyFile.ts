/**
 * A copy of a range in a file, so that a slow reader keeps neither memory nor LMDB's old pages. The rows are encoded as
 * in `kv`, each with its checksum, except that every value is inline:
 *
 * | size | what |
 * |---|---|
 * | 4 | length of the key |
 * | 4 | length of the row |
 * | … | the key and the row |
 *
 * The file is read while it is written, so the first entries are available at once. A copy fails if it reaches the
 * disk's reserve, because the log and the state need the rest.
 */
import type { Entry, Key, Scan } from "@distkv/core"
import type { RangeOptions } from "lmdb"
import type { Sequence } from "../io/Failure.ts"
import { Turns } from "../io/Turns.ts"
import { rangeOfScan } from "../lmdb/ScanRange.ts"
import { decodeRowUnsafe, encodeRow, sizeOfRowInline } from "../tables/StateRows.ts"
import type { View } from "./SnapshotBuild.ts"
import type { SnapshotFile } from "./SnapshotFile.ts"

const lengthBytes = 8
/** The maximum size of a piece of the file, without its last entry. */
const pieceBytes = 256 * 1024

/** Free space is checked again once this fraction of it may have been used. */
const partsOfSpace = 8

/** The disk budget of all copies. With separate budgets, they could fill the disk between two checks. */
export class CopySpace {
  private readonly spaceLeft: () => Promise<number>
  /** The bytes that may be written before free space is checked again. */
  private allowance = 0

  /** `spaceLeft` returns the free bytes above the disk's reserve. */
  constructor(spaceLeft: () => Promise<number>) {
    this.spaceLeft = spaceLeft
  }

  /** Checks free space again before the next write, because other files may have grown. */
  renew(): void {
    this.allowance = 0
  }

  /** Rejects if the disk has no room for more. */
  async take(bytes: number): Promise<void> {
    if (this.allowance <= 0) {
      const left = await this.spaceLeft()
      if (left <= 0) throw new Error("free disk space is below the reserve")
      this.allowance = left / partsOfSpace
    }
    this.allowance -= bytes
  }
}

export interface CopyOptions {
  readonly scan: Scan
  readonly space: CopySpace
  /** Copies that share it take turns, piece by piece. */
  readonly steps: Sequence
  /** True if the store is closing. The copy then fails, so that a partial copy does not appear complete. */
  readonly isClosing: () => boolean
  /** Called when the view is no longer needed. */
  readonly release: () => void
}

export class EntryCopyFile {
  private readonly file: SnapshotFile
  private readonly space: CopySpace
  /** The length of each piece that was written and not read yet. */
  private readonly pieces: Array<number> = []
  private readAt = 0
  private isOver = false
  private isCancelled = false
  private failure: unknown = null
  private wake: () => void = () => {}
  /** Resolves when the writer has ended and released the view. */
  readonly written: Promise<void>

  /** Starts to write the entries of the scan. */
  constructor(file: SnapshotFile, view: View, options: CopyOptions) {
    this.file = file
    this.space = options.space
    this.space.renew()
    this.written = this.write(view, options).catch((cause: unknown) => {
      this.failure = cause
    }).finally(() => {
      options.release()
      this.isOver = true
      this.wake()
    })
  }

  /** The next entries; null after the last one. Rejects if they cannot be written or read. */
  async next(): Promise<ReadonlyArray<Entry> | null> {
    while (this.pieces.length === 0 && !this.isOver) {
      await new Promise<void>((resolve) => {
        this.wake = resolve
      })
    }
    if (this.failure !== null) throw this.failure
    const length = this.pieces.shift()
    if (length === undefined) return null
    const bytes = await this.file.read(this.readAt, length)
    this.readAt += length
    return decode(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length))
  }

  /** Stops writing; resolves when the file is no longer used. */
  close(): Promise<void> {
    this.isCancelled = true
    return this.written
  }

  private async write({ tables, transaction }: View, { isClosing, scan, steps }: CopyOptions): Promise<void> {
    const findValue = scan.keysOnly ? null : tables.finder({ transaction })
    /** Writes one piece. Returns the rest of the range, or null at its end. */
    const step = async (range: RangeOptions): Promise<RangeOptions | null> => {
      if (this.isCancelled) return null
      if (isClosing()) throw new Error("the store is closing")
      const turns = new Turns()
      const rows: Array<Buffer> = []
      let bytes = 0
      let last: Buffer | null = null
      for (const { key, value } of tables.kv.getRange({ ...range, transaction })) {
        const entry = decodeRowUnsafe(key.toString() as Key, key, value, value.length, findValue)
        const row = encode(key.length, entry)
        rows.push(row)
        bytes += row.length
        // Stop before the event loop has waited too long.
        if (turns.isOver(row.length) || bytes >= pieceBytes) {
          last = key
          break
        }
      }
      await turns.rest(() => this.append(Buffer.concat(rows)))
      return last === null ? null : { ...range, start: last, exclusiveStart: true }
    }
    for (let rest = rangeOfScan(scan); rest !== null;) {
      const range = rest
      rest = await steps.run(() => step(range))
    }
  }

  private async append(piece: Buffer): Promise<void> {
    if (piece.length === 0) return
    await this.space.take(piece.length)
    await this.file.append(piece)
    this.pieces.push(piece.length)
    this.wake()
  }
}

const encode = (keyLength: number, entry: Entry): Buffer => {
  const bytes = Buffer.allocUnsafe(lengthBytes + sizeOfRowInline(keyLength, entry))
  bytes.writeUInt32LE(keyLength, 0)
  bytes.writeUInt32LE(bytes.length - lengthBytes - keyLength, 4)
  encodeRow(bytes, lengthBytes, keyLength, entry, null)
  return bytes
}

const decode = (piece: Buffer): ReadonlyArray<Entry> => {
  const entries: Array<Entry> = []
  for (let at = 0; at < piece.length;) {
    const keyAt = at + lengthBytes
    const rowAt = keyAt + piece.readUInt32LE(at)
    const end = rowAt + piece.readUInt32LE(at + 4)
    const key = piece.subarray(keyAt, rowAt)
    entries.push(decodeRowUnsafe(key.toString() as Key, key, piece.subarray(rowAt, end), end - rowAt, noLargeValues))
    at = end
  }
  return entries
}

const noLargeValues = () => undefined
