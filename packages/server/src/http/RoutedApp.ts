/** Effect's router, which serves the routes that are not hot, with its failures as those of the interface. */
import { defect, type Problem, problemOf } from "@distkv/client/internal"
import { InvalidRequest, NotFound } from "@distkv/core"
import { ByteSize, Cause, Effect, Layer, Option, Result } from "effect"
import {
  HttpIncomingMessage,
  HttpRouter,
  HttpServer,
  HttpServerError,
  HttpServerRequest,
  HttpServerResponse
} from "effect/http"
import { HttpApiError } from "effect/http-api"
import { layerHandlers, toResponse } from "./DecodedCalls.ts"
import { problemAnswer } from "./protocol/Answer.ts"
import { splitTarget } from "./protocol/RequestTarget.ts"
import { resourceOf } from "./routes/RouteTable.ts"
import { maxBodyOf } from "./serving/Route.ts"
import type { Serving } from "./serving/Serving.ts"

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

/** The failure that the caller sees if the router fails; undefined for a defect of the server. */
const problemOfRouting = (failure: unknown, maxBytes: number): Problem | undefined => {
  if (HttpApiError.HttpApiSchemaError.is(failure)) {
    return failure.kind === "Body" || failure.kind === "ResponseHeaders"
      ? undefined
      : problemOf(new InvalidRequest({ message: describe(failure) }))
  }
  if (!HttpServerError.isHttpServerError(failure)) return undefined
  switch (failure.reason._tag) {
    case "RouteNotFound":
      return problemOf(new NotFound({ message: "there is no such route; GET /docs lists them" }))
    case "RequestParseError":
      return failure.reason.reason === "BodyTooLarge"
        ? problemOf(new InvalidRequest({ message: `the body is larger than ${maxBytes} bytes`, tooLarge: true }))
        : problemOf(new InvalidRequest({ message: "the request could not be read" }))
    default:
      return undefined
  }
}

const recover = (serving: Serving, cause: Cause.Cause<unknown>, maxBytes: number) =>
  Effect.gen(function*() {
    if (Cause.hasInterruptsOnly(cause)) return yield* Effect.failCause(cause as Cause.Cause<never>)
    const failure = Option.getOrElse(Cause.findErrorOption(cause), () => Cause.squash(cause))
    const problem = problemOfRouting(failure, maxBytes)
    if (problem === undefined) yield* Effect.logError("unexpected error while serving a request", cause)
    return toResponse(problemAnswer(problem ?? defect, serving.view.headers()))
  })

/** The largest body of a request, as its route says. */
const maxBytesOf = (serving: Serving, { method, originalUrl }: HttpServerRequest.HttpServerRequest): number => {
  const target = splitTarget(originalUrl)
  const route = Result.isSuccess(target) ? resourceOf(target.success)?.routes.get(method) : undefined
  return route === undefined ? 0 : maxBodyOf(route, serving)
}

/** The router as one effect on the current request. It only fails by interruption. */
export const make = (serving: Serving) =>
  Effect.gen(function*() {
    const routed = yield* HttpRouter.toHttpEffect(layerHandlers(serving))
    return Effect.flatMap(HttpServerRequest.HttpServerRequest, (request) => {
      const maxBytes = maxBytesOf(serving, request)
      return routed.pipe(
        Effect.catchCause((cause) => recover(serving, cause, maxBytes)),
        Effect.map((response) =>
          serving.state.draining ? HttpServerResponse.setHeader(response, "connection", "close") : response
        ),
        Effect.provideService(HttpIncomingMessage.MaxBodySize, ByteSize.bytes(maxBytes)),
        (served) => serving.sampled?.get(request.source)?.(served) ?? served
      )
    })
  }).pipe(Effect.provide([HttpServer.layerServices, exactPaths]))
