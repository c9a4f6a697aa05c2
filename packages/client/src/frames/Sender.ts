/**
 * Collects frames into messages, and sends large frames in pieces between them.
 *
 * Buffers of sockets and proxies can hold megabytes, behind which a call would wait. So the other side acknowledges
 * what it has processed, and pieces and streams keep within a window.
 */
import type { Channel } from "../calls/Channel.ts"
import {
  bulkWindowBytes,
  frameHeadBytes,
  FrameKind,
  MalformedFrame,
  maxLargeFrames,
  messageWeight,
  pieceBytes
} from "./Frames.ts"
import { FrameWriter } from "./FrameWriter.ts"

export interface SenderOwner {
  /** There is something to send. The owner calls `flush` later in this turn. */
  wake(): void
  /** The sender holds this many more bytes, or fewer, that the channel has not written. */
  count?(bytes: number): void
}

/** Hears about a large frame. */
export interface LargeListener {
  /** Its first piece is about to leave. */
  onBegin?(): void
  /** Its last piece is in front of all frames that are written from now on. */
  onSent?(): void
}

interface Large {
  readonly id: number
  readonly bytes: Uint8Array
  readonly listener: LargeListener | undefined
  at: number
}

export class Sender {
  readonly #channel: Pick<Channel, "send">
  readonly #owner: SenderOwner
  readonly #out = new FrameWriter()
  /** The place and the id of the frame that is being written. */
  #start = 0
  #id = 0
  /** Large frames that take turns, and those that wait for a place among them. */
  #active: Array<Large> = []
  readonly #queued = new Map<number, Large>()
  #sent = 0
  #acknowledged = 0
  /** The bytes of pieces and streams without an Ack: all, those of the open message, and those of each sent one. */
  #bulk = 0
  #openBulk = 0
  readonly #marks: Array<{ readonly end: number; readonly bulk: number }> = []
  /** The bytes of the other side that are processed, but not acknowledged yet. */
  #processed = 0
  #isClosed = false

  constructor(channel: Pick<Channel, "send">, owner: SenderOwner) {
    this.#channel = channel
    this.#owner = owner
  }

  /** True if pieces and streams have to wait. */
  get isCongested(): boolean {
    return this.#bulk >= bulkWindowBytes
  }

  /** The bytes of all other frames without an Ack. */
  get callBytes(): number {
    return this.#sent + this.#out.at - this.#acknowledged - this.#bulk
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  get hasLargeFrames(): boolean {
    return this.#active.length > 0 || this.#queued.size > 0
  }

  /** The size of the body of the open frame. */
  get frameBytes(): number {
    return this.#out.at - this.#start - frameHeadBytes
  }

  /** True if the open frame will go in pieces. */
  get isFrameLarge(): boolean {
    return this.#out.at - this.#start > pieceBytes
  }

  /** Opens a frame. Write its body, and then call `end`, `endBulk` or `discard`. */
  begin(kind: number, id: number): FrameWriter {
    const out = this.#out
    this.#start = out.at
    this.#id = id
    out.u32(0)
    out.u8(kind)
    out.u32(id)
    return out
  }

  /** Returns true if the frame is large. It then goes in pieces, and later frames overtake it. */
  end(listener?: LargeListener): boolean {
    const out = this.#out
    const start = this.#start
    out.setU32(start, this.frameBytes)
    this.#owner.wake()
    if (!this.isFrameLarge) {
      if (out.at >= pieceBytes) this.#emit()
      this.#start = out.at
      return false
    }
    const bytes = out.cut(start)
    if (this.#isClosed) return true
    this.drop(this.#id)
    this.#queued.set(this.#id, { id: this.#id, bytes, listener, at: 0 })
    this.#owner.count?.(bytes.length)
    return true
  }

  /** The same for a frame that counts in the window of pieces and streams. */
  endBulk(listener?: LargeListener): boolean {
    const size = this.#out.at - this.#start
    if (size <= pieceBytes) {
      this.#bulk += size
      this.#openBulk += size
    }
    return this.end(listener)
  }

  /** Removes the open frame, if there is one. */
  discard(): void {
    this.#out.truncate(this.#start)
  }

  /** Sends a frame without a body. */
  signal(kind: number, id: number): void {
    this.begin(kind, id)
    this.end()
  }

  /** Gives up the large frame with this id. Returns true if there was one, which the other side will never have. */
  drop(id: number): boolean {
    const large = this.#queued.get(id) ?? this.#active.find((one) => one.id === id)
    if (large === undefined) return false
    if (!this.#queued.delete(id)) this.#active = this.#active.filter((one) => one !== large)
    this.#owner.count?.(-large.bytes.length)
    this.#owner.wake()
    return true
  }

  /** Notes that a message of the other side is processed. */
  acknowledge(bytes: number): void {
    this.#processed += bytes
    if (this.#processed < pieceBytes) return
    this.begin(FrameKind.Ack, 0).u32(this.#processed)
    this.#processed = 0
    this.end()
  }

  /** Takes an Ack. Returns true if there is room for streams. Pieces get some of it first, so that neither starves. */
  takeAck(bytes: number): boolean {
    this.#acknowledged += bytes
    if (this.#acknowledged > this.#sent) throw new MalformedFrame("more bytes are acknowledged than were sent")
    const marks = this.#marks
    let count = 0
    while (count < marks.length && marks[count]!.end <= this.#acknowledged) this.#bulk -= marks[count++]!.bulk
    marks.splice(0, count)
    this.#owner.wake()
    if (this.isCongested) return false
    if (this.hasLargeFrames) this.#sendPiece()
    return true
  }

  flush(): void {
    while (this.hasLargeFrames && !this.isCongested) this.#sendPiece()
    if (this.#out.at > 0) this.#emit()
  }

  /** Frames are dropped from now on. */
  close(): void {
    this.#isClosed = true
    this.#active = []
    this.#queued.clear()
  }

  #sendPiece(): void {
    for (const [id, waiting] of this.#queued) {
      if (this.#active.length === maxLargeFrames) break
      this.#queued.delete(id)
      this.#active.push(waiting)
    }
    const large = this.#active.shift()!
    const { at, bytes, id, listener } = large
    large.at = Math.min(bytes.length, at + pieceBytes - frameHeadBytes)
    if (at === 0) listener?.onBegin?.()
    if (large.at < bytes.length) this.#active.push(large)
    this.begin(at === 0 ? FrameKind.Begin : FrameKind.Piece, id).raw(bytes.subarray(at, large.at))
    this.endBulk()
    if (large.at < bytes.length) return
    this.#owner.count?.(-bytes.length)
    listener?.onSent?.()
  }

  #emit(): void {
    const message = this.#out.cut(0)
    const { length } = message
    const owner = this.#owner
    this.#start = 0
    if (this.#isClosed) return
    this.#sent += length
    if (this.#openBulk > 0) this.#marks.push({ end: this.#sent, bulk: this.#openBulk })
    this.#openBulk = 0
    if (owner.count === undefined) return this.#channel.send(message)
    owner.count(length + messageWeight)
    if (!this.#isClosed) this.#channel.send(message, () => owner.count!(-length - messageWeight))
  }
}
