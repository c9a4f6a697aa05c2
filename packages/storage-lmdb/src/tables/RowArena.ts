/**
 * Memory for the encoded rows of a checkpoint. Allocates a few large pieces, because many small buffers would cost more
 * than their content.
 */
import type { Entry } from "@distkv/core"
import { utf8Length } from "@distkv/core/internal"
import { encodeRow, sizeOfRow } from "./StateRows.ts"

const pieceBytes = 256 * 1024

export class RowArena {
  private piece = Buffer.alloc(0)
  private used = 0

  /**
   * Encodes an entry and passes views of its key and row to `use`. `checksum` is that of a value stored in `large`, or
   * null.
   */
  row(entry: Entry, checksum: number | null, use: (key: Buffer, row: Buffer) => void): void {
    const keyLength = utf8Length(entry.key)
    const size = sizeOfRow(keyLength, entry)
    if (this.used + size > this.piece.length) {
      this.piece = Buffer.allocUnsafeSlow(Math.max(pieceBytes, size))
      this.used = 0
    }
    const start = this.used
    const end = encodeRow(this.piece, start, keyLength, entry, checksum)
    this.used = end
    use(this.piece.subarray(start, start + keyLength), this.piece.subarray(start + keyLength, end))
  }
}
