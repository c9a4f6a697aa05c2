/** `GET /v1/kv` as `application/x-ndjson`: all entries of a range at one revision, one per line. */
import { entryText } from "@distkv/client/internal"
import { type EntriesOptions, InvalidRequest, Overloaded, type Revision } from "@distkv/core"
import { copyRange } from "@distkv/core/internal"
import { Effect, Result, Stream } from "effect"
import { booleanOf, checkNames, consistencyOf, integerOf, timeoutOf } from "../protocol/Parameters.ts"
import type { Query } from "../protocol/RequestTarget.ts"
import { refuseStream } from "../serving/OpenAnswer.ts"
import type { Serve } from "../serving/Route.ts"
import type { Serving } from "../serving/Serving.ts"
import { sendStream } from "../serving/StreamedAnswer.ts"

/** The limit for concurrent lists. Each holds at most a page of entries in memory. */
const listsMost = 64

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
const linesOf = ({ kv }: Serving, options: EntriesOptions, begun: (revision: Revision) => void) =>
  Stream.unwrap(Effect.map(copyRange(kv, options), ({ entries, revision }) => {
    begun(revision)
    let count = 0
    const lines = Stream.mapArray(entries, (some) => {
      count += some.length
      return [some.map((entry) => `${entryText(entry)}\n`).join("")]
    })
    // Without this line, the client knows that the list is incomplete.
    return Stream.concat(lines, Stream.suspend(() => Stream.make(`{"revision":"${revision}","count":${count}}\n`)))
  }))

export const listAll: Serve = ({ operation }, serving, request, response, _path, query) => {
  const options = optionsOf(query)
  if (Result.isFailure(options)) return refuseStream(serving, response, operation, options.failure)
  if (serving.state.lists >= listsMost) {
    const message = `this node is already sending ${listsMost} lists; try again later`
    return refuseStream(serving, response, operation, new Overloaded({ message, retryAfterMs: 1000 }))
  }
  serving.state.lists++
  let revision = 0 as Revision
  sendStream(serving, request, response, {
    operation,
    pieces: linesOf(serving, options.success, (at) => {
      revision = at
    }),
    headers: () =>
      "Content-Type: application/x-ndjson\r\nCache-Control: no-store\r\nX-Content-Type-Options: nosniff\r\n" +
      `Distkv-Consistency: ${options.success.consistency}\r\n${serving.view.headers(revision)}`,
    ended: () => {
      serving.state.lists--
    }
  })
}
