/** Runs the calls of the rows whose requests Effect's router decodes. */
import { DistKvApi } from "@distkv/client/api"
import { codeOf, defect, problemOf } from "@distkv/client/internal"
import type { ServiceError } from "@distkv/core"
import { toIncomingMessage, toServerResponse } from "@effect/platform-node/NodeHttpServerRequest"
import { Cause, Effect, Exit, identity, Layer } from "effect"
import { type HttpServerRequest, HttpServerResponse } from "effect/http"
import { type HttpApi, HttpApiBuilder, type HttpApiGroup } from "effect/http-api"
import type { ServerResponse } from "node:http"
import { routedServings } from "./access/OwnServing.ts"
import { type Answer, problemAnswer } from "./protocol/Answer.ts"
import { pairsOf } from "./protocol/Head.ts"
import { rowOf } from "./routes/RouteTable.ts"
import { tooManyReplies } from "./serving/Exchange.ts"
import type { DecodedRow } from "./serving/Route.ts"
import type { Serving } from "./serving/Serving.ts"

/** An answer as Effect's server sends it. */
export const toResponse = (answer: Answer): HttpServerResponse.HttpServerResponse => {
  const headers: Record<string, string> = {}
  let contentType = "text/plain"
  const pairs = pairsOf(answer.headers)
  for (let i = 0; i < pairs.length; i += 2) {
    const name = (pairs[i] ?? "").toLowerCase()
    const value = pairs[i + 1] ?? ""
    if (name === "content-type") contentType = value
    else headers[name] = value
  }
  const options = { status: answer.status, headers, contentType }
  return typeof answer.body === "string"
    ? HttpServerResponse.text(answer.body, options)
    : answer.body === null
    ? HttpServerResponse.empty(options)
    : HttpServerResponse.uint8Array(answer.body, options)
}

/** Counts a large answer until its client has read it. Refuses it if too many answers are unread. */
const counted = (
  { replies }: Serving,
  request: HttpServerRequest.HttpServerRequest,
  answer: Answer
): Effect.Effect<Answer, ServiceError> =>
  Effect.suspend(() => {
    const bytes = answer.body?.length ?? 0
    if (!replies.hasRoomFor(bytes)) return Effect.fail(tooManyReplies())
    replies.hold(toServerResponse(request) as ServerResponse, bytes)
    return Effect.succeed(answer)
  })

interface Decoded {
  readonly request: HttpServerRequest.HttpServerRequest
}

/** The token may end while the body arrives, or while a read waits for a later revision. */
const callAsCaller = (row: DecodedRow<never>, decoded: Decoded): Effect.Effect<Answer, ServiceError> => {
  const own = routedServings.get(toIncomingMessage(decoded.request))
  if (own === undefined) return Effect.die(new Error("a request has bypassed the dispatcher"))
  const valid = Effect.suspend(() => own.caller.ended() ?? Effect.void)
  // Handlers run in the context in which they were built, so the span is set again.
  const underSpan = own.sampled?.get(decoded.request.source) ?? identity
  const answer = Effect.flatMap(valid, () => underSpan(row.call(own, decoded as never)))
  return row.rights === "read" ? Effect.tap(answer, valid) : answer
}

/** Runs the call of a row, measures it, and turns its result or failure into a response. */
const answering = (serving: Serving, row: DecodedRow<never>, decoded: Decoded) =>
  Effect.suspend(() => {
    const startedMs = serving.metrics.begin()
    let outcome = "ok"
    const answer = callAsCaller(row, decoded)
    return (row.large === true ? Effect.flatMap(answer, (large) => counted(serving, decoded.request, large)) : answer)
      .pipe(
        Effect.catch((error) => {
          outcome = codeOf(error)
          return Effect.succeed(problemAnswer(problemOf(error), serving.view.failureHeaders(error)))
        }),
        Effect.map(toResponse),
        Effect.onExit((exit) =>
          Effect.sync(() => {
            if (Exit.isFailure(exit)) outcome = Cause.hasInterruptsOnly(exit.cause) ? "aborted" : defect.code
            serving.metrics.end(row.operation, outcome, startedMs)
          })
        )
      )
  })

/** The handlers of all decoded rows. The type of `Rows` has checked that each fits its endpoint. */
export const layerHandlers = (serving: Serving) => {
  const api = DistKvApi as unknown as HttpApi.HttpApi<"distkv", HttpApiGroup.Top>
  const groups = Object.values(api.groups).map(({ endpoints, identifier }) =>
    HttpApiBuilder.group(api, identifier, (handlers) => {
      const calls = Object.keys(endpoints).flatMap((name) => {
        const row = rowOf(identifier, name)
        return "call" in row ? [[name, (decoded: Decoded) => answering(serving, row, decoded)] as const] : []
      })
      return handlers.handleAll(Object.fromEntries(calls))
    })
  )
  return HttpApiBuilder.layer(api).pipe(Layer.provide(Layer.mergeAll(Layer.empty, ...groups)))
}
