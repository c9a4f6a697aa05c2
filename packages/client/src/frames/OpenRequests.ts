/** The calls and streams of one connection, from their beginning until the node has ended them. */
import {
  CopySchedule,
  InvalidRequest,
  type Revision,
  type ServiceError,
  type Turn,
  WriteOrder
} from "@distkv/core/internal/contract"
import type { Call } from "../calls/Call.ts"
import type { Attempt, Failure } from "../calls/Link.ts"
import { isError, readError, readResult } from "./AnswerFrames.ts"
import { Assembler } from "./Assembler.ts"
import { type CallHead, type FrameRequest, SessionCache, type StreamRequest, writeCall } from "./CallFrames.ts"
import type { FrameReader } from "./FrameReader.ts"
import { callWindowBytes, FrameKind, MalformedFrame } from "./Frames.ts"
import { ReceivedStream } from "./ReceivedStream.ts"
import type { Sender } from "./Sender.ts"
import { readValue } from "./Values.ts"

/** Ids stay small integers. */
const maxId = 2 ** 30 - 1

/** The client takes answers of any size that a node can make. */
const maxAnswerBytes = 2 ** 30

const nodeDefect = "the node has hit an unexpected error; its log has details"

/** A stream is an attempt too, whose result is its end. */
class Request {
  readonly id: number
  readonly request: FrameRequest
  readonly attempt: Attempt
  readonly stream: ReceivedStream | null
  state: "queued" | "written" | "ended" = "queued"
  /** Set for a write that goes in pieces, or comes while such a write does. */
  turn: Turn<Request> | null = null

  constructor(id: number, request: FrameRequest, attempt: Attempt, stream: ReceivedStream | null) {
    this.id = id
    this.request = request
    this.attempt = attempt
    this.stream = stream
  }
}

export class OpenRequests {
  readonly #sender: Sender
  /** A request was added or abandoned. */
  readonly #onChange: () => void
  #all = new Map<number, Request>()
  readonly #copySchedule = new CopySchedule()
  readonly #assembler = new Assembler()
  readonly #sessions = new SessionCache()
  #queue: Array<Request> = []
  /** Other frames pass a large one, but writes to its keys wait here until its last piece has left. */
  readonly #order = new WriteOrder<Request>((one) => this.#released.push(one))
  readonly #released: Array<Request> = []
  #lastId = 0

  constructor(sender: Sender, onChange: () => void) {
    this.#sender = sender
    this.#onChange = onChange
  }

  get size(): number {
    return this.#all.size
  }

  /** True if `write` can go on with writes that have waited for a large one. */
  get hasReleased(): boolean {
    return this.#released.length > 0 && this.#sender.callBytes < callWindowBytes
  }

  addCall(call: Call, attempt: Attempt): void {
    this.#add(new Request(this.#nextId(), call, attempt, null))
  }

  /** `toFailure` makes the failure of a stream that is lost. */
  addStream(
    request: StreamRequest,
    head: CallHead,
    toFailure: (detail: string) => Failure
  ): { readonly stream: ReceivedStream; readonly cancel: () => void } {
    const id = this.#nextId()
    const stream = new ReceivedStream(request, (bytes) => {
      this.#sender.begin(FrameKind.Credit, id).u32(bytes)
      this.#sender.end()
    })
    const attempt: Attempt = {
      ...head,
      isSent: false,
      abandon: null,
      succeed: () => stream.complete(),
      fail: (error) => stream.fail(error),
      lose: (detail) => stream.fail(toFailure(detail))
    }
    this.#add(new Request(id, request, attempt, stream))
    return { stream, cancel: attempt.abandon! }
  }

  /** Writes the queued requests, as far as the window allows. */
  write(): void {
    this.#writeFrom(this.#released)
    this.#writeFrom(this.#queue)
  }

  /** Takes a frame about a call or a stream. */
  take(frame: FrameReader): void {
    const { id, kind } = frame
    if (kind === FrameKind.Reached) return this.#reach(frame)
    if (kind < FrameKind.Result && kind !== FrameKind.Begin && kind !== FrameKind.Piece || kind > FrameKind.Items) {
      throw new MalformedFrame("a frame is of an unknown kind")
    }
    const one = this.#all.get(id)
    // It was abandoned.
    if (one === undefined) return
    if (one.state === "queued") throw new MalformedFrame("a call is answered before it was sent")
    if (kind === FrameKind.Begin || kind === FrameKind.Piece) return this.#takePiece(frame)
    if (kind === FrameKind.Opened || kind === FrameKind.Items) return this.#feed(one, frame)
    if (!isError(kind)) {
      const result = readResult(frame, one.request)
      if (one.stream?.mayEnd === false) throw new MalformedFrame("a stream ends too early")
      this.#forget(one)
      return one.attempt.succeed(result)
    }
    const error = readError(frame, one.request)
    this.#forget(one)
    // A node refuses a call that is too large at its first piece.
    this.#sender.drop(id)
    return error === undefined ? one.attempt.lose(nodeDefect) : one.attempt.fail(error)
  }

  /** Clears `isSent` of the calls that the node cannot have executed: those still in pieces, or all. */
  clearSent(all: boolean): void {
    for (const { attempt, id } of this.#all.values()) if (this.#sender.drop(id) || all) attempt.isSent = false
  }

  /** Ends all requests. Calls fail with the error only if it refuses the caller; otherwise they are lost. */
  endAll(detail: string, error: ServiceError | undefined): void {
    this.#queue = []
    // Ending one attempt may abandon others.
    for (const one of this.#all.values()) {
      this.#forget(one)
      if (error !== undefined && (one.stream !== null || error._tag === "Forbidden")) one.attempt.fail(error)
      else one.attempt.lose(detail)
    }
  }

  #nextId(): number {
    do this.#lastId = this.#lastId === maxId ? 1 : this.#lastId + 1
    while (this.#all.has(this.#lastId))
    return this.#lastId
  }

  #add(one: Request): void {
    if (this.#copySchedule.isDue(this.#all.size)) this.#all = new Map(this.#all)
    this.#all.set(one.id, one)
    this.#queue.push(one)
    one.attempt.abandon = () => this.#abandon(one)
    this.#onChange()
  }

  #writeFrom(queue: Array<Request>): void {
    let next = 0
    while (next < queue.length && this.#sender.callBytes < callWindowBytes) {
      const one = queue[next++]!
      if (one.state === "queued" && (this.#order.isEmpty || this.#takeTurn(one))) this.#write(one)
    }
    if (next > 0) queue.splice(0, next)
  }

  /** Returns false if the request must wait. */
  #takeTurn(one: Request): boolean {
    const footprint = "footprint" in one.request ? one.request.footprint : undefined
    return footprint === undefined || (one.turn ??= this.#order.enter(one, footprint)).before === null
  }

  #endTurn({ turn }: Request): void {
    if (turn !== null) this.#order.leave(turn)
  }

  #write(one: Request): void {
    const sender = this.#sender
    try {
      writeCall(sender.begin(FrameKind.Call, one.id), one.request, one.attempt, this.#sessions)
    } catch (thrown) {
      sender.discard()
      this.#forget(one)
      return one.attempt.fail(new InvalidRequest({ message: `the call cannot be encoded: ${String(thrown)}` }))
    }
    one.state = "written"
    if (sender.isFrameLarge) {
      this.#takeTurn(one)
      sender.end({ onBegin: () => void (one.attempt.isSent = true), onSent: () => this.#endTurn(one) })
    } else {
      one.attempt.isSent = true
      sender.end()
      this.#endTurn(one)
    }
  }

  #abandon(one: Request): void {
    const { id, state } = one
    if (state === "ended") return
    this.#forget(one)
    if (state === "written") {
      this.#sender.drop(id)
      this.#sender.signal(FrameKind.Cancel, id)
    } else if (this.#queue.length > 2 * this.#all.size + 1024) {
      // They would pile up behind a node that does not read.
      this.#queue = this.#queue.filter((other) => other.state === "queued")
    }
    this.#onChange()
  }

  #forget(one: Request): void {
    one.state = "ended"
    this.#all.delete(one.id)
    this.#endTurn(one)
    if (!this.#assembler.isEmpty) this.#assembler.drop(one.id)
  }

  #takePiece(frame: FrameReader): void {
    if (frame.kind === FrameKind.Begin) {
      return this.#assembler.begin(frame, (size) => {
        if (size > maxAnswerBytes) throw new MalformedFrame("an answer is too large")
        return true
      })
    }
    const whole = this.#assembler.add(frame)
    if (whole !== null) this.take(whole)
  }

  #feed({ stream }: Request, frame: FrameReader): void {
    if (stream === null) throw new MalformedFrame("a call is answered like a stream")
    const bytes = frame.left
    if (frame.kind === FrameKind.Items) stream.add(readValue(frame), bytes)
    else stream.open({ revision: frame.f64() as Revision, clusterId: frame.text() || undefined })
  }

  #reach(frame: FrameReader): void {
    const revision = frame.f64()
    const first = frame.u32()
    const last = frame.u32()
    const excepted = new Set<number>()
    while (frame.left > 0) excepted.add(frame.u32())
    for (const { id, stream } of this.#all.values()) {
      if (stream !== null && id >= first && id <= last && !excepted.has(id)) stream.reach(revision)
    }
  }
}
