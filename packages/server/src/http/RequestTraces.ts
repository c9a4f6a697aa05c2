/**
 * The spans of HTTP requests. A sampled request runs in a fiber under its span, also on the hot routes. All other
 * requests are served as if there were no tracer.
 *
 * Spans name the route, never the path, query or headers, which contain keys and credentials.
 */
import { DistKvApi } from "@distkv/client/api"
import type { Spans } from "@distkv/core/internal"
import { Effect, Option, Result, type Tracer } from "effect"
import { Headers, HttpTraceContext } from "effect/http"
import { HttpApi } from "effect/http-api"
import type { IncomingMessage, ServerResponse } from "node:http"
import { TLSSocket } from "node:tls"
import type { Handler } from "./listener/HttpListener.ts"
import { splitTarget } from "./protocol/RequestTarget.ts"
import { type Resource, resourceOf } from "./routes/RouteTable.ts"
import type { Shared, UnderSpan } from "./serving/Serving.ts"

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

/** A later version begins with the fields of version 00, and may have more. Version ff is invalid. */
const laterVersion = /^(?!00|ff)[0-9a-f]{2}(-[0-9a-f]{32}-[0-9a-f]{16}-[0-9a-f]{2})(?:-.*)?$/

/** The caller's span. An invalid `traceparent` is ignored, as W3C Trace Context requires. */
const parentOf = ({ headers: { traceparent: text } }: IncomingMessage): Tracer.ExternalSpan | undefined => {
  if (typeof text !== "string") return undefined
  const traceparent = text.replace(laterVersion, "00$1")
  return Option.getOrUndefined(HttpTraceContext.w3c(Headers.fromRecordUnsafe({ traceparent })))
}

const under = (span: Tracer.Span): UnderSpan => (effect) =>
  Effect.withTracerEnabled(Effect.withParentSpan(effect, span, { captureStackTrace: false }), true)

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
    const target = splitTarget(request.url ?? "")
    const path = Result.isSuccess(target) ? paths.get(resourceOf(target.success)) : undefined
    if (path === undefined) return
    const { method = "" } = request
    const span = spans.start(`${method} ${path}`, parentOf(request), "server")
    if (!span.sampled) return
    const underSpan = under(span)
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
