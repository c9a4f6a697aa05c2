/**
 * The spans of HTTP requests. A sampled request runs in a fiber under its span, also on the hot routes. All other
 * requests are served as if there were no tracer.
 *
 * Spans name the route, never the path, query or headers, which contain keys and credentials.
 */
import { DistKvApi } from "@distkv/client/api"
import type { Spans } from "@distkv/core/internal"
import { Effect, Result } from "effect"
import { HttpApi } from "effect/http-api"
import type { IncomingMessage, ServerResponse } from "node:http"
import { TLSSocket } from "node:tls"
import { parseTraceparent, putUnder } from "../CallerSpans.ts"
import type { Handler } from "./listener/HttpListener.ts"
import { unwrapMethod } from "./protocol/MethodOverride.ts"
import { splitTarget } from "./protocol/RequestTarget.ts"
import { type Resource, resourceOf } from "./routes/RouteTable.ts"
import type { Shared } from "./serving/Serving.ts"

/** The path patterns of the traced resources. Health checks, metrics and pages are not traced. */
const tracedPaths = (): ReadonlyMap<Resource | undefined, string> => {
  const paths = new Map<Resource | undefined, string>()
  HttpApi.reflect(DistKvApi, {
    onGroup: () => undefined,
    onEndpoint: ({ endpoint: { path }, group }) => {
      if (group.identifier !== "operations") paths.set(resourceOf({ path, query: "", authority: null }), path)
    }
  })
  return paths
}

/** The status of a response; undefined if the client left before there was one. */
const statusOf = (response: ServerResponse): number | undefined =>
  response.headersSent ? response.statusCode : undefined

/** Adds tracing to a handler. Without a tracer, it returns the handler itself. */
export const withTraces = (
  serving: Shared,
  spans: Spans | null,
  node: string | undefined,
  handler: Handler
): Handler => {
  if (spans === null) return handler
  const paths = tracedPaths()
  const trace = (request: IncomingMessage, response: ServerResponse): void => {
    unwrapMethod(request)
    const target = splitTarget(request.url ?? "")
    const path = Result.isSuccess(target) ? paths.get(resourceOf(target.success)) : undefined
    if (path === undefined) return
    const { method = "" } = request
    const span = spans.start(`${method} ${path}`, parseTraceparent(request.headers["traceparent"]), "server")
    if (!span.sampled) return
    const underSpan = putUnder(span)
    serving.sampled?.set(request, underSpan)
    response.once("close", () => {
      const status = statusOf(response)
      serving.run(underSpan(Effect.logDebug(`${span.name}: ${status ?? "aborted"}`)))
      const attributes = {
        "http.request.method": method,
        "http.route": path,
        "url.scheme": request.socket instanceof TLSSocket ? "https" : "http",
        ...(status === undefined ? { "distkv.outcome": "aborted" } : { "http.response.status_code": status }),
        ...(node !== undefined && { "distkv.node.id": node })
      }
      spans.end(span, attributes, status !== undefined && status >= 500 ? String(status) : undefined)
    })
  }
  return (request, response, expectsContinue) => {
    trace(request, response)
    handler(request, response, expectsContinue)
  }
}
