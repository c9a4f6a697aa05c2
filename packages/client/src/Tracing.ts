/** Continues the caller's trace on the nodes. Without a tracer, requests are sent as they are. */
import { Spans } from "@distkv/core/internal/contract"
import { Context, Fiber, Tracer } from "effect"

/** The `traceparent` header for a span. An application may have taken its ids from anywhere, so it may have none. */
export const writeTraceparent = (span: Tracer.AnySpan): string | undefined => {
  const traceparent = `00-${span.traceId.padStart(32, "0")}-${span.spanId}-${span.sampled ? "01" : "00"}`
  return /^00-[0-9a-f]{32}-[0-9a-f]{16}-0[01]$/.test(traceparent) ? traceparent : undefined
}

/** The header for the span of the running fiber. Empty if there is none, or if tracing is off. */
export const traceHeaders = (): Readonly<Record<string, string>> => {
  const fiber = Fiber.getCurrent()
  if (fiber === undefined || Spans.of(fiber) === null) return {}
  const span = Context.getOrUndefined(fiber.context, Tracer.ParentSpan)
  const traceparent = span === undefined ? undefined : writeTraceparent(span)
  return traceparent === undefined ? {} : { traceparent }
}
