/**
 * Serves the rows whose requests Effect's router decodes, as `DistKvApi` defines them. The router only decodes: the
 * exchange reads the body and writes the answer.
 */
import { DistKvApi } from "@distkv/client/api"
import { InvalidRequest, NotFound, type ServiceError } from "@distkv/core"
import { Cause, Context, Effect, identity, Layer, Option, type Scope } from "effect"
import {
  HttpBody,
  HttpClientRequest,
  type HttpMethod,
  HttpRouter,
  HttpServer,
  HttpServerError,
  HttpServerRequest,
  HttpServerResponse
} from "effect/http"
import { type HttpApi, HttpApiBuilder, HttpApiError, type HttpApiGroup } from "effect/http-api"
import type { IncomingMessage } from "node:http"
import type { Answer } from "../protocol/Answer.ts"
import { refuseDeclared } from "../protocol/RequestBody.ts"
import type { RequestTarget } from "../protocol/RequestTarget.ts"
import { rowOf } from "../routes/RouteTable.ts"
import type { Exchange } from "./Exchange.ts"
import { type DecodedRow, maxBodyOf, type Serve } from "./Route.ts"

type Call = (exchange: Exchange) => Effect.Effect<Answer, ServiceError>

type Router = Effect.Effect<
  HttpServerResponse.HttpServerResponse,
  unknown,
  HttpServerRequest.HttpServerRequest | Scope.Scope
>

/** Gets the call that a request stands for. It runs after the router, in the context of the request. */
const Decoded = Context.Reference<{ call?: Call }>("@distkv/server/Decoded", { defaultValue: () => ({}) })

const handlerFor = (row: DecodedRow<never>) => (request: object) =>
  Decoded.useSync((decoded) => {
    decoded.call = (exchange) =>
      row.rights === "public"
        ? row.call(exchange.shared, request as never)
        : row.call(exchange.serving, request as never, exchange)
    return HttpServerResponse.empty()
  })

/** The handlers of all decoded rows. The type of `Rows` has checked that each fits its endpoint. */
const layerHandlers = () => {
  const api = DistKvApi as unknown as HttpApi.HttpApi<"distkv", HttpApiGroup.Top>
  const groups = Object.values(api.groups).map(({ endpoints, identifier }) =>
    HttpApiBuilder.group(api, identifier, (handlers) => {
      const calls = Object.keys(endpoints).flatMap((name) => {
        const row = rowOf(identifier, name)
        return "call" in row ? [[name, handlerFor(row)] as const] : []
      })
      return handlers.handleAll(Object.fromEntries(calls))
    })
  )
  return HttpApiBuilder.layer(api).pipe(Layer.provide(Layer.mergeAll(Layer.empty, ...groups)))
}

/** Paths are compared exactly: a trailing or doubled slash or another case makes another path. */
const exactPaths = Layer.succeed(HttpRouter.RouterConfig, {
  ignoreTrailingSlash: false,
  ignoreDuplicateSlashes: false,
  caseSensitive: true,
  maxParamLength: 4096
})

const parts: Readonly<Record<string, string>> = { Query: "the query", Payload: "the body", Params: "the path" }

/** The longest explanation of a refusal. The rest would only repeat what the caller sent. */
const maxDetail = 500

const describe = (error: HttpApiError.HttpApiSchemaError): string => {
  const detail = error.cause.message
  return `${parts[error.kind] ?? "the request"}: ${
    detail.length > maxDetail ? `${detail.slice(0, maxDetail).toWellFormed()}…` : detail
  }`
}

/** Turns a failure of the router into one of the interface, or into a defect. */
const translate = (cause: Cause.Cause<unknown>): Effect.Effect<never, ServiceError> => {
  if (Cause.hasInterruptsOnly(cause)) return Effect.failCause(cause as Cause.Cause<never>)
  const failure = Option.getOrElse(Cause.findErrorOption(cause), () => Cause.squash(cause))
  if (HttpApiError.HttpApiSchemaError.is(failure)) {
    return Effect.fail(new InvalidRequest({ message: describe(failure) }))
  }
  return HttpServerError.isHttpServerError(failure) && failure.reason._tag === "RouteNotFound"
    ? Effect.fail(new NotFound({ message: "there is no such route; GET /docs lists them" }))
    : Effect.die(failure)
}

const toRouterRequest = (
  { headers, method }: IncomingMessage,
  { path, query }: RequestTarget,
  body: Uint8Array | null
): HttpServerRequest.HttpServerRequest =>
  HttpClientRequest.make(method as HttpMethod.HttpMethod)("http://localhost").pipe(
    HttpClientRequest.setHeaders(headers),
    body === null ? identity : HttpClientRequest.setBody(HttpBody.uint8Array(body, "application/json")),
    HttpServerRequest.fromClientRequest,
    // A URL would resolve `.` and `..` in the path.
    (request) => request.modify({ url: query === "" ? path : `${path}?${query}` })
  )

export const makeDecoder: Effect.Effect<Serve, never, Scope.Scope> = Effect.gen(function*() {
  // The type of the whole API is erased above, and with it the fact that no handler needs a service.
  const router = (yield* HttpRouter.toHttpEffect(layerHandlers())) as Router
  const call = (exchange: Exchange, target: RequestTarget, body: Uint8Array | null): void =>
    exchange.run(() => {
      const decoded: { call?: Call } = {}
      return router.pipe(
        Effect.provideService(HttpServerRequest.HttpServerRequest, toRouterRequest(exchange.request, target, body)),
        Effect.provideService(Decoded, decoded),
        Effect.scoped,
        Effect.catchCause(translate),
        Effect.flatMap(({ status }) => decoded.call?.(exchange) ?? Effect.die(`the router answered with ${status}`))
      )
    })
  const serve: Serve = (exchange, target) => {
    const { request, route, shared } = exchange
    if (route.isJson) return exchange.withBody((body) => call(exchange, target, body))
    const tooLarge = refuseDeclared(request, maxBodyOf(route, shared))
    return tooLarge === undefined ? call(exchange, target, null) : exchange.refuse(tooLarge)
  }
  return serve
}).pipe(Effect.provide([HttpServer.layerServices, exactPaths]))
