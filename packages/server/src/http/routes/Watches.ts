/** `/v1/watch`: changes as an event stream or as lines of JSON, of one watch or of many. */
import { maxWatchesPerStream, parseProgressText, parseWatchMany } from "@distkv/client/internal"
import { InvalidRequest } from "@distkv/core"
import { denyRange, Requests } from "@distkv/core/internal"
import { Result } from "effect"
import { wantsLines } from "../protocol/Negotiation.ts"
import { booleanOf, checkNames, integerOf, timeoutOf } from "../protocol/Parameters.ts"
import { decodeText } from "../protocol/RequestBody.ts"
import type { Query } from "../protocol/RequestTarget.ts"
import type { Exchange } from "../serving/Exchange.ts"
import type { Rows, Serve } from "../serving/Route.ts"
import { sendWatches } from "../watches/WatchStream.ts"
import { type Asked, events, lines } from "../watches/Writers.ts"

const send = (exchange: Exchange, query: Query, watches: ReadonlyArray<Asked>): void => {
  const { request, serving } = exchange
  const timeout = timeoutOf(query)
  if (Result.isFailure(timeout)) return exchange.fail(timeout.failure)
  // On a shared stream, the watch would only fail after the status is sent.
  for (const { range } of watches) {
    const denial = denyRange(serving.caller.rights, range)
    if (denial !== null) return exchange.fail(denial)
  }
  const full = exchange.countAsWatches(watches.length)
  if (full !== null) return exchange.fail(full)
  const writer = wantsLines(request.headers.accept) ? lines : events
  sendWatches(exchange, { watches, writer, timeout: timeout.success })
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
    const resumedAt = lastEventId === undefined ? undefined : Number(lastEventId)
    return yield* checked({ id: null, range: all === undefined ? range : { ...range, all }, options, resumedAt })
  })

const watch: Serve = (exchange, _target, query) => {
  const lastEventId = exchange.request.headers["last-event-id"]
  const asked = askedOf(query, Array.isArray(lastEventId) ? lastEventId[0] : lastEventId)
  if (Result.isFailure(asked)) return exchange.fail(asked.failure)
  send(exchange, query, [asked.success])
}

const manyOf = (body: Uint8Array): Result.Result<ReadonlyArray<Asked>, InvalidRequest> =>
  Result.gen(function*() {
    const watches = yield* Result.flatMap(decodeText(body), parseWatchMany)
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

const watchMany: Serve = (exchange, _target, query) => {
  if (exchange.request.headers["last-event-id"] !== undefined) return exchange.refuse(manyPlaces)
  exchange.withBody((body) => {
    if (exchange.failIfRevoked()) return
    const asked = Result.flatMap(checkNames(query, allowedOfMany), () => manyOf(body))
    if (Result.isFailure(asked)) exchange.fail(asked.failure)
    else send(exchange, query, asked.success)
  })
}

export const watches: Rows<"watches"> = {
  watch: { operation: "watch", rights: "read", serve: watch },
  watchMany: {
    operation: "watch",
    rights: "read",
    maxBodyBytes: 2 * 1024 * 1024,
    // A watch has at most eight values. With one too many, the error still names the limit for watches.
    maxJsonValues: 8 * maxWatchesPerStream + 1000,
    serve: watchMany
  }
}
