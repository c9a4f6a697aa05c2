/** The part of OpenTelemetry's `Tracer` that distkv uses. distkv imports nothing of OpenTelemetry. */

/** An OpenTelemetry tracer, such as `trace.getTracer("distkv")`. */
export interface Tracer {
  /** Starts a span. Without `context`, its parent is the active span. */
  startSpan(
    name: string,
    options?: { readonly kind?: number; readonly startTime?: [seconds: number, nanoseconds: number] },
    context?: { getValue(key: symbol): unknown }
  ): {
    spanContext(): { readonly traceId: string; readonly spanId: string; readonly traceFlags: number }
    setAttribute(key: string, value: string | number | boolean): unknown
    setStatus(status: { readonly code: number }): unknown
    end(endTime?: [seconds: number, nanoseconds: number]): void
  }
}
