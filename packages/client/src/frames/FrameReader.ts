/** Reads the frames of a message, and their fields. It throws `MalformedFrame` instead of reading beyond a frame. */
import { copyBytes, frameHeadBytes, MalformedFrame } from "./Frames.ts"

const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true })

/** Up to this size, it pays to look if a text is ASCII. */
const shortText = 128
const hasBuffer = typeof Buffer === "function"

export class FrameReader {
  /** The head of the current frame. */
  kind = 0
  id = 0
  readonly #bytes: Uint8Array
  readonly #view: DataView
  #buffer: Buffer | undefined
  #at = 0
  #end = 0

  constructor({ buffer, byteOffset, length }: Uint8Array) {
    // The message may be a `Buffer`, whose `slice` does not copy.
    this.#bytes = new Uint8Array(buffer, byteOffset, length)
    this.#view = new DataView(buffer, byteOffset, length)
  }

  /** The size of the message. */
  get size(): number {
    return this.#bytes.length
  }

  /** The unread bytes of the current frame. */
  get left(): number {
    return this.#end - this.#at
  }

  /** Moves to the next frame. Returns false at the end of the message. */
  next(): boolean {
    this.#at = this.#end
    this.#end = this.#bytes.length
    if (this.left === 0) return false
    const at = this.#skip(frameHeadBytes)
    const size = this.#view.getUint32(at, true)
    if (size > this.left) throw new MalformedFrame("a frame is longer than its message")
    this.kind = this.#bytes[at + 4]!
    this.id = this.#view.getUint32(at + 5, true)
    this.#end = this.#at + size
    return true
  }

  u8(): number {
    return this.#bytes[this.#skip(1)]!
  }

  u32(): number {
    return this.#view.getUint32(this.#skip(4), true)
  }

  f64(): number {
    return this.#view.getFloat64(this.#skip(8), true)
  }

  /** The element of a table whose index is the next byte. */
  oneOf<A>(table: ReadonlyArray<A>): A {
    const element = table[this.u8()]
    if (element === undefined) throw new MalformedFrame("a frame has an unknown code")
    return element
  }

  /** A copy, which keeps no message alive. */
  copy(size: number): Uint8Array {
    return copyBytes(this.#bytes, this.#skip(size), this.#at)
  }

  /** The rest of the frame, as a view of the message. */
  rest(): Uint8Array {
    return this.#bytes.subarray(this.#skip(this.left), this.#at)
  }

  utf8(size: number): string {
    const bytes = this.#bytes
    const from = this.#skip(size)
    const to = this.#at
    if (hasBuffer && size <= shortText) {
      let bits = 0
      for (let at = from; at < to; at++) bits |= bytes[at]!
      this.#buffer ??= Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
      if (bits < 0x80) return this.#buffer.toString("latin1", from, to)
    }
    try {
      return decoder.decode(bytes.subarray(from, to))
    } catch {
      throw new MalformedFrame("a text is not UTF-8")
    }
  }

  text(): string {
    return this.utf8(this.#view.getUint16(this.#skip(2), true))
  }

  /** Returns the place of the bytes that it skips. */
  #skip(size: number): number {
    const at = this.#at
    if (size > this.#end - at) throw new MalformedFrame("a frame ends too early")
    this.#at = at + size
    return at
  }
}
