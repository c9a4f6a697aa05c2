/**
 * A copy of a range in a file, so that a slow reader keeps neither memory nor LMDB's old pages. The rows are encoded as
 * in `kv`, each with its checksum, except that every value is inline:
 *
 * | size | what |
 * |---|---|
 * | 4 | length of the key |
 * | 4 | length of the row |
 * | … | the key and the row |
 */
import type { Entry, Key } from "@distkv/core"
import { decodeRowUnsafe, encodeRow, sizeOfRowInline } from "../tables/StateRows.ts"
import type { SnapshotFile } from "./SnapshotFile.ts"
import { type Piece, pieceBytes } from "./ViewRange.ts"

const lengthBytes = 8

/** A place between two entries, with the bytes and the entries before it. */
interface Position {
  readonly offset: number
  readonly count: number
}

export class EntryCopyFile {
  private readonly file: SnapshotFile
  /** The beginnings of the pieces in which the file is read. */
  private readonly starts: Array<Position> = [{ offset: 0, count: 0 }]
  private end: Position = this.starts[0]!

  constructor(file: SnapshotFile) {
    this.file = file
  }

  get bytes(): number {
    return this.file.bytes
  }

  /** Rejects at the disk's reserve, because the log and the state need the rest. */
  async append(entries: ReadonlyArray<Entry>): Promise<void> {
    if (entries.length === 0) return
    const { end, starts } = this
    const bytes = encode(entries)
    await this.file.appendAll([bytes])
    this.end = { offset: end.offset + bytes.length, count: end.count + entries.length }
    if (end.count > 0 && this.end.offset - starts.at(-1)!.offset > pieceBytes) starts.push(end)
  }

  /** Reads the entries that follow the first `skipped` ones. */
  async read(skipped: number): Promise<Piece> {
    const index = this.findPiece(skipped)
    const [start, end] = [this.starts[index]!, this.starts[index + 1] ?? this.end]
    const bytes = await this.file.read(start.offset, end.offset - start.offset)
    const entries = decode(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length))
    if (entries.length !== end.count - start.count) throw new Error("its temporary file was cut short")
    return { entries: entries.slice(skipped - start.count), isLast: end === this.end }
  }

  remove(): Promise<void> {
    return this.file.remove()
  }

  /** The last piece that has at most `skipped` entries before it. */
  private findPiece(skipped: number): number {
    let [low, high] = [0, this.starts.length - 1]
    while (low < high) {
      const middle = Math.ceil((low + high) / 2)
      if (this.starts[middle]!.count <= skipped) low = middle
      else high = middle - 1
    }
    return low
  }
}

const encode = (entries: ReadonlyArray<Entry>): Buffer => {
  const bytes = entries.reduce((sum, one) => sum + lengthBytes + sizeOfRowInline(Buffer.byteLength(one.key), one), 0)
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
