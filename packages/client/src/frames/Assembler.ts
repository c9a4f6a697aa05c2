/** Puts large frames together from their pieces. */
import { FrameReader } from "./FrameReader.ts"
import { frameHeadBytes, MalformedFrame, maxLargeFrames, pieceBytes } from "./Frames.ts"

export class Assembler {
  readonly #open = new Map<number, { readonly bytes: Uint8Array; at: number }>()

  get isEmpty(): boolean {
    return this.#open.size === 0
  }

  has(id: number): boolean {
    return this.#open.has(id)
  }

  /** Takes a Begin frame. `admit` gets the size and the first byte of the body, and returns false to ignore it. */
  begin(frame: FrameReader, admit: (size: number, first: number) => boolean): void {
    const piece = frame.rest()
    if (this.#open.size === maxLargeFrames || this.#open.has(frame.id)) {
      throw new MalformedFrame("too many large frames are under way")
    }
    if (piece.length !== pieceBytes - frameHeadBytes) throw new MalformedFrame("a piece has the wrong size")
    const head = new DataView(piece.buffer, piece.byteOffset, frameHeadBytes)
    const size = head.getUint32(0, true)
    if (size <= piece.length || head.getUint32(5, true) !== frame.id) {
      throw new MalformedFrame("a large frame has an invalid head")
    }
    if (!admit(size, piece[frameHeadBytes]!)) return
    const bytes = new Uint8Array(frameHeadBytes + size)
    bytes.set(piece)
    this.#open.set(frame.id, { bytes, at: piece.length })
  }

  /** Takes a Piece frame, and returns the large frame if it is complete. Pieces of an unknown frame are ignored. */
  add(frame: FrameReader): FrameReader | null {
    const large = this.#open.get(frame.id)
    if (large === undefined) return null
    const piece = frame.rest()
    if (piece.length !== Math.min(pieceBytes - frameHeadBytes, large.bytes.length - large.at)) {
      throw new MalformedFrame("a piece has the wrong size")
    }
    large.bytes.set(piece, large.at)
    large.at += piece.length
    if (large.at < large.bytes.length) return null
    this.#open.delete(frame.id)
    const whole = new FrameReader(large.bytes)
    whole.next()
    return whole
  }

  /** Forgets an incomplete frame. Returns the size of its body, or 0 if there was none. */
  drop(id: number): number {
    const large = this.#open.get(id)
    this.#open.delete(id)
    return large === undefined ? 0 : large.bytes.length - frameHeadBytes
  }
}
