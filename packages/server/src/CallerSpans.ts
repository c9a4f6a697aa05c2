/** Continues the trace of a caller, whatever its protocol. */
import { Effect, Option, type Tracer } from "effect"
import { Headers, HttpTraceContext } from "effect/http"

/** A later version begins with the fields of version 00, and may have more. Version ff is invalid. */
const laterVersion = /^(?!00|ff)[0-9a-f]{2}(-[0-9a-f]{32}-[0-9a-f]{16}-[0-9a-f]{2})(?:-.*)?$/

/** The caller's span. An invalid `traceparent` is ignored, as W3C Trace Context requires. */
export const parseTraceparent = (text: unknown): Tracer.ExternalSpan | undefined => {
  if (typeof text !== "string") return undefined
  const traceparent = text.replace(laterVersion, "00$1")
  return Option.getOrUndefined(HttpTraceContext.w3c(Headers.fromRecordUnsafe({ traceparent })))
}

/** A server's fibers run without tracing. This switches it on for the work of a sampled call. */
export const putUnder = (span: Tracer.Span) => <A, E, R>(effect: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  Effect.withTracerEnabled(Effect.withParentSpan(effect, span, { captureStackTrace: false }), true)
