/** The link to a node over one channel, for the life of that channel. */
import {
  defaultTimeoutMs,
  type EntriesOptions,
  type Entry,
  millisOf,
  type ServiceError,
  type WatchMessage,
  type WatchOptions,
  type WatchRange
} from "@distkv/core/internal/contract"
import { Effect, type Scope, type Stream } from "effect"
import type { Call } from "../calls/Call.ts"
import type { Channel } from "../calls/Channel.ts"
import type { Attempt, Failure, Link, NodeListener, OpenRange, OpenWatch } from "../calls/Link.ts"
import { Unreachable } from "../calls/Unreachable.ts"
import { errorOf } from "../contract/Problem.ts"
import { traceHeaders } from "../Tracing.ts"
import type { StreamRequest } from "./CallFrames.ts"
import { FrameReader } from "./FrameReader.ts"
import { FrameKind, framesVersion, GoodbyeReason, MalformedFrame, nodeRoles } from "./Frames.ts"
import { OpenRequests } from "./OpenRequests.ts"
import { Pulse } from "./Pulse.ts"
import type { Opening, ReceivedStream } from "./ReceivedStream.ts"
import { Sender } from "./Sender.ts"

export interface FrameLinkOptions {
  readonly token?: string | undefined
  /** Give up a node that does not answer a ping. Default: true. */
  readonly isSilenceFatal?: boolean | undefined
  /** Silence is fatal after ten of these, in milliseconds. Default: 500. */
  readonly tickMs?: number | undefined
}

/** After all callbacks of this turn of the event loop, if the platform can tell. */
const defer: (task: () => void) => unknown = typeof setImmediate === "function"
  ? (task) => setImmediate(task)
  : (task) => queueMicrotask(task)

const toFailure = (message: string): Unreachable => new Unreachable({ message })

export class FrameLink implements Link {
  readonly url: string
  /** Set before `lost`: the node does not speak this version of the frames. */
  isVersionRefused = false
  /** Set before `lost`: the node has closed the connection only because it was not used. */
  wasIdle = false
  readonly #channel: Channel
  readonly #listener: NodeListener
  readonly #sender: Sender
  readonly #requests: OpenRequests
  readonly #pulse: Pulse | null
  #isGreeted = false
  #isProbing = false
  #isHeld = false
  #isFlushDue = false
  /** The reason why the link has ended; null while it is open. */
  #ending: string | null = null

  constructor(url: string, channel: Channel, listener: NodeListener, options: FrameLinkOptions = {}) {
    this.url = url
    this.#channel = channel
    this.#listener = listener
    this.#sender = new Sender(channel, { wake: this.#wake })
    this.#requests = new OpenRequests(this.#sender, () => {
      this.#updateHold()
      this.#wake()
    })
    this.#pulse = options.isSilenceFatal === false ? null : new Pulse({
      isInUse: () => this.#isHeld || !this.#isGreeted,
      ping: () => this.#ping(),
      giveUp: () => this.#lose(this.#describe("the node is silent"))
    }, options.tickMs ?? 500)
    channel.listen((message) => this.#receive(message), (detail) => this.#lose(detail))
    channel.hold(false)
    const out = this.#sender.begin(FrameKind.Hello, 0)
    out.u8(framesVersion)
    // The node refuses a token of this length, as it would the whole one.
    out.text((options.token ?? "").slice(0, 1024))
    this.#sender.end()
    this.#sender.flush()
    this.#pulse?.start()
  }

  probe(): void {
    if (this.#ending !== null) return this.#listener.lost(toFailure(this.#ending))
    this.#isProbing = true
    this.#updateHold()
    this.#ping()
  }

  send(call: Call, attempt: Attempt): void {
    if (this.#ending !== null) return attempt.lose(this.#ending)
    this.#requests.addCall(call, attempt)
    // Keep-alives are batched already. In a busy process, waiting for another turn could cost a holder its lock.
    if (call.name === "keepAlive") queueMicrotask(this.#flush)
  }

  watch(range: WatchRange, options: WatchOptions): Effect.Effect<OpenWatch, Failure, Scope.Scope> {
    return Effect.map(
      this.#open({ name: "watch", args: [range], options }, defaultTimeoutMs),
      ([opening, stream]) => ({ ...opening, messages: stream.elements<WatchMessage>() })
    )
  }

  entries(options: EntriesOptions): Effect.Effect<OpenRange, Failure, Scope.Scope> {
    return Effect.map(
      this.#open({ name: "entries", args: [], options }, millisOf(options.timeout ?? defaultTimeoutMs)),
      ([{ revision }, stream]) => ({ revision, entries: stream.elements<Entry>() })
    )
  }

  snapshot(timeoutMs: number): Effect.Effect<Stream.Stream<Uint8Array, Failure>, Failure, Scope.Scope> {
    const opened = this.#open({ name: "snapshot", args: [], options: undefined }, timeoutMs)
    return Effect.map(opened, ([, stream]) => stream.elements<Uint8Array>())
  }

  close(): void {
    const detail = this.#describe("the client has closed it")
    if (this.#stop(detail, false)) this.#requests.endAll(detail, undefined)
  }

  #open(
    request: StreamRequest,
    timeoutMs: number
  ): Effect.Effect<readonly [Opening, ReceivedStream], Failure, Scope.Scope> {
    const add = Effect.suspend(() => {
      if (this.#ending !== null) return Effect.fail(toFailure(this.#ending))
      const head = { timeoutMs, idempotencyKey: undefined, traceparent: traceHeaders()["traceparent"] }
      return Effect.succeed(this.#requests.addStream(request, head, toFailure))
    })
    return Effect.flatMap(
      Effect.acquireRelease(add, ({ cancel }) => Effect.sync(cancel)),
      ({ stream }) => Effect.map(stream.opened(), (opening) => [opening, stream] as const)
    )
  }

  #describe(reason: string): string {
    return `the connection to ${this.url} was lost: ${reason}`
  }

  readonly #wake = (): void => {
    if (this.#isFlushDue) return
    this.#isFlushDue = true
    defer(this.#flush)
  }

  readonly #flush = (): void => {
    if (this.#ending !== null) return
    if (this.#isGreeted) this.#requests.write()
    this.#sender.flush()
    this.#isFlushDue = false
    if (this.#requests.hasReleased) this.#wake()
    this.#updateHold()
  }

  /** Before the greeting, the answer to the hello serves as that of the ping. */
  #ping(): void {
    if (this.#isGreeted) this.#sender.signal(FrameKind.Ping, 0)
  }

  #updateHold(): void {
    const isHeld = this.#isProbing || this.#requests.size > 0
    if (isHeld === this.#isHeld || this.#ending !== null) return
    this.#isHeld = isHeld
    this.#channel.hold(isHeld)
    if (isHeld) this.#pulse?.start()
  }

  #receive(message: Uint8Array): void {
    if (this.#ending !== null) return
    this.#pulse?.hear()
    this.#listener.heard()
    const frame = new FrameReader(message)
    try {
      while (this.#ending === null && frame.next()) this.#take(frame)
    } catch (thrown) {
      const isMalformed = thrown instanceof MalformedFrame
      this.#lose(this.#describe(isMalformed ? `it has carried invalid frames: ${thrown.message}` : String(thrown)))
      if (!isMalformed) throw thrown
    }
    this.#sender.acknowledge(frame.size)
    this.#updateHold()
  }

  #take(frame: FrameReader): void {
    switch (frame.kind) {
      case FrameKind.Report:
        if (!this.#isGreeted) this.#wake()
        this.#isGreeted = true
        this.#isProbing = false
        return this.#listener.reported(frame.oneOf(nodeRoles), frame.text() || undefined)
      case FrameKind.Ack:
        return void this.#sender.takeAck(frame.u32())
      case FrameKind.Goodbye:
        return this.#takeGoodbye(frame.u8(), errorOf(frame.utf8(frame.left)))
      default:
        return this.#requests.take(frame)
    }
  }

  #takeGoodbye(reason: number, error: ServiceError | undefined): void {
    this.isVersionRefused = reason === GoodbyeReason.Version
    this.wasIdle = reason === GoodbyeReason.Idle
    const detail = this.isVersionRefused
      ? `${this.url} does not speak version ${framesVersion} of the frames`
      : this.#describe(error?.message ?? "the node has closed it")
    if (!this.#stop(detail, true)) return
    this.#listener.lost(error ?? toFailure(detail))
    this.#requests.endAll(detail, error)
  }

  #lose(detail: string): void {
    if (!this.#stop(detail, false)) return
    this.#listener.lost(toFailure(detail))
    this.#requests.endAll(detail, undefined)
  }

  /** Returns false if the link has ended before. `isOrderly` is true if the node has answered all that it executed. */
  #stop(detail: string, isOrderly: boolean): boolean {
    if (this.#ending !== null) return false
    this.#ending = detail
    this.#requests.clearSent(isOrderly)
    this.#sender.close()
    this.#pulse?.stop()
    this.#channel.hold(false)
    this.#channel.close()
    return true
  }
}
