/** An Effect `Tracer` that gives its spans to an OpenTelemetry tracer. An error of that tracer loses only the span. */
import { Context, Exit, Option, Tracer } from "effect"
import type { Tracer as OtelTracer } from "../api/Tracer.ts"
import { below, type OtelContext, toRemoteSpan, withoutParent } from "./OtelContext.ts"

type OtelSpan = ReturnType<OtelTracer["startSpan"]>
type SpanOptions = Parameters<Tracer.Tracer["span"]>[0]

/** The numbers of OpenTelemetry's `SpanKind` and `SpanStatusCode.ERROR`. */
const kinds: Readonly<Record<Tracer.SpanKind, number>> = { internal: 0, server: 1, client: 2, producer: 3, consumer: 4 }
const failed = { code: 2 }

const toHrTime = (nanos: bigint): [number, number] => [Number(nanos / 1_000_000_000n), Number(nanos % 1_000_000_000n)]

const toAttribute = (value: unknown): string | number | boolean =>
  typeof value === "number" || typeof value === "boolean" ? value : String(value)

class BridgedSpan extends Tracer.NativeSpan {
  readonly otel: OtelSpan
  private readonly onError: (error: unknown) => void

  constructor(options: SpanOptions, otel: OtelSpan, onError: (error: unknown) => void) {
    // A faulty tracer may return anything, which must not break the code that reads the ids.
    const { spanId, traceFlags, traceId }: Readonly<Record<string, unknown>> = otel.spanContext()
    super({ ...options, sampled: (Number(traceFlags) & 1) === 1 })
    Object.defineProperties(this, { traceId: { value: String(traceId) }, spanId: { value: String(spanId) } })
    this.otel = otel
    this.onError = onError
  }

  override end(endTime: bigint, exit: Exit.Exit<unknown, unknown>): void {
    if (this.status._tag === "Ended") return
    super.end(endTime, exit)
    try {
      for (const [key, value] of this.attributes) this.otel.setAttribute(key, toAttribute(value))
      if (Exit.isFailure(exit)) this.otel.setStatus(failed)
      this.otel.end(toHrTime(endTime))
    } catch (error) {
      this.onError(error)
    }
  }
}

export class Bridge {
  /** Its spans have the parent that Effect names. A node must not inherit the span that was active at `open`. */
  readonly tracer: Tracer.Tracer = Tracer.make({
    span: (options) => {
      const parent = Option.getOrUndefined(options.parent)
      if (!options.sampled) return new Tracer.NativeSpan(options)
      if (parent === undefined) return this.start(options, withoutParent)
      return this.start(options, below(parent instanceof BridgedSpan ? parent.otel : toRemoteSpan(parent)))
    }
  })
  private readonly otel: OtelTracer
  private readonly onError: (error: unknown) => void

  constructor(otel: OtelTracer, onError: (error: unknown) => void) {
    this.otel = otel
    this.onError = onError
  }

  /** Starts a span below the one that is active in the caller's asynchronous context. */
  startBelowActive(name: string, startTime: bigint): Tracer.Span {
    const [parent, annotations] = [Option.none(), Context.empty()]
    return this.start({ name, parent, annotations, links: [], startTime, kind: "internal", root: true, sampled: true })
  }

  private start(options: SpanOptions, context?: OtelContext): Tracer.Span {
    try {
      const { kind, name, startTime } = options
      const span = this.otel.startSpan(name, { kind: kinds[kind], startTime: toHrTime(startTime) }, context)
      return new BridgedSpan(options, span, this.onError)
    } catch (error) {
      this.onError(error)
      return new Tracer.NativeSpan({ ...options, sampled: false })
    }
  }
}
