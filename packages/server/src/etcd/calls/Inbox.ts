/** Cuts the bytes of a request into messages. */
import { prefixBytes } from "../wire/Framing.ts"
import { Status, unimplemented } from "./Status.ts"

const compressed = unimplemented("compressed messages are not supported; switch off the client's compression")

export class Inbox {
  /** The bytes that it holds, counting a message as whole from its prefix on. */
  held = 0
  #chunks: Array<Uint8Array> = []
  #size = 0
  /** A message that arrives in several chunks is copied together, so that a chunk of one byte costs only that. */
  #partial: Buffer | null = null
  #filled = 0

  get isEmpty(): boolean {
    return this.#size === 0 && this.#partial === null
  }

  add(chunk: Uint8Array): void {
    if (chunk.length === 0) return
    // Chunks queue up only while the call is paused.
    if (this.#chunks.length >= 64) this.#chunks = [Buffer.concat(this.#chunks)]
    this.#chunks.push(chunk)
    this.#size += chunk.length
    this.#count()
  }

  /** The next message, or null if it is not complete. */
  take(maxBytes: number): Uint8Array | Status | null {
    const message = this.#partial === null ? this.#begin(maxBytes) : this.#fill(this.#partial)
    this.#count()
    return message
  }

  #begin(maxBytes: number): Uint8Array | Status | null {
    if (this.#size < prefixBytes) return null
    if (this.#chunks[0]!.length < prefixBytes) this.#chunks = [Buffer.concat(this.#chunks)]
    const first = this.#chunks[0]!
    if (first[0] !== 0) return compressed
    const length = first[1]! * 2 ** 24 + (first[2]! << 16 | first[3]! << 8 | first[4]!)
    if (length > maxBytes) {
      return new Status("ResourceExhausted", `grpc: received message larger than max (${length} vs. ${maxBytes})`)
    }
    const end = prefixBytes + length
    if (first.length >= end) {
      this.#drop(end)
      return first.subarray(prefixBytes, end)
    }
    this.#drop(prefixBytes)
    this.#filled = 0
    return this.#fill(this.#partial = Buffer.allocUnsafe(length))
  }

  #fill(partial: Buffer): Uint8Array | null {
    while (this.#filled < partial.length) {
      const piece = this.#chunks[0]?.subarray(0, partial.length - this.#filled)
      if (piece === undefined) return null
      partial.set(piece, this.#filled)
      this.#filled += piece.length
      this.#drop(piece.length)
    }
    this.#partial = null
    return partial
  }

  /** Drops bytes of the first chunk. */
  #drop(bytes: number): void {
    const first = this.#chunks[0]!
    if (bytes === first.length) this.#chunks.shift()
    else this.#chunks[0] = first.subarray(bytes)
    this.#size -= bytes
  }

  #count(): void {
    this.held = this.#size + (this.#partial?.length ?? 0)
  }
}
