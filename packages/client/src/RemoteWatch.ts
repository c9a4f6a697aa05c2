/**
 * Watches over HTTP: a stream of lines, which goes on at another node if its node is lost, closes, or has no leader.
 *
 * The node is asked for progress, so that a silent connection is known to be dead.
 */
import {
  Compacted,
  type DistKv,
  type Entry,
  InvalidRequest,
  millisOf,
  Requests,
  type Revision,
  type ServiceError,
  type WatchMessage,
  type WatchOptions,
  type WatchRange
} from "@distkv/core/internal/contract"
import { Duration, Effect, Schema, Stream } from "effect"
import type { ClientOptions } from "./connections/ClientOptions.ts"
import { type Endpoint, endpointsOf } from "./connections/Endpoint.ts"
import { toWatchMessage, WatchMessageJson } from "./contract/WatchWire.ts"
import { Unreachable } from "./Endpoints.ts"
import { withQuery } from "./http/Operation.ts"
import { asReadError, orCompacted } from "./RemoteErrors.ts"
import { probing, readRangeAt } from "./RemoteRanges.ts"
import { askForStream, reasonOf } from "./StoreCopy.ts"

type Failure = ServiceError | Unreachable
type Messages = Stream.Stream<WatchMessage, Failure>

/** A node that is alive sends progress this often. */
const progressMs = 2000
/** A node that sends nothing for this long is left for the next one. */
const silence = Duration.seconds(5)
/** The pause after all endpoints have failed, and the longest one. */
const firstPauseMs = 50
const pauseMost = 2000

const decodeLine = Schema.decodeUnknownEffect(Schema.fromJsonString(WatchMessageJson))

const lost = (endpoint: string, reason: string) =>
  new Unreachable({ message: `the connection to ${endpoint} was lost: ${reason}` })

/** These failures concern one node, and another one can go on. */
const isPassing = ({ _tag }: Failure): boolean =>
  _tag === "Unreachable" || _tag === "NoLeader" || _tag === "Shutdown" || _tag === "StorageFailed" ||
  _tag === "Overloaded" || _tag === "DeadlineExceeded"

/** One watch, over the life of several connections. */
class Resumed {
  private readonly range: WatchRange
  private readonly options: WatchOptions
  private endpoints: ReadonlyArray<Endpoint>
  /** The revision at which the changes go on; null until that is known. */
  private since: number | null
  private hasStarted = false
  /** The pages of entries so far: their revision, and the last key. */
  private present: { readonly revision: Revision; readonly after: string | undefined } | null = null
  /** The cluster to which the revisions belong. */
  private cluster: string | undefined
  /** The failures since the last pause or advance, one for each endpoint. */
  private failures: Array<Failure> = []
  private pause = 0
  private readonly progressMs: number
  /** The time without a message, as the progress of the node tells it. */
  private quietMs = 0
  /** The revision of the latest changes or progress. */
  private reached = 0

  constructor(endpoints: ReadonlyArray<Endpoint>, range: WatchRange, options: WatchOptions) {
    this.endpoints = endpoints
    this.range = range
    this.options = options
    this.since = options.sinceRevision ?? null
    this.progressMs = options.progress === undefined
      ? Number.POSITIVE_INFINITY
      : millisOf(options.progress)
  }

  private get hasBegun(): boolean {
    return this.hasStarted || this.present !== null
  }

  /** The messages until a failure, of which only a final one is passed on. To be called again for the rest. */
  next(): Messages {
    const messages = this.present !== null && !this.hasStarted ? this.restOfPresent() : this.fromNode()
    return Stream.catch(messages, (error) => {
      this.endpoints = [...this.endpoints.slice(1), ...this.endpoints.slice(0, 1)]
      if (this.failures.push(error) < this.endpoints.length) return Stream.empty
      // A node that is down must not hide what the others have said.
      const final = this.failures.splice(0).find((failure) => !isPassing(failure))
      if (final !== undefined) return Stream.fail(final)
      // Before its first message, a watch fails like any other call.
      if (!this.hasBegun) return Stream.fail(error)
      const { pause } = this
      this.pause = Math.min(pauseMost, Math.max(firstPauseMs, 2 * pause))
      return Stream.fromEffectDrain(Effect.sleep(pause))
    })
  }

  /** The messages until this connection ends. */
  private fromNode(): Messages {
    const { options, range, since } = this
    // The caller's interval is a multiple of this one.
    const parts = Math.ceil(this.progressMs / progressMs)
    const interval = Number.isFinite(parts) ? Math.ceil(this.progressMs / parts) : progressMs
    const target = withQuery("/v1/watch", {
      ...range,
      previous: options.previous,
      progress: `${interval}ms`,
      ...(since === null ? { initial: options.initial } : { sinceRevision: since })
    })
    const lines = Effect.gen({ self: this }, function*() {
      const reply = yield* askForStream(this.endpoints.slice(0, 1), target, { accept: "application/x-ndjson" }, probing)
      const cluster = reply.headers["distkv-cluster"]?.toString()
      if (!this.hasBegun || this.cluster === undefined) this.cluster = cluster
      if (cluster === undefined && this.cluster !== undefined) return yield* lost(reply.endpoint, "it is in no cluster")
      if (cluster !== this.cluster) {
        // A restored or new cluster has another history, even if its revisions are lower.
        const revision = Number(reply.headers["distkv-revision"])
        return yield* new Compacted({ compactRevision: (Number.isSafeInteger(revision) ? revision : 0) as Revision })
      }
      const messages = Stream.fromAsyncIterable(reply.body, (cause) => lost(reply.endpoint, reasonOf(cause))).pipe(
        Stream.timeoutOrElse({
          duration: silence,
          orElse: () => Stream.fail(lost(reply.endpoint, "the node is silent"))
        }),
        Stream.decodeText,
        Stream.splitLines,
        Stream.mapEffect((line) =>
          Effect.mapError(decodeLine(line), ({ message }) => lost(reply.endpoint, `unknown message: ${message}`))
        ),
        Stream.mapEffect((json): Effect.Effect<WatchMessage, Failure> => {
          const message = toWatchMessage(json)
          if (message === undefined) return Effect.fail(lost(reply.endpoint, "the watch has failed"))
          return message instanceof Error ? Effect.fail(message) : Effect.succeed(message)
        }),
        Stream.filter((message) => this.take(message, interval))
      )
      return Stream.concat(messages, Stream.fail(lost(reply.endpoint, "it was closed")))
    })
    return Stream.unwrap(lines)
  }

  private advance(): void {
    this.failures = []
    this.pause = 0
  }

  /** Takes note of the place. Returns false for a message that the caller has not asked for. */
  private take(message: WatchMessage, interval: number): boolean {
    const { _tag, revision } = message
    // A node may fail right after each beginning.
    if (_tag !== "Started" || !this.hasStarted) this.advance()
    if (_tag === "Present") {
      this.present = { revision, after: message.entries.at(-1)?.key ?? this.present?.after }
      return true
    }
    if (_tag === "Started") {
      const isFirst = !this.hasStarted
      this.hasStarted = true
      this.since ??= revision + 1
      return isFirst
    }
    this.since = Math.max(this.since ?? 0, revision + 1)
    // A node that lags behind the previous one reports its own revision.
    if (_tag === "Progress" && revision < this.reached) return false
    this.reached = revision
    if (_tag === "Changes") {
      this.quietMs = 0
      return true
    }
    this.quietMs += interval
    if (this.quietMs < this.progressMs) return false
    this.quietMs = 0
    return true
  }

  /** The connection was lost among the pages of entries. The rest is read as of the same revision. */
  private restOfPresent(): Messages {
    const { after, revision } = this.present!
    const { all: _, key, ...range } = this.range
    const rest = key === undefined
      ? readRangeAt(this.endpoints.slice(0, 1), { ...range, after, atRevision: revision })
      : Stream.empty
    const pages = Stream.mapArray(rest, (entries: readonly [Entry, ...Array<Entry>]): readonly [WatchMessage] => {
      this.advance()
      this.present = { revision, after: entries.at(-1)!.key }
      return [{ _tag: "Present", revision, entries }]
    })
    const started = Stream.suspend((): Messages => {
      this.hasStarted = true
      this.since = revision + 1
      return Stream.make({ _tag: "Started", revision } as const)
    })
    return pages.pipe(Stream.concat(started), Stream.concat(Stream.suspend(() => this.fromNode())))
  }
}

/** The changes of a range, with the errors of calls over HTTP. */
const watchRangeAt = (
  endpoints: ReadonlyArray<Endpoint>,
  range: WatchRange,
  options: WatchOptions = {}
): Stream.Stream<WatchMessage, ServiceError | Unreachable> => {
  const refusal = Requests.watchOf(range, options)
  if (refusal instanceof InvalidRequest) return Stream.fail(refusal)
  return Stream.suspend(() => {
    const watch = new Resumed(endpoints, range, options)
    return Stream.forever(Stream.suspend(() => watch.next()))
  })
}

/** The changes of a range, from the nodes with these URLs or options. */
export const watchRange = (
  nodes: ReadonlyArray<string> | ClientOptions,
  range: WatchRange,
  options: WatchOptions = {}
): Stream.Stream<WatchMessage, ServiceError | Unreachable> =>
  Stream.unwrap(Effect.map(Effect.fromResult(endpointsOf(nodes)), (all) => watchRangeAt(all, range, options)))

/** `DistKv.watch` over these endpoints. */
export const watchOver = (endpoints: ReadonlyArray<Endpoint>): DistKv["Service"]["watch"] => (range, options) =>
  Stream.mapError(watchRangeAt(endpoints, range, options), orCompacted(asReadError))
