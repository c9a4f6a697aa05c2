/** `/v1/elections`: candidacies on the caller's lease, and the leader as JSON or as an event stream. */
import { ElectionJson, parseTimeoutText, watchFailedText } from "@distkv/client/internal"
import { type ElectedLeader, InvalidRequest, type ServiceError } from "@distkv/core"
import { Effect, Option, Result, Schema, Stream } from "effect"
import { noCache } from "../protocol/Answer.ts"
import { wantsEvents } from "../protocol/Negotiation.ts"
import { checkNames } from "../protocol/Parameters.ts"
import type { Query } from "../protocol/RequestTarget.ts"
import { refuseStream } from "../serving/OpenAnswer.ts"
import type { Rows, Serve } from "../serving/Route.ts"
import { sendStream } from "../serving/StreamedAnswer.ts"
import { defaultWaitMs, leave, queuesOf, refuseWatch, whenGranted } from "./Queueing.ts"

const encode = Schema.encodeSync(Schema.fromJsonString(ElectionJson))
const leaderText = (leader: Option.Option<ElectedLeader>): string => encode({ leader: Option.getOrNull(leader) })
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

const getElection: Serve = ({ operation }, serving, request, response, path, query) => {
  const asked = requestOf(path, query)
  if (Result.isFailure(asked)) return refuseStream(serving, response, operation, asked.failure)
  const busy = refuseWatch(serving)
  if (busy !== undefined) return refuseStream(serving, response, operation, busy)
  const { leader, observe } = queuesOf(serving).election(asked.success.name, asked.success.timeout)
  serving.state.watches++
  const ended = () => void serving.state.watches--
  if (!wantsEvents(request.headers.accept)) {
    return sendStream(serving, request, response, {
      operation,
      ended,
      pieces: Stream.fromEffect(Effect.map(leader, leaderText)),
      headers: () => `Content-Type: application/json\r\nVary: Accept\r\n${noCache}${serving.view.headers()}`
    })
  }
  sendStream(serving, request, response, {
    operation: "watch",
    ended,
    pieces: observe.pipe(
      Stream.map((current) => `event: leader\ndata: ${leaderText(current)}\n\n`),
      Stream.catch((error) => response.headersSent ? Stream.make(failedEvent(error)) : Stream.fail(error))
    ),
    headers: () =>
      `Content-Type: text/event-stream\r\nCache-Control: no-store\r\nX-Accel-Buffering: no\r\n${serving.view.headers()}`,
    farewell: failedEvent
  })
}

export const elections: Rows<"elections"> = {
  campaign: {
    rights: "write",
    operation: "election_wait",
    call: (serving, { params: { name }, payload: { lease, value, wait = defaultWaitMs }, query }) =>
      whenGranted(serving, queuesOf(serving).campaign(name, lease, value, { ...query, wait }))
  },
  getElection: { rights: "read", operation: "election", serve: getElection },
  resign: {
    rights: "write",
    operation: "election",
    call: (serving, { params: { name }, query }) => leave(serving, "election", name, query)
  }
}
