/** What one client has not read yet. A large published message is one buffer for all the sockets that send it. */
import type { Hold, Output, PublishedRange, Text } from "../forwarding/Messages.ts"
import { findReference, measureReferred, skipReference } from "../forwarding/ReplyReference.ts"
import { largeBytes, release } from "../protocol/LargeBuffers.ts"
import type { ClientBuffers } from "./ClientBuffers.ts"
import { readStepBytes, sharedMessageBytes } from "./Limits.ts"

/** What Node needs to keep one write waiting. */
const writeOverheadBytes = 256

/** A text counts once, however many clients wait with it. */
export interface Piece {
  readonly text: Text
  /** Its writes on open connections, and those on any socket, which may still use the memory after it is destroyed. */
  writes: number
  users: number
}

export interface OutputTarget {
  /** Returns true if the system has taken a string at once. Otherwise it calls `written` later, when that is done. */
  readonly write: (text: Text, written: () => void) => boolean
  /** The owner is to be told that the client has read so much. */
  readonly reportRead: (bytes: number) => void
  /** Is called after each write that had to wait. */
  readonly onWritten: () => void
  readonly now: () => number
}

export const toPiece = (text: Text): Piece => ({ text, writes: 0, users: 0 })

const free = ({ text }: Piece): void => {
  if (typeof text !== "string" && text.length >= largeBytes) release(new Uint8Array(text.buffer))
}

/** A socket would copy a string. Smaller messages stay strings, since one write for many of them is cheaper. */
export const shareMessage = (text: Text): Piece =>
  toPiece(typeof text === "string" && text.length >= sharedMessageBytes ? Buffer.from(text, "latin1") : text)

/** The size of an `Output` as its client gets it. */
export const measureOutput = (output: Output<Text>, messages: ReadonlyArray<Piece>): number => {
  let bytes = output.texts[0].length + measureReferred(output)
  if (output.published === undefined) return bytes
  for (const [, first, count] of output.published) {
    for (let i = first; i < first + count; i++) bytes += messages[i]!.text.length
  }
  return bytes
}

/** Puts the messages of an `Output` in their places between its replies. */
const arrangeOutput = (
  text: Text,
  published: ReadonlyArray<PublishedRange>,
  messages: ReadonlyArray<Piece>
): Array<Piece> => {
  const replies = typeof text === "string" ? text : text.toString("latin1")
  const pieces: Array<Piece> = []
  let [small, offset] = ["", 0]
  for (const [at, first, count] of published) {
    small += replies.slice(offset, offset = at)
    for (const message of messages.slice(first, first + count)) {
      if (typeof message.text === "string") small += message.text
      else {
        pieces.push(toPiece(small), message)
        small = ""
      }
    }
  }
  return [...pieces, toPiece(small + replies.slice(offset))]
}

export class ClientOutput {
  unreadBytes = 0
  /** When the client last read something, or had nothing to read. */
  readAt = 0
  /** The last one, until the next `Output`. */
  held: Hold<Text> | undefined
  readonly #buffers: ClientBuffers
  readonly #target: OutputTarget
  readonly #waiting = new Set<{ readonly piece: Piece }>()
  #unreportedBytes = 0

  constructor(buffers: ClientBuffers, target: OutputTarget) {
    this.#buffers = buffers
    this.#target = target
  }

  /** The memory that its output keeps in use, perhaps together with other clients. */
  get bytes(): number {
    return this.unreadBytes + this.#waiting.size * writeOverheadBytes
  }

  /** `messages` are those of the same packet. Returns false if it refers to replies that are not held. */
  writeOutput(output: Output<Text>, messages: ReadonlyArray<Piece>): boolean {
    const { held } = this
    const reference = findReference(output)
    this.held = undefined
    if (reference !== undefined) {
      if (held?.reference !== reference) return false
      this.write(toPiece(held.texts[0]))
    }
    const rest = reference === undefined ? output : skipReference(output)
    if (rest.published === undefined) this.write(toPiece(rest.texts[0]))
    else for (const piece of arrangeOutput(rest.texts[0], rest.published, messages)) this.write(piece)
    return true
  }

  write(piece: Piece): void {
    const { length } = piece.text
    if (length === 0) return
    const write = { piece }
    const isDone = this.#target.write(piece.text, () => {
      const isOpen = this.#waiting.delete(write)
      if (isOpen) this.#count(piece, -1)
      if (--piece.users === 0) free(piece)
      if (!isOpen) return
      this.#noteRead(length)
      this.#target.onWritten()
    })
    if (isDone) return this.#noteRead(length)
    if (this.unreadBytes === 0) this.readAt = this.#target.now()
    this.#waiting.add(write)
    this.#count(piece, 1)
    piece.users++
  }

  /** The socket is destroyed. */
  drop(): void {
    for (const { piece } of this.#waiting) this.#count(piece, -1)
    this.#waiting.clear()
  }

  #noteRead(bytes: number): void {
    this.readAt = this.#target.now()
    const unreported = this.#unreportedBytes + bytes
    this.#unreportedBytes = unreported < readStepBytes ? unreported : 0
    if (unreported >= readStepBytes) this.#target.reportRead(unreported)
  }

  #count(piece: Piece, change: 1 | -1): void {
    const { length } = piece.text
    const isOnly = piece.writes === (change === 1 ? 0 : 1)
    piece.writes += change
    this.unreadBytes += change * length
    this.#buffers.outputBytes += change * (writeOverheadBytes + (isOnly ? length : 0))
  }
}
