/** `GET /v1/kv` as `application/x-ndjson`: all entries of a range at one revision, one per line. */
import { entryText } from "@distkv/client/internal"
import { type EntriesOptions, InvalidRequest, type Revision } from "@distkv/core"
import { Effect, Result, Stream } from "effect"
import { booleanOf, checkNames, consistencyOf, integerOf, timeoutOf } from "../protocol/Parameters.ts"
import type { Query } from "../protocol/RequestTarget.ts"
import { streamHeaders } from "../serving/OpenAnswer.ts"
import type { Serve } from "../serving/Route.ts"
import type { Serving } from "../serving/Serving.ts"
import { sendStream } from "../serving/StreamedAnswer.ts"

const allowed: ReadonlySet<string> = new Set([
  "timeout",
  "consistency",
  "minRevision",
  "atRevision",
  "prefix",
  "from",
  "to",
  "after",
  "keysOnly",
  "reverse"
])

const optionsOf = (query: Query): Result.Result<EntriesOptions, InvalidRequest> =>
  Result.gen(function*() {
    for (const name of ["limit", "count"]) {
      if (!query.has(name)) continue
      const message = `a list as application/x-ndjson has all entries and their number, so it takes no ${name}`
      return yield* Result.fail(new InvalidRequest({ message }))
    }
    yield* checkNames(query, allowed)
    return {
      timeout: yield* timeoutOf(query),
      // A copy is not read under the leader's lease, so such a request is served as linearizable.
      consistency: (yield* consistencyOf(query)) === "stale" ? "stale" : "linearizable",
      minRevision: yield* integerOf(query, "minRevision"),
      atRevision: yield* integerOf(query, "atRevision"),
      prefix: query.get("prefix"),
      from: query.get("from"),
      to: query.get("to"),
      after: query.get("after"),
      keysOnly: yield* booleanOf(query, "keysOnly"),
      reverse: yield* booleanOf(query, "reverse")
    }
  })

/** The lines. `begun` gets the revision before the first one. */
const linesOf = ({ backend }: Serving, options: EntriesOptions, begun: (revision: Revision) => void) =>
  Stream.unwrap(Effect.map(backend.copy(options), ({ entries, revision }) => {
    begun(revision)
    let count = 0
    const lines = Stream.mapArray(entries, (some) => {
      count += some.length
      return [some.map((entry) => `${entryText(entry)}\n`).join("")]
    })
    // Without this line, the client knows that the list is incomplete.
    return Stream.concat(lines, Stream.suspend(() => Stream.make(`{"revision":"${revision}","count":${count}}\n`)))
  }))

export const listAll: Serve = (exchange, _target, query) => {
  const { serving, ticket } = exchange
  const options = optionsOf(query)
  if (Result.isFailure(options)) return exchange.fail(options.failure)
  const full = ticket.take("lists", 1)
  if (full !== null) return exchange.fail(full)
  let revision = 0 as Revision
  sendStream(exchange, {
    pieces: linesOf(serving, options.success, (at) => {
      revision = at
    }),
    headers: () =>
      `Content-Type: application/x-ndjson\r\n${streamHeaders}` +
      `Distkv-Consistency: ${options.success.consistency}\r\n${serving.view.headers(revision)}`
  })
}
