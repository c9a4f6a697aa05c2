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
  /** How many of the five bytes before the body have arrived. */
  private headBytes = 0
  private length = 0
  private kind = 0
  /** The start of a body that arrives in pieces. */
  private pieces: Array<Uint8Array> = []
  private held = 0

  /** `onFrame` returns false to stop reading. */
  constructor(limit: number, onFrame: (kind: number, body: Uint8Array) => boolean) {
    this.limit = limit
    this.onFrame = onFrame
  }

  /** Processes received bytes. Returns the reason if they violate the format, after which nothing more may be read. */
  push(chunk: Buffer): string | null {
    const end = chunk.length
    for (let at = 0; at < end;) {
      if (this.headBytes < 4) {
        this.length = this.length * 256 + chunk[at++]!
        if (++this.headBytes < 4) continue
        if (this.length === 0) return "an empty frame"
        if (this.length > this.limit) return `a frame of ${this.length} bytes, more than the maximum of ${this.limit}`
        continue
      }
      if (this.headBytes === 4) {
        this.kind = chunk[at++]!
        this.headBytes++
      }
      const missing = this.length - 1 - this.held
      if (missing > end - at) {
        if (at < end) this.pieces.push(chunk.subarray(at))
        this.held += end - at
        return null
      }
      if (!this.onFrame(this.kind, this.complete(chunk.subarray(at, at += missing)))) return null
    }
    return null
  }

  /** Returns the body that ends with this piece, and begins the next frame. */
  private complete(last: Buffer): Buffer {
    this.headBytes = this.length = 0
    if (this.held === 0) return last
    const body = Buffer.concat([...this.pieces, last])
    this.pieces = []
    this.held = 0
    return body
  }
}
