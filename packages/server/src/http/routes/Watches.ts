/** `/v1/watch`: changes as an event stream or as lines of JSON, of one watch or of many. */
import { parseProgressText, WatchManyJson } from "@distkv/client/internal"
import { InvalidRequest, Overloaded, type ServiceError } from "@distkv/core"
import { denyRange, Requests } from "@distkv/core/internal"
import { Result, Schema } from "effect"
import type { IncomingMessage, ServerResponse } from "node:http"
import { wantsLines } from "../protocol/Negotiation.ts"
import { booleanOf, checkNames, integerOf, timeoutOf } from "../protocol/Parameters.ts"
import { dropBody, readBody, refuseDeclared } from "../protocol/RequestBody.ts"
import type { Query } from "../protocol/RequestTarget.ts"
import { refuseStream } from "../serving/OpenAnswer.ts"
import { maxBodyOf, type Rows, type Serve } from "../serving/Route.ts"
import type { Serving } from "../serving/Serving.ts"
import { sendWatches } from "../watches/WatchStream.ts"
import { type Asked, events, lines } from "../watches/Writers.ts"

/** The limits for the watches of one stream, and of all. */
const watchesOfStream = 10_000
export const watchesMost = 100_000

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
  const writer = wantsLines(request.headers.accept) ? lines : events
  sendWatches(serving, request, response, { operation, watches, writer, timeout: timeout.success })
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
