/** `/v1/watch`: changes as an event stream or as lines of JSON, of one watch or of many. */
import { parseProgressText, typeOf, watchFailedText, WatchManyJson, watchText } from "@distkv/client/contract"
import {
  denyRange,
  directCalls,
  InvalidRequest,
  Overloaded,
  Requests,
  type ServedWatch,
  type ServiceError,
  type WatchMessage,
  type WatchOptions,
  type WatchRange
} from "@distkv/core"
import { Effect, Exit, Result, Schema, Scope, Semaphore, Stream } from "effect"
import type { IncomingMessage, ServerResponse } from "node:http"
import { wantsLines } from "../Negotiation.ts"
import { booleanOf, checkNames, integerOf, timeoutOf } from "../Parameters.ts"
import { dropBody, readBody, refuseDeclared } from "../RequestBody.ts"
import type { Query } from "../RequestTarget.ts"
import type { Serving } from "../Serving.ts"
import { refuseStream, sendStream } from "../StreamedAnswer.ts"
import { maxBodyOf, type Rows, type Serve } from "./Route.ts"

/** The limits for the watches of one stream, and of all. Each takes about 10 KB. */
const watchesOfStream = 10_000
export const watchesMost = 100_000

/** The watches of one stream read the present entries of 64 keys or 8 ranges at once. Each takes memory, or a file. */
const permitsOfStream = 64
const permitsOf = ({ key }: WatchRange): number => key === undefined ? 8 : 1

interface Served extends ServedWatch {
  /** Stands for a shared stream, and has its permits for copies. */
  readonly stream?: Semaphore.Semaphore | undefined
}

interface Asked {
  /** Null if the stream has only one watch. */
  readonly id: string | null
  readonly range: WatchRange
  readonly options: WatchOptions
}

/** Writes messages and a final failure. */
interface Writer {
  readonly contentType: string
  readonly message: (message: WatchMessage, asked: Asked) => string
  readonly failed: (error: ServiceError, id: string | null) => string
}

const lines: Writer = {
  contentType: "application/x-ndjson",
  message: (message, { id }) => `${watchText(message, id)}\n`,
  failed: (error, id) => `${watchFailedText(error, id)}\n`
}

/** The revision up to which everything was delivered. A watch that begins elsewhere has delivered what is before. */
const deliveredUpTo = ({ _tag, revision }: WatchMessage, { sinceRevision }: WatchOptions): number =>
  _tag === "Started" && sinceRevision !== undefined ? sinceRevision - 1 : revision

/**
 * Browsers send the last `id` when they connect again. A page of entries has none, because it is not all, and neither
 * has a message of a shared stream, whose other watches may be behind.
 */
const events: Writer = {
  contentType: "text/event-stream",
  message: (message, { id, options }) => {
    const place = message._tag === "Present" || id !== null ? "" : `id: ${deliveredUpTo(message, options)}\n`
    return `event: ${typeOf(message)}\n${place}data: ${watchText(message, id)}\n\n`
  },
  failed: (error, id) => `event: failed\ndata: ${watchFailedText(error, id)}\n\n`
}

/** Holds permits until the present entries are delivered. */
const inTurn = <E>(copies: Semaphore.Semaphore, permits: number, messages: Stream.Stream<WatchMessage, E>) =>
  Stream.unwrap(Effect.gen(function*() {
    const scope = yield* Scope.fork(yield* Effect.scope)
    // Only the end of the whole stream interrupts this, and then the permits do not matter.
    yield* copies.take(permits)
    yield* Scope.addFinalizer(scope, copies.release(permits))
    return Stream.mapArrayEffect(
      messages,
      (some) => some[0]._tag === "Started" ? Effect.as(Scope.close(scope, Exit.void), some) : Effect.succeed(some)
    )
  }))

/** The messages of one watch. After the first, a failure is a message too, so that the client learns of it. */
const textsOf = (
  serving: Serving,
  writer: Writer,
  asked: Asked,
  served: Served
): Stream.Stream<string, ServiceError> => {
  const { id, options, range } = asked
  let hasBegun = id !== null
  const { stream } = served
  const all = directCalls(serving.kv)?.watch(range, options, served) ?? serving.kv.watch(range, options)
  return (stream !== undefined && options.initial === true ? inTurn(stream, permitsOf(range), all) : all).pipe(
    Stream.mapArray((messages): readonly [string] => {
      hasBegun = true
      return [messages.map((message) => writer.message(message, asked)).join("")]
    }),
    Stream.catch((error) => hasBegun ? Stream.make(writer.failed(error, id)) : Stream.fail(error))
  )
}

const send = (
  serving: Serving,
  request: IncomingMessage,
  response: ServerResponse,
  operation: string | null,
  query: Query,
  watches: ReadonlyArray<Asked>
): void => {
  const timeout = timeoutOf(query)
  if (Result.isFailure(timeout)) return refuseStream(serving, response, operation, timeout.failure)
  // On a shared stream, the watch would only fail after the status is sent.
  for (const { range } of watches) {
    const denial = denyRange(serving.caller.rights, range)
    if (denial !== null) return refuseStream(serving, response, operation, denial)
  }
  if (serving.state.watches + watches.length > watchesMost) {
    const message = `this node already has ${serving.state.watches} watches; use another node, or try again later`
    return refuseStream(serving, response, operation, new Overloaded({ message, retryAfterMs: 1000 }))
  }
  serving.state.watches += watches.length
  const writer = wantsLines(request.headers.accept) ? lines : events
  const stream = watches.length > 1 ? Semaphore.makeUnsafe(permitsOfStream) : undefined
  const served = { timeout: timeout.success, stream }
  const texts = watches.map((asked) => textsOf(serving, writer, asked, served))
  const [first] = texts
  const pieces = texts.length === 1 && first !== undefined
    ? first
    : Stream.mergeAll(texts, { concurrency: "unbounded", bufferSize: 1 })
  sendStream(serving, request, response, {
    operation,
    pieces,
    headers: () =>
      `Content-Type: ${writer.contentType}\r\nCache-Control: no-store\r\nX-Content-Type-Options: nosniff\r\n` +
      // Some proxies would otherwise collect the stream before they pass it on.
      `X-Accel-Buffering: no\r\n${serving.view.headers()}`,
    ended: () => {
      serving.state.watches -= watches.length
    },
    farewell: (reason) => watches.map(({ id }) => writer.failed(reason, id)).join("")
  })
}

const allowed: ReadonlySet<string> = new Set([
  "key",
  "prefix",
  "from",
  "to",
  "all",
  "sinceRevision",
  "initial",
  "previous",
  "progress",
  "timeout"
])
const allowedOfMany: ReadonlySet<string> = new Set(["timeout"])

const invalid = (message: string) => Result.fail(new InvalidRequest({ message }))

/** Refuses a watch before its stream begins. */
const checked = (asked: Asked): Result.Result<Asked, InvalidRequest> => {
  const refusal = Requests.watchOf(asked.range, asked.options)
  return refusal instanceof InvalidRequest ? Result.fail(refusal) : Result.succeed(asked)
}

const askedOf = (query: Query, lastEventId: string | undefined): Result.Result<Asked, InvalidRequest> =>
  Result.gen(function*() {
    yield* checkNames(query, allowed)
    const all = yield* booleanOf(query, "all")
    if (all === false) return yield* invalid("all must be true")
    const progress = query.get("progress")
    const initial = yield* booleanOf(query, "initial")
    const since = yield* integerOf(query, "sinceRevision")
    if (lastEventId !== undefined && !/^[0-9]{1,16}$/.test(lastEventId)) {
      return yield* invalid("Last-Event-ID must be the id of an event of this stream")
    }
    const options = {
      ...(lastEventId === undefined ? { initial, sinceRevision: since } : { sinceRevision: Number(lastEventId) + 1 }),
      previous: yield* booleanOf(query, "previous"),
      progress: progress === undefined ? undefined : yield* parseProgressText(progress)
    }
    const range = { key: query.get("key"), prefix: query.get("prefix"), from: query.get("from"), to: query.get("to") }
    return yield* checked({ id: null, range: all === undefined ? range : { ...range, all }, options })
  })

const watch: Serve = ({ operation }, serving, request, response, _path, query) => {
  const lastEventId = request.headers["last-event-id"]
  const asked = askedOf(query, Array.isArray(lastEventId) ? lastEventId[0] : lastEventId)
  if (Result.isFailure(asked)) return refuseStream(serving, response, operation, asked.failure)
  send(serving, request, response, operation, query, [asked.success])
}

const decode = Schema.decodeUnknownResult(Schema.fromJsonString(WatchManyJson), { onExcessProperty: "error" })
const strict = new TextDecoder("utf-8", { fatal: true })

const noWatches = 'the body is {"watches":[{"id":"…","prefix":"…"}]}, with the parameters of GET /v1/watch for each'

const manyOf = (body: Uint8Array): Result.Result<ReadonlyArray<Asked>, InvalidRequest> =>
  Result.gen(function*() {
    const json = Result.flatMap(Result.try(() => strict.decode(body)), decode)
    if (Result.isFailure(json)) return yield* invalid(noWatches)
    const { watches } = json.success
    if (watches.length === 0 || watches.length > watchesOfStream) {
      return yield* invalid(`a stream has 1 to ${watchesOfStream} watches`)
    }
    if (new Set(watches.map(({ id }) => id)).size < watches.length) {
      return yield* invalid("each watch needs an id of its own")
    }
    const asked: Array<Asked> = []
    for (const { id, initial, previous, progress, sinceRevision, ...range } of watches) {
      const interval = progress === undefined ? undefined : yield* parseProgressText(progress)
      asked.push(yield* checked({ id, range, options: { initial, previous, sinceRevision, progress: interval } }))
    }
    return asked
  })

const manyPlaces = new InvalidRequest({
  message: "watches of a shared stream are resumed by the sinceRevision of each, not by Last-Event-ID"
})

const watchMany: Serve = (route, serving, request, response, _path, query, expectsContinue) => {
  const { operation } = route
  const refuse = (error: ServiceError) => refuseStream(serving, response, operation, error)
  const refused = request.headers["last-event-id"] === undefined
    ? refuseDeclared(request, maxBodyOf(route, serving))
    : manyPlaces
  if (refused !== undefined) {
    if (expectsContinue) response.setHeader("Connection", "close")
    else dropBody(request)
    return refuse(refused)
  }
  if (expectsContinue) response.writeContinue()
  const abandon = readBody(request, maxBodyOf(route, serving), serving.budget, (body) => {
    const asked = Result.flatMap(checkNames(query, allowedOfMany), () => manyOf(body))
    if (Result.isFailure(asked)) refuse(asked.failure)
    else send(serving, request, response, operation, query, asked.success)
  }, refuse)
  response.on("close", abandon)
}

export const watches: Rows<"watches"> = {
  watch: { operation: "watch", rights: "read", serve: watch },
  watchMany: { operation: "watch", rights: "read", maxBodyBytes: 2 * 1024 * 1024, serve: watchMany }
}
