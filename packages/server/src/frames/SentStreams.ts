/** The watches, ranges and snapshots of one session. */
import { firstCredit, FrameKind, type ReceivedCall, type StreamRequest } from "@distkv/client/internal"
import { DeadlineExceeded, type EntriesOptions, InvalidRequest, type ServiceError, type WatchRange } from "@distkv/core"
import type { Cancel, Done } from "@distkv/core/internal"
import { Effect, Exit, type Fiber, Stream } from "effect"
import { ReadAhead } from "../access/admission/ReadAhead.ts"
import type { Ticket } from "../access/admission/Ticket.ts"
import { auditBackup } from "../access/Audit.ts"
import type { Caller } from "../access/Caller.ts"
import type { Context } from "./CallTable.ts"
import type { Replies } from "./Replies.ts"
import { SentStream, type Source } from "./SentStream.ts"
import { SentWatch } from "./SentWatch.ts"
import type { FrameLimits } from "./Serving.ts"

/** A Reached frame with this many ids is not large, so no other frame overtakes it. */
const maxExcepted = 8000
const maxId = 2 ** 32 - 1

type MakeStream = (source: Source) => SentStream

const sendEntries = ({ backend }: Context, options: EntriesOptions, stream: SentStream) =>
  Effect.scoped(Effect.flatMap(backend.copy(options), ({ entries, revision }) => {
    stream.open(revision, backend.summary()?.clusterId)
    return Stream.runForEachArray(entries, (some) => stream.sendAndWait(some))
  }))

/** The stream is accepted only with its first bytes, so that the client can still ask another node. */
const sendSnapshot = ({ audited, backend }: Context, options: ReceivedCall["options"], stream: SentStream) => {
  let isOpen = false
  const open = (): void => {
    if (!isOpen) stream.open(backend.summary()?.revision ?? 0, backend.summary()?.clusterId)
    isOpen = true
  }
  const sent = Stream.runForEach(auditBackup(audited, Stream.suspend(() => backend.kv.snapshot(options))), (bytes) => {
    open()
    return stream.sendAndWait([bytes])
  })
  return Effect.map(sent, open)
}

export class SentStreams {
  readonly caller: Caller
  readonly replies: Replies
  readonly #ticket: Ticket
  readonly #limits: FrameLimits
  /** It also stands for the session in the node, where its watches take turns. */
  readonly #readAhead: ReadAhead
  readonly #watches = new Map<number, SentWatch>()
  readonly #downloads = new Map<number, SentStream>()

  constructor(caller: Caller, ticket: Ticket, replies: Replies, limits: FrameLimits) {
    this.caller = caller
    this.replies = replies
    this.#ticket = ticket
    this.#limits = limits
    this.#readAhead = new ReadAhead(ticket)
  }

  start(context: Context, id: number, call: ReceivedCall, done: Done<unknown, ServiceError>): Cancel {
    const makeStream: MakeStream = (source) =>
      new SentStream(id, firstCredit[call.name as StreamRequest["name"]], this, source, (exit) => {
        this.#watches.delete(id)
        this.#downloads.delete(id)
        done(exit)
      })
    const stream = call.name === "watch"
      ? this.#watch(context, id, call, makeStream)
      : this.#download(context, call, makeStream)
    if (!(stream instanceof InvalidRequest)) return () => stream.end(Exit.interrupt())
    done(Exit.fail(stream))
    return null
  }

  grant(id: number, bytes: number): void {
    ;(this.#watches.get(id)?.stream ?? this.#downloads.get(id))?.grant(bytes)
  }

  /** Tells the client how far its idle watches have come, so that it can resume them there. */
  sendReached(): void {
    if (this.#watches.size === 0 || this.caller.ended() !== null) return
    const reached: Array<number> = []
    let revision = -1
    for (const watch of this.#watches.values()) {
      const own = watch.findReached() ?? -1
      reached.push(own)
      revision = Math.max(revision, own)
    }
    if (revision < 0) return
    const excepted = Uint32Array.from([...this.#watches.keys()].filter((_, place) => reached[place] !== revision))
      .sort()
    for (let from = 0; from === 0 || from < excepted.length; from += maxExcepted) {
      const out = this.replies.sender.begin(FrameKind.Reached, 0)
      out.f64(revision)
      out.u32(from === 0 ? 0 : excepted[from]!)
      out.u32((excepted[from + maxExcepted] ?? maxId + 1) - 1)
      for (const id of excepted.subarray(from, from + maxExcepted)) out.u32(id)
      this.replies.sender.end()
    }
  }

  /** Ends the downloads that have been paused for too long. Each holds a page, and may keep a file. */
  tick(tickMs: number): void {
    const { pauseMs } = this.#limits
    for (const stream of this.#downloads.values()) {
      if (!stream.isPaused || ++stream.pausedTicks * tickMs <= pauseMs) continue
      const message = `the client has not read the stream for ${pauseMs / 1000} s; read it without such a pause`
      stream.end(Exit.fail(new DeadlineExceeded({ message })))
    }
  }

  endWatches(reason: ServiceError): void {
    this.sendReached()
    for (const { stream } of this.#watches.values()) stream.end(Exit.fail(reason))
  }

  endDownloads(reason: ServiceError): void {
    for (const stream of this.#downloads.values()) stream.end(Exit.fail(reason))
  }

  #watch(context: Context, id: number, call: ReceivedCall, makeStream: MakeStream): SentStream | InvalidRequest {
    const range = call.args[0] as WatchRange
    const { timeout, ...options } = call.options as { readonly timeout: number; readonly initial?: boolean }
    const served = { timeout, stream: this.#readAhead, isLocal: context.serving.isTrusted }
    const feed = context.backend.feed(range, options, served)
    if (feed instanceof InvalidRequest) return feed
    const watch = new SentWatch(feed, this.#ticket, makeStream)
    this.#watches.set(id, watch)
    watch.begin(context, range, options.initial === true ? this.#readAhead : null)
    return watch.stream
  }

  #download(context: Context, { name, options }: ReceivedCall, makeStream: MakeStream): SentStream {
    let fiber: Fiber.Fiber<void, ServiceError> | null = null
    const stream = makeStream({ isEndless: false, stop: () => fiber?.interruptUnsafe() })
    this.#downloads.set(stream.id, stream)
    const send = name === "entries" ? sendEntries : sendSnapshot
    fiber = context.run(Effect.suspend((): Effect.Effect<void, ServiceError> => send(context, options, stream)))
    if (stream.isOver) fiber.interruptUnsafe()
    fiber.addObserver((exit) => stream.end(exit))
    return stream
  }
}
