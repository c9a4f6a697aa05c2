/**
 * The bytes of a response that the connection has not taken yet.
 *
 * They are written in pieces, each after the one before was taken. Otherwise a large message would delay all other
 * calls of its connection, and fill the memory that Node allows a connection.
 */
import type { Status } from "./Status.ts"
import { smallBytes, type Wire } from "./Wire.ts"

export const pieceBytes: number = 256 * 1024
/** A stream should send no more while this much is waiting. */
const behindBytes = 64 * 1024

export class Outbox {
  /** The bytes that are queued or being written. */
  size = 0
  /** Set whenever the connection takes something. */
  hasMoved = false
  /** Called once, when the client is no longer behind. */
  onDrained: (() => void) | null = null
  readonly #wire: Wire
  readonly #onTaken: (bytes: number) => void
  #queue: Array<Uint8Array> = []
  #writing = 0
  #isScheduled = false
  #awaitsTurn = false
  #status: Status | null = null

  constructor(wire: Wire, onTaken: (bytes: number) => void) {
    this.#wire = wire
    this.#onTaken = onTaken
  }

  get isBehind(): boolean {
    return this.size >= behindBytes
  }

  /** The messages of one turn share a write. */
  add(bytes: Uint8Array): void {
    if (bytes.length === 0) return
    this.#queue.push(bytes)
    this.size += bytes.length
    if (this.#writing > 0 || this.#isScheduled) return
    this.#isScheduled = true
    queueMicrotask(() => {
      this.#isScheduled = false
      this.#write()
    })
  }

  /** Ends the response after all that was added. */
  end(status: Status): void {
    this.#status = status
    this.#write()
  }

  /** Forgets everything, because the client is gone. */
  clear(): void {
    this.#queue = []
    this.#status = this.onDrained = null
  }

  #write(): void {
    if (this.#writing > 0 || this.#awaitsTurn) return
    if (this.#queue.length === 0 || this.size <= smallBytes || this.#wire.awaitTurn === undefined) {
      return void this.#writePiece(pieceBytes)
    }
    this.#awaitsTurn = true
    this.#wire.awaitTurn((maxBytes) => this.#writePiece(Math.min(maxBytes, pieceBytes)))
  }

  #writePiece(maxBytes: number): number {
    this.#awaitsTurn = false
    const status = this.#status
    const piece = this.#takePiece(maxBytes)
    if (status !== null && this.#queue.length === 0) {
      this.#status = null
      this.#wire.end(status, piece)
    } else if (piece !== null) {
      this.#writing = piece.length
      this.#wire.write(piece, () => this.#goOn())
    }
    return piece?.length ?? 0
  }

  #goOn(): void {
    const bytes = this.#writing
    this.#writing = 0
    this.size -= bytes
    this.hasMoved = true
    this.#onTaken(bytes)
    this.#write()
    const { onDrained } = this
    if (onDrained === null || this.isBehind) return
    this.onDrained = null
    onDrained()
  }

  #takePiece(maxBytes: number): Uint8Array | null {
    const queue = this.#queue
    const first = queue[0]
    if (first === undefined) return null
    if (first.length > maxBytes) {
      queue[0] = first.subarray(maxBytes)
      return first.subarray(0, maxBytes)
    }
    let [count, bytes] = [1, first.length]
    while (count < queue.length && bytes + queue[count]!.length <= maxBytes) bytes += queue[count++]!.length
    const parts = queue.splice(0, count)
    return count === 1 ? first : Buffer.concat(parts, bytes)
  }
}
