/** The requests of one stream. They are answered in order, because a client matches `created` to its oldest request. */
import { InvalidRequest, type ServiceError, type WatchMessage } from "@distkv/core"
import type { WatchFeed } from "@distkv/core/internal"
import { Cause, Exit, Option, Stream } from "effect"
import type { Call, Receiver } from "../calls/Method.ts"
import type { Int64, Received } from "../wire/MessageTypes.ts"
import { type Asked, describeRefusal, readCreateRequest, reasons } from "./CreateRequests.ts"
import { noWatch, Responder } from "./Responder.ts"
import { SentWatch } from "./SentWatch.ts"

/** The `watch_id` of a request that leaves the choice to the node. */
const anyId = 0

export class WatchStream implements Receiver<"WatchRequest"> {
  readonly #call: Call<"WatchResponse">
  readonly #out: Responder
  /** As in etcd, a compacted watch keeps its id until the client cancels it. */
  readonly #watches = new Map<Int64, SentWatch>()
  #nextId = 0
  #progressTimer: NodeJS.Timeout | null = null

  constructor(call: Call<"WatchResponse">) {
    this.#call = call
    this.#out = new Responder(call)
    call.onEnd(() => {
      if (this.#progressTimer !== null) clearInterval(this.#progressTimer)
      this.#out.close()
      for (const watch of this.#watches.values()) watch.close()
    })
  }

  receive({ cancel_request, create_request, progress_request }: Received<"WatchRequest">): void {
    if (create_request !== undefined) this.#create(create_request.watch_id, readCreateRequest(create_request))
    else if (cancel_request !== undefined) this.#cancel(cancel_request.watch_id)
    else if (progress_request !== undefined) this.#out.progress.request()
  }

  /** The watches go on without further requests. jetcd cancels its watch first, and never closes the stream itself. */
  finish(): void {
    if (this.#watches.size === 0) this.#call.end()
  }

  #create(id: Int64, asked: Asked): void {
    const { backend, ticket, timeout } = this.#call
    const { previous, range, since } = asked
    if (since < 0) return this.#refuse(reasons.negativeRevision)
    // The call itself ends without a leader, if the client has asked for that.
    const served = { timeout, stream: this, isLocal: true, isRelayed: true, isFresh: true }
    const feed = backend.feed(range, { previous, sinceRevision: since === 0 ? undefined : since }, served)
    if (feed instanceof InvalidRequest) return this.#refuse(describeRefusal(feed))
    if (asked.isInverted) return this.#refuse(reasons.emptyRange)
    if (id !== anyId && this.#watches.has(id)) return this.#refuse(reasons.duplicateId)
    const full = ticket.take("watches", 1)
    if (full !== null) return this.#refuse(describeRefusal(full))
    this.#out.runPaused(Stream.runLast(feed.begin()), (exit) => this.#begin(id, asked, feed, exit))
  }

  #begin(id: Int64, asked: Asked, feed: WatchFeed, exit: Exit.Exit<Option.Option<WatchMessage>, ServiceError>): void {
    const call = this.#call
    if (call.isOver) return feed.close()
    if (Exit.isSuccess(exit)) {
      const { revision } = Option.getOrThrow(exit.value)
      return this.#add(id, asked, feed, revision)?.start(revision)
    }
    const failure = Option.getOrUndefined(Cause.findErrorOption(exit.cause))
    if (failure?._tag === "Compacted") return this.#add(id, asked, feed)?.fail(failure)
    feed.close()
    call.ticket.give("watches", 1)
    // After any other failure, the client should try another node.
    if (failure?._tag === "InvalidRequest") this.#refuse(describeRefusal(failure))
    else call.failCause(exit.cause)
  }

  /** Sends `created`. Returns null if that has ended the call. */
  #add(chosen: Int64, asked: Asked, feed: WatchFeed, revision?: number): SentWatch | null {
    const { node } = this.#call
    const id = chosen === anyId ? this.#drawId() : chosen
    const watch = new SentWatch(id, asked, feed, this.#out)
    this.#watches.set(id, watch)
    if (asked.notifiesProgress) {
      this.#progressTimer ??= setInterval(this.#notifyProgress, node.limits.progressMs).unref()
    }
    this.#out.send({ header: node.header(revision), watch_id: id, created: true })
    return this.#call.isOver ? null : watch
  }

  #drawId(): number {
    while (this.#watches.has(this.#nextId)) this.#nextId++
    return this.#nextId++
  }

  #refuse(cancel_reason: string): void {
    const header = this.#call.node.header()
    this.#out.send({ header, watch_id: noWatch, created: true, canceled: true, cancel_reason })
  }

  #cancel(id: Int64): void {
    const watch = this.#watches.get(id)
    if (watch === undefined) return
    this.#watches.delete(id)
    this.#call.ticket.give("watches", 1)
    // A progress answer that waited for this watch must come after its end.
    this.#out.send({ header: this.#call.node.header(), watch_id: id, canceled: true })
    watch.close()
  }

  /** A client that is behind gets none. */
  readonly #notifyProgress = (): void => {
    if (this.#out.hasRoom) { for (const watch of this.#watches.values()) watch.notifyProgress() }
  }
}
