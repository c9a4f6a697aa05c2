/** Writes the fields of frames into a buffer that grows. */
import { copyBytes } from "./Frames.ts"

const encoder = new TextEncoder()

/** Up to this length, a loop over ASCII is faster than the encoder. */
const shortText = 48
const firstCapacity = 1024
/** A larger buffer is not kept for the next message. */
const keptCapacity = 128 * 1024

export class FrameWriter {
  /** The number of bytes written. */
  at = 0
  #bytes = new Uint8Array(firstCapacity)
  #view = new DataView(this.#bytes.buffer)

  u8(value: number): void {
    this.#reserve(1)
    this.#bytes[this.at++] = value
  }

  u32(value: number): void {
    this.#reserve(4)
    this.#view.setUint32(this.at, value, true)
    this.at += 4
  }

  f64(value: number): void {
    this.#reserve(8)
    this.#view.setFloat64(this.at, value, true)
    this.at += 8
  }

  /** Fills in a number that was not known when its place was written. */
  setU32(at: number, value: number): void {
    this.#view.setUint32(at, value, true)
  }

  raw(bytes: Uint8Array): void {
    this.#reserve(bytes.length)
    this.#bytes.set(bytes, this.at)
    this.at += bytes.length
  }

  /** Writes UTF-8 without its size, and returns the size. */
  utf8(text: string): number {
    const { length } = text
    this.#reserve(3 * length)
    const bytes = this.#bytes
    const { at } = this
    let size = 0
    if (length <= shortText) {
      for (let code = 0; size < length && (code = text.charCodeAt(size)) < 0x80; size++) bytes[at + size] = code
    }
    if (size < length) size = encoder.encodeInto(text, bytes.subarray(at)).written
    this.at += size
    return size
  }

  /** For texts that are known to have less than 64 KiB. */
  text(text: string): void {
    this.#reserve(2)
    const at = this.at
    this.at += 2
    const size = this.utf8(text)
    this.#view.setUint16(at, size, true)
  }

  /** Removes the bytes from `from` on, and returns them in a buffer of their own. */
  cut(from: number): Uint8Array {
    const bytes = copyBytes(this.#bytes, from, this.at)
    this.truncate(from)
    return bytes
  }

  truncate(size: number): void {
    this.at = size
    if (this.#bytes.length > keptCapacity) this.#resize(size + firstCapacity)
  }

  #reserve(size: number): void {
    const needed = this.at + size
    if (needed > this.#bytes.length) this.#resize(Math.max(needed + firstCapacity, 2 * this.#bytes.length))
  }

  #resize(capacity: number): void {
    const bytes = new Uint8Array(capacity)
    bytes.set(this.#bytes.subarray(0, this.at))
    this.#bytes = bytes
    this.#view = new DataView(bytes.buffer)
  }
}
