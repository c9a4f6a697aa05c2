/** Continues the caller's trace on the nodes. Without a tracer, requests are sent as they are. */
import { Spans } from "@distkv/core/internal/contract"
import { Cause, Context, Effect, Exit, Fiber, Tracer } from "effect"

/** The `traceparent` header for the span of the running fiber. Empty if there is none, or if tracing is off. */
export const traceHeaders = (): Readonly<Record<string, string>> => {
  const fiber = Fiber.getCurrent()
  if (fiber === undefined || Spans.of(fiber) === null) return {}
  const span = Context.getOrUndefined(fiber.context, Tracer.ParentSpan)
  if (span === undefined) return {}
  const traceparent = `00-${span.traceId.padStart(32, "0")}-${span.spanId}-${span.sampled ? "01" : "00"}`
  // An application may have taken the ids from anywhere, and an invalid header would fail the call.
  return /^00-[0-9a-f]{32}-[0-9a-f]{16}-0[01]$/.test(traceparent) ? { traceparent } : {}
}

/** Makes a span for one request to one node. It leaves out the target, which contains keys. */
export const inRequestSpan =
  (url: string, method: string) =>
  <A extends { readonly status: number }, E>(request: Effect.Effect<A, E>): Effect.Effect<A, E> =>
    Effect.withFiber((fiber) => {
      const spans = Spans.of(fiber)
      if (spans === null) return request
      const attributes = { "http.request.method": method, "distkv.endpoint": url }
      return Effect.acquireUseRelease(
        Effect.makeSpan("distkv.request", { kind: "client", attributes }),
        (span) => Effect.withParentSpan(request, span, { captureStackTrace: false }),
        (span, exit) =>
          Effect.sync(() => {
            if (Exit.isFailure(exit)) {
              return spans.end(span, {}, Cause.hasInterruptsOnly(exit.cause) ? undefined : "NoReply")
            }
            const { status } = exit.value
            // An absent key and a failed condition are normal answers.
            const isError = status >= 400 && status !== 404 && status !== 412
            spans.end(span, { "http.response.status_code": status }, isError ? String(status) : undefined)
          })
      )
    })
