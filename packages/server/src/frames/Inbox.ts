/** Turns the messages of a session into calls, in the time slices of its caller. */
import {
  Assembler,
  bulkWindowBytes,
  callWindowBytes,
  FrameKind,
  FrameReader,
  MalformedFrame,
  maxMessageBytes,
  messageWeight,
  readCall,
  requestNames,
  SessionCache
} from "@distkv/client/internal"
import { InvalidRequest, type ServiceError } from "@distkv/core"
import type { Ticket } from "../access/admission/Ticket.ts"
import type { Replies } from "./Replies.ts"
import type { ServedCalls } from "./ServedCalls.ts"
import type { FrameLimits } from "./Serving.ts"

/** A client that keeps to its windows has less than this waiting. */
const maxWaitingBytes = callWindowBytes + bulkWindowBytes + 8 * maxMessageBytes
/** The time is looked at after so many frames. A call without a layout of its own counts as several. */
const framesOfStep = 64
const otherCallWeight = 16
/** After this time, the work is charged to the caller's slice, in milliseconds. */
const stepsMs = 2
/** Room for the key and the options of a set. */
const setHeadBytes = 4096
/** Calls without values or many keys may have this part of `maxCallBytes`: room for the most leases of one call. */
const shareWithoutValues = 1 / 16

export interface InboxOwner {
  ping(): void
  /** The client has broken the protocol, or sent more than its share. The session must end. */
  reject(error: ServiceError): void
  die(thrown: unknown): void
}

interface Parts {
  readonly ticket: Ticket
  readonly calls: ServedCalls
  readonly replies: Replies
  readonly limits: FrameLimits
}

export class Inbox {
  /** Set whenever a large call goes on. */
  hasMoved = false
  readonly #parts: Parts
  readonly #owner: InboxOwner
  readonly #assembler = new Assembler()
  readonly #sessions = new SessionCache()
  /** The message that is being read, and those behind it. */
  #current: FrameReader | null = null
  #waiting: Array<{ readonly message: Uint8Array; readonly arrivedMs: number }> = []
  /** How long the message that is being read had waited behind others. */
  #waitedMs = 0
  #next = 0
  #waitingBytes = 0
  #isClosed = false

  constructor(parts: Parts, owner: InboxOwner) {
    this.#parts = parts
    this.#owner = owner
  }

  get isEmpty(): boolean {
    return this.#current === null && this.#assembler.isEmpty
  }

  get isUploading(): boolean {
    return !this.#assembler.isEmpty
  }

  add(message: Uint8Array): void {
    if (this.#isClosed) return
    const { ticket } = this.#parts
    if (message.length > maxMessageBytes || this.#waitingBytes > maxWaitingBytes) {
      return this.#owner.reject(new InvalidRequest({ message: "the client has sent more than the frames allow" }))
    }
    if (this.#current === null) {
      this.#current = new FrameReader(message)
      this.#waitedMs = 0
      return ticket.account.slices.runSoon(this.#work)
    }
    const full = ticket.take("bodyBytes", message.length + messageWeight, true)
    if (full !== null) return this.#owner.reject(full)
    // A copy does not keep all that the socket has read with it. A message that came in parts is a copy already.
    const own = message.length === message.buffer.byteLength ? message : new Uint8Array(message)
    this.#waiting.push({ message: own, arrivedMs: performance.now() })
    this.#waitingBytes += message.length
  }

  close(): void {
    this.#isClosed = true
    this.#current = null
    this.#waiting = []
  }

  readonly #work = (): void => {
    const { slices } = this.#parts.ticket.account
    const startedMs = performance.now()
    try {
      do this.#step()
      while (this.#current !== null && performance.now() - startedMs < stepsMs)
    } catch (thrown) {
      if (!(thrown instanceof MalformedFrame)) return this.#owner.die(thrown)
      return this.#owner.reject(new InvalidRequest({ message: `invalid frames: ${thrown.message}` }))
    }
    // Within this call, `run` would go on at once.
    if (this.#current !== null) queueMicrotask(() => slices.runSoon(this.#work))
  }

  #step(): void {
    for (let weight = 0; weight < framesOfStep && this.#current !== null;) {
      const frame = this.#current
      if (frame.next()) weight += this.#take(frame)
      else {
        weight++
        this.#parts.replies.sender.acknowledge(frame.size)
        this.#current = this.#takeWaiting()
      }
    }
  }

  #takeWaiting(): FrameReader | null {
    const waiting = this.#waiting[this.#next++]
    if (2 * this.#next >= this.#waiting.length) {
      this.#waiting.splice(0, this.#next)
      this.#next = 0
    }
    if (waiting === undefined) return null
    const { arrivedMs, message } = waiting
    this.#waitedMs = performance.now() - arrivedMs
    this.#waitingBytes -= message.length
    this.#parts.ticket.give("bodyBytes", message.length + messageWeight)
    return new FrameReader(message)
  }

  /** Returns the weight of the frame. */
  #take(frame: FrameReader): number {
    const { calls, replies, ticket } = this.#parts
    const { id } = frame
    switch (frame.kind) {
      case FrameKind.Call:
        return this.#call(frame)
      case FrameKind.Begin:
        this.hasMoved ||= this.#assembler.isEmpty
        this.#assembler.begin(frame, (size, first) => this.#admitLarge(id, size, first))
        return otherCallWeight
      case FrameKind.Piece:
        return this.#piece(frame)
      case FrameKind.Cancel:
        ticket.give("bodyBytes", this.#assembler.drop(id))
        calls.cancel(id)
        replies.sender.drop(id)
        return 1
      case FrameKind.Credit:
        calls.streams.grant(id, frame.u32())
        return otherCallWeight
      case FrameKind.Ack:
        replies.takeAck(frame.u32())
        return otherCallWeight
      case FrameKind.Ping:
        this.#owner.ping()
        return 1
      default:
        throw new MalformedFrame("a frame is of an unknown kind")
    }
  }

  #call(frame: FrameReader): number {
    const { calls, limits } = this.#parts
    const { id } = frame
    if (calls.has(id)) throw new MalformedFrame("a call has the id of another one")
    let call
    try {
      call = readCall(frame, this.#sessions, limits.maxValues)
    } catch (thrown) {
      if (!(thrown instanceof MalformedFrame)) throw thrown
      calls.refuse(id, undefined, new InvalidRequest({ message: thrown.message }))
      return framesOfStep
    }
    calls.begin(id, call, this.#waitedMs)
    const { name } = call
    if (call.weight > 4096) return framesOfStep
    return name === "get" || name === "set" || name === "delete" ? 1 : otherCallWeight
  }

  /** Refuses a large call at its first piece if it is over its limit or the caller's share. */
  #admitLarge(id: number, size: number, nameCode: number): boolean {
    const { calls, limits: { maxCallBytes, maxValueBytes }, ticket } = this.#parts
    const name = requestNames[nameCode]
    const isSet = name === "set"
    const most = name === "txn" || name === "setMany" || name === "getMany"
      ? maxCallBytes
      : maxCallBytes * shareWithoutValues
    const message = isSet
      ? `the value is larger than the limit of ${maxValueBytes} bytes`
      : `the call has ${size} bytes, and the limit is ${most}; send fewer or smaller values`
    const refusal = size > (isSet ? maxValueBytes + setHeadBytes : most)
      ? new InvalidRequest({ message, tooLarge: true })
      : calls.refusal ?? ticket.take("bodyBytes", size)
    if (refusal !== null) calls.refuse(id, name, refusal)
    return refusal === null
  }

  #piece(frame: FrameReader): number {
    this.hasMoved ||= this.#assembler.has(frame.id)
    const whole = this.#assembler.add(frame)
    if (whole === null) return otherCallWeight
    if (whole.kind !== FrameKind.Call) throw new MalformedFrame("only a call may be large")
    this.#parts.ticket.give("bodyBytes", whole.left)
    return this.#call(whole)
  }
}
