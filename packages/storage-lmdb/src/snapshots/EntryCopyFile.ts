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
import type { Entry, Key, Revision, Scan } from "@distkv/core"
import { readStoredRange, type TakeEntries } from "@distkv/core/internal"
import type { Sequence } from "../io/Failure.ts"
import { Turns } from "../io/Turns.ts"
import { PastRows } from "../tables/PastRows.ts"
import { scanRows } from "../tables/RowScans.ts"
import { decodeRowUnsafe, encodeRow, sizeOfRowInline } from "../tables/StateRows.ts"
import type { SnapshotFile } from "./SnapshotFile.ts"
import type { HeldView, View } from "./StateViews.ts"

const lengthBytes = 8
/** The maximum size of a piece of the file, without its last entry. */
const pieceBytes = 256 * 1024

export interface CopyOptions {
  readonly scan: Scan
  /** An earlier revision that can be read in the view; null for the view's own. */
  readonly at: Revision | null
  /** Copies that share it take turns, piece by piece. */
  readonly steps: Sequence
}

export class EntryCopyFile {
  private readonly file: SnapshotFile
  /** The offset of each piece that was written, and the end of the last one. */
  private readonly offsets: Array<number> = [0]
  private isOver = false
  private isCancelled = false
  private failure: unknown = null
  /** Resolves with the next piece, or at the end. */
  private progress = Promise.withResolvers<void>()
  /** Resolves when the writer has ended and released the view. */
  private readonly written: Promise<void>

  /** Starts to write the entries of the scan. */
  constructor(file: SnapshotFile, view: HeldView, options: CopyOptions) {
    this.file = file
    this.written = this.write(view, options).catch((cause: unknown) => {
      this.failure = cause
    }).finally(() => {
      view.release()
      this.isOver = true
      this.wake()
    })
  }

  /**
   * Begins to read at the first entry. The function returns the next entries, or null after the last one. It rejects if
   * they cannot be written or read.
   */
  read(): () => Promise<ReadonlyArray<Entry> | null> {
    const { offsets } = this
    let piece = 0
    return async () => {
      while (piece === offsets.length - 1 && !this.isOver) await this.progress.promise
      if (this.failure !== null) throw this.failure
      if (piece === offsets.length - 1) return null
      const start = offsets[piece++]!
      while ((offsets[piece + 1] ?? Infinity) - start <= pieceBytes) piece++
      const bytes = await this.file.read(start, offsets[piece]! - start)
      return decode(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length))
    }
  }

  /** Stops writing; resolves when the file is no longer used. */
  close(): Promise<void> {
    this.isCancelled = true
    return this.written
  }

  private async write(view: HeldView, { at, scan, steps }: CopyOptions): Promise<void> {
    const take = readView(view.use(), scan, at)
    /** Writes one piece. Returns true at the end of the range. */
    const step = async (): Promise<boolean> => {
      if (this.isCancelled) return true
      // Without its view the copy fails, so that a part does not appear complete.
      view.use()
      const turns = new Turns()
      const entries: Array<Entry> = []
      let bytes = 0
      const isDone = take((entry) => {
        const size = lengthBytes + sizeOfRowInline(Buffer.byteLength(entry.key), entry)
        entries.push(entry)
        bytes += size
        // Stop before the event loop has waited too long.
        return !turns.isOver(size) && bytes < pieceBytes
      })
      await turns.rest(() => this.append(encode(entries, bytes)))
      return isDone
    }
    while (!await steps.run(step));
  }

  private async append(piece: Buffer): Promise<void> {
    if (piece.length === 0) return
    await this.file.appendAll([piece])
    this.offsets.push(this.offsets.at(-1)! + piece.length)
    this.wake()
  }

  private wake(): void {
    this.progress.resolve()
    this.progress = Promise.withResolvers()
  }
}

const readView = ({ past, tables, transaction }: View, scan: Scan, at: Revision | null): TakeEntries => {
  const view = { transaction }
  const rows = new PastRows(tables, () => view)
  return readStoredRange(
    {
      scanUnsafe: (rest) => scanRows(tables, view, rest),
      deletedUnsafe: (rest) => rows.deleted(rest),
      entryAtUnsafe: (...search) => rows.entryAt(past!, ...search)
    },
    scan,
    at
  )
}

const encode = (entries: ReadonlyArray<Entry>, bytes: number): Buffer => {
  const piece = Buffer.allocUnsafe(bytes)
  let at = 0
  for (const entry of entries) {
    const keyLength = Buffer.byteLength(entry.key)
    const end = encodeRow(piece, at + lengthBytes, keyLength, entry, null)
    piece.writeUInt32LE(keyLength, at)
    piece.writeUInt32LE(end - at - lengthBytes - keyLength, at + 4)
    at = end
  }
  return piece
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
