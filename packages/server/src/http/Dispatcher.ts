/** Passes each request to its route, unless the caller's rights, the route table or the server's state refuse it. */
import { codeOf, defect, idempotencyHeader, maxTimeoutMs, problemOf } from "@distkv/client/internal"
import { InvalidRequest, NotFound, Overloaded, type ServiceError, Shutdown, Unauthorized } from "@distkv/core"
import { Effect, Result } from "effect"
import type { IncomingMessage, ServerResponse } from "node:http"
import { catchUp } from "./access/CatchingUp.ts"
import type { Gate } from "./access/Gate.ts"
import { routedServings } from "./access/OwnServing.ts"
import type { Handler } from "./listener/HttpListener.ts"
import { noCache, problemAnswer, writeAnswer } from "./protocol/Answer.ts"
import { noteResponse } from "./protocol/BrokenRequest.ts"
import { isPlain, type Refusal, refuseTransfer } from "./protocol/Codings.ts"
import type { HeaderLines } from "./protocol/Head.ts"
import { wantsLines } from "./protocol/Negotiation.ts"
import { limitWriting } from "./protocol/Replies.ts"
import { dropBody, refuseDeclared } from "./protocol/RequestBody.ts"
import { parseQuery, type Query, type RequestTarget, splitTarget } from "./protocol/RequestTarget.ts"
import { methodsOf, type Resource, resourceOf } from "./routes/RouteTable.ts"
import { defaultBodyBytes, maxBodyOf, type Route } from "./serving/Route.ts"
import type { Serving } from "./serving/Serving.ts"

/** The limit for concurrent calls in Effect's router. Each takes memory until the client has read the answer. */
const routedMost = 1024

type Routed = (request: IncomingMessage, response: ServerResponse) => void

/** Handles all requests of a server. `routed` is Effect's router. */
export const make = (serving: Serving, gate: Gate, routed: Routed): Handler => (request, response, expectsContinue) => {
  noteResponse(request.socket, response)
  // Without a listener, the error of a response would end the process. If the client resets the connection, there is
  // also a `close` event, which the handlers use.
  response.on("error", ignore)
  guarded(serving, response, () => dispatch(serving, gate, routed, request, response, expectsContinue, false))
}

const guarded = (serving: Serving, response: ServerResponse, serve: () => void): void => {
  const outcome = Result.try(serve)
  if (Result.isFailure(outcome)) {
    serving.run(Effect.logError("unexpected error while serving a request", outcome.failure))
    if (response.headersSent) response.destroy()
    else writeAnswer(response, problemAnswer(defect), true)
  }
}

const ignore = (): void => undefined

type Refuse = (error: Parameters<typeof problemOf>[0], status?: number, headers?: HeaderLines) => void

/** Refuses a request. The rest of its body is discarded, so that the client can read the answer. */
const refusing = (
  serving: Serving,
  request: IncomingMessage,
  response: ServerResponse,
  expectsContinue: boolean
): Refuse =>
(error, status, headers = "") => {
  const answer = problemAnswer(problemOf(error, status), headers + serving.view.failureHeaders(error))
  if (expectsContinue) return serving.replies.write(response, answer, true)
  dropBody(request)
  if (!serving.state.draining) return serving.replies.write(response, answer, false)
  // The connection is closed after the answer. If the body were still arriving, the client would see a reset instead.
  request.once("end", () => serving.replies.write(response, answer, true))
}

/** Counts a call that was not let in. */
const counted = ({ metrics }: Serving, route: Route | undefined, error: ServiceError): ServiceError => {
  metrics.end(route?.operation ?? null, codeOf(error), metrics.begin())
  return error
}

const dispatch = (
  serving: Serving,
  gate: Gate,
  routed: Routed,
  request: IncomingMessage,
  response: ServerResponse,
  expectsContinue: boolean,
  hasCaughtUp: boolean
): void => {
  const refuse = refusing(serving, request, response, expectsContinue)
  const split = splitTarget(request.url ?? "")
  if (Result.isFailure(split)) return refuse(split.failure)
  const target = split.success
  const resource = resourceOf(target)
  const isProbe = resource?.isProbe === true
  const route = resource?.routes.get(request.method ?? "")
  const needed = isProbe ? "public" : route?.rights ?? "read"
  const identified = gate.identify(request)
  const via = identified instanceof Unauthorized ? undefined : identified.caller.via
  const kind = isProbe ? "probe" : needed === "public" ? "page" : "call"
  const refusal = serving.callers.refusal(request, target.authority, kind, via)
  if (refusal !== undefined) return refuse(refusal)
  const transfer = refuseTransfer(request)
  if (transfer !== undefined) return refuse(transfer.error, transfer.status)
  if (serving.state.draining && !isProbe) return refuse(new Shutdown())
  const query = parseQuery(target.query)
  if (Result.isFailure(query)) return refuse(query.failure)
  if (needed !== "public" && !hasCaughtUp && gate.isInDoubt(identified)) {
    // The node ends the wait in the middle of its turn.
    const later = (next: () => void) =>
      queueMicrotask(() => request.socket.destroyed || guarded(serving, response, next))
    return void serving.run(Effect.match(catchUp(gate, route, request, query.success), {
      onFailure: (error) => later(() => refuse(counted(serving, route, error))),
      onSuccess: () => later(() => dispatch(serving, gate, routed, request, response, expectsContinue, true))
    }))
  }
  const own = needed === "public" ? serving : identified
  if (own instanceof Unauthorized) return refuse(counted(serving, route, own))
  const denial = needed === "public" ? null : own.caller.refusal(needed)
  if (denial !== null) return refuse(counted(serving, route, denial))
  if (resource === undefined) return refuse(refuseDeclared(request, defaultBodyBytes) ?? noRoute)
  if (route === undefined) return withoutRoute(serving, resource, request, response, refuse)
  const unfit = refuseByRoute(route, request, target.path, query.success)
  if (unfit !== undefined) return refuse(unfit.error, unfit.status)
  const serve = route.lines !== undefined && wantsLines(request.headers.accept) ? route.lines : route.serve
  if (serve !== undefined) {
    return serve(route, own, request, response, target.path, query.success, expectsContinue)
  }
  const busy = refuseRouted(serving, route, request)
  if (busy !== undefined) return refuse(busy)
  if (expectsContinue) response.writeContinue()
  routedServings.set(request, own)
  relay(serving, routed, route, request, response, target)
}

const noRoute = new NotFound({ message: "there is no such route; GET /docs lists them" })

/** Answers `OPTIONS`, and refuses the methods that a resource does not have (RFC 9110 §15.5.6). */
const withoutRoute = (
  serving: Serving,
  resource: Resource,
  request: IncomingMessage,
  response: ServerResponse,
  refuse: Refuse
): void => {
  const methods = methodsOf(resource).join(", ")
  const allow = `Allow: ${methods}\r\n`
  if (request.method !== "OPTIONS") {
    const message = `${request.method} is not supported for this path; use ${methods}`
    return refuse(new NotFound({ message }), 405, allow)
  }
  dropBody(request)
  const headers = `${allow}${noCache}${serving.view.headers()}`
  serving.replies.write(response, { status: 204, headers, body: null }, serving.state.draining)
}

const keyless = {
  error: new InvalidRequest({ message: "Idempotency-Key is only supported for writes under /v1/kv and /key" })
}
const untagged = {
  error: new InvalidRequest({
    message: "If-Match and If-None-Match: * are only supported for single entries under /v1/kv"
  }),
  status: 412
}
const encoded = {
  error: new InvalidRequest({ message: "Content-Encoding is not supported: send the content as it is" }),
  status: 415
}
const noJson = { error: new InvalidRequest({ message: "the Content-Type must be application/json" }), status: 415 }

/** Why a request does not fit its route, or undefined. */
const refuseByRoute = (
  route: Route,
  { headers, method }: IncomingMessage,
  path: string,
  query: Query
): Refusal | undefined => {
  if (!route.isIdempotent && headers[idempotencyHeader] !== undefined) return keyless
  // Only single entries have entity tags, so a write elsewhere cannot meet the precondition. A read ignores it.
  const isRead = method === "GET" || method === "HEAD"
  if (!route.hasPreconditions && !isRead && (headers["if-match"] !== undefined || headers["if-none-match"] === "*")) {
    return untagged
  }
  if (!isRead && !isPlain(headers["content-encoding"])) return encoded
  if (route.isJson && !isJson(headers["content-type"])) return noJson
  return route.hasParameters || query.size === 0
    ? undefined
    : { error: new InvalidRequest({ message: `${path} takes no parameters` }) }
}

/** Why a call is refused before Effect's router sees it, or undefined. */
const refuseRouted = (
  serving: Serving,
  route: Route,
  request: IncomingMessage
): InvalidRequest | Overloaded | undefined => {
  const tooLarge = refuseDeclared(request, maxBodyOf(route, serving))
  if (tooLarge !== undefined) return tooLarge
  return !route.isProbe && serving.routed[route.isLocal ? "here" : "cluster"] >= routedMost
    ? new Overloaded({ message: "this node has too many calls in progress; try again later", retryAfterMs: 1000 })
    : undefined
}

/** Passes a call on to Effect's router. */
const relay = (
  serving: Serving,
  routed: Routed,
  route: Route,
  request: IncomingMessage,
  response: ServerResponse,
  target: RequestTarget
): void => {
  // The router would take the host in an absolute URL for a part of the path.
  request.url = target.query === "" ? target.path : `${target.path}?${target.query}`
  // The time for the longest call, and for writing its response.
  limitWriting(response, maxTimeoutMs + serving.writeTimeoutMs)
  const kind = route.isLocal ? "here" : "cluster"
  serving.routed[kind]++
  response.on("close", () => {
    serving.routed[kind]--
  })
  routed(request, response)
}

/** Accepts only JSON in UTF-8. Of its parameters, only a charset means anything (RFC 8259 §11). */
const isJson = (type: string | undefined): boolean => {
  if (type === undefined) return false
  const [essence = "", ...parameters] = type.toLowerCase().split(";").map((part) => part.trim())
  return essence === "application/json" &&
    parameters.every((parameter) => !parameter.startsWith("charset=") || /^charset=("?)utf-8\1$/.test(parameter))
}
