/** `/v1/elections`: candidacies on the caller's lease, and the leader as JSON or as an event stream. */
import { electionText, parseTimeoutText, watchFailedText } from "@distkv/client/internal"
import { type ElectedLeader, InvalidRequest, type ServiceError } from "@distkv/core"
import { Effect, Option, Result, Stream } from "effect"
import { jsonAnswer } from "../protocol/Answer.ts"
import { wantsEvents } from "../protocol/Negotiation.ts"
import { checkNames } from "../protocol/Parameters.ts"
import type { Query } from "../protocol/RequestTarget.ts"
import { eventHeartbeat, streamHeaders } from "../serving/OpenAnswer.ts"
import type { Rows, Serve } from "../serving/Route.ts"
import { sendStream } from "../serving/StreamedAnswer.ts"
import { defaultWaitMs, leave, whenGranted } from "./Queueing.ts"

const leaderText = (leader: Option.Option<ElectedLeader>): string => electionText(Option.getOrNull(leader))
const failedEvent = (error: ServiceError): string => `event: failed\ndata: ${watchFailedText(error, null)}\n\n`

const allowed: ReadonlySet<string> = new Set(["timeout"])

const requestOf = (path: string, query: Query) =>
  Result.gen(function*() {
    yield* checkNames(query, allowed)
    const name = yield* Result.try({
      try: () => decodeURIComponent(path.slice("/v1/elections/".length)),
      catch: () => new InvalidRequest({ message: "the name in the path must be percent-encoded UTF-8" })
    })
    const timeout = query.get("timeout")
    return { name, timeout: timeout === undefined ? undefined : yield* parseTimeoutText(timeout) }
  })

const getElection: Serve = (exchange, { path }, query) => {
  const { request, response, serving: { caller, view } } = exchange
  const asked = requestOf(path, query)
  if (Result.isFailure(asked)) return exchange.fail(asked.failure)
  const { leader, observe } = caller.queues.election(asked.success.name, asked.success.timeout)
  if (!wantsEvents(request.headers.accept)) {
    return exchange.run(() =>
      Effect.map(leader, (current) => jsonAnswer(leaderText(current), `Vary: Accept\r\n${view.headers()}`))
    )
  }
  exchange.operation = "watch"
  const full = exchange.countAsWatches(1)
  if (full !== null) return exchange.fail(full)
  sendStream(exchange, {
    pieces: observe.pipe(
      Stream.map((current) => `event: leader\ndata: ${leaderText(current)}\n\n`),
      Stream.catch((error) => response.headersSent ? Stream.make(failedEvent(error)) : Stream.fail(error))
    ),
    headers: () => `Content-Type: text/event-stream\r\n${streamHeaders}${view.headers()}`,
    farewell: failedEvent,
    heartbeat: eventHeartbeat
  })
}

export const elections: Rows<"elections"> = {
  campaign: {
    rights: "write",
    operation: "election_wait",
    call: ({ caller }, { params: { name }, payload: { lease, value, wait = defaultWaitMs }, query }, exchange) =>
      whenGranted(exchange, caller.queues.campaign(name, lease, value, { ...query, wait }))
  },
  getElection: { rights: "read", operation: "election", serve: getElection },
  resign: {
    hasReserve: true,
    rights: "write",
    operation: "election",
    call: (serving, { params: { name }, query }) => leave(serving, "election", name, query)
  }
}
