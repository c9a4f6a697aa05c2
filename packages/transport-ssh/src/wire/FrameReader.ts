/**
 * Splits the bytes of a lane into frames: the length as u32 big-endian, then that many bytes, of which the first is the
 * kind.
 *
 * The length is checked before the frame is buffered, so that a peer cannot make this node hold more than one frame. A
 * frame that arrived in one piece is passed on without a copy.
 */
export class FrameReader {
  /** The current maximum size of a frame. */
  limit: number
  private readonly onFrame: (kind: number, body: Uint8Array) => boolean
  private pieces: Array<Buffer> = []
  private held = 0
  /** The length of the frame being received; -1 until its length has been read. */
  private wanted = -1

  /** `onFrame` returns false to stop reading. */
  constructor(limit: number, onFrame: (kind: number, body: Uint8Array) => boolean) {
    this.limit = limit
    this.onFrame = onFrame
  }

  /** Processes received bytes. Returns the reason if they violate the format, after which nothing more may be read. */
  push(chunk: Buffer): string | null {
    this.pieces.push(chunk)
    this.held += chunk.length
    while (true) {
      if (this.wanted < 0) {
        if (this.held < 4) return null
        this.wanted = this.take(4).readUInt32BE(0)
        if (this.wanted === 0) return "an empty frame"
        if (this.wanted > this.limit) return `a frame of ${this.wanted} bytes, more than the maximum of ${this.limit}`
      }
      if (this.held < this.wanted) return null
      // The kind of a large frame arrives with the length, in another piece than the body.
      const kind = this.take(1)[0] ?? 0
      const body = this.take(this.wanted - 1)
      this.wanted = -1
      if (!this.onFrame(kind, body)) return null
    }
  }

  /** Removes and returns the next `length` bytes, which must have arrived. */
  private take(length: number): Buffer {
    this.held -= length
    const first = this.pieces[0] ?? Buffer.alloc(0)
    if (first.length > length) {
      this.pieces[0] = first.subarray(length)
      return first.subarray(0, length)
    }
    if (first.length === length) {
      this.pieces.shift()
      return first
    }
    const all = Buffer.concat(this.pieces)
    this.pieces = all.length > length ? [all.subarray(length)] : []
    return all.subarray(0, length)
  }
}
