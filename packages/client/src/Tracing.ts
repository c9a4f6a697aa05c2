/** Continues the caller's trace on the nodes. Without a tracer, requests are sent as they are. */
import { Spans, writeTraceparent } from "@distkv/core/internal/contract"
import { Context, Fiber, Tracer } from "effect"

/** The header for the span of the running fiber. Empty if there is none, or if tracing is off. */
export const traceHeaders = (): Readonly<Record<string, string>> => {
  const fiber = Fiber.getCurrent()
  if (fiber === undefined || Spans.of(fiber) === null) return {}
  const span = Context.getOrUndefined(fiber.context, Tracer.ParentSpan)
  const traceparent = span === undefined ? undefined : writeTraceparent(span)
  return traceparent === undefined ? {} : { traceparent }
}
