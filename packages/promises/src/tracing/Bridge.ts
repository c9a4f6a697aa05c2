/** An Effect `Tracer` that gives its spans to an OpenTelemetry tracer. An error of that tracer loses only the span. */
import type { JobSpan } from "@distkv/jobs/internal"
import { Context, Exit, Option, Tracer } from "effect"
import { AsyncResource } from "node:async_hooks"
import type { Tracer as OtelTracer } from "../api/Tracer.ts"
import { below, type OtelContext, toRemoteSpan, withoutParent } from "./OtelContext.ts"

type OtelSpan = ReturnType<OtelTracer["startSpan"]>
type SpanOptions = Parameters<Tracer.Tracer["span"]>[0]

/** OpenTelemetry's own tracers have this call too. */
interface ActivatingTracer extends OtelTracer {
  startActiveSpan?(name: string, options: object, context: unknown, run: (span: OtelSpan) => OtelSpan): OtelSpan
}

/** The numbers of OpenTelemetry's `SpanKind` and `SpanStatusCode.ERROR`. */
const kinds: Readonly<Record<Tracer.SpanKind, number>> = { internal: 0, server: 1, client: 2, producer: 3, consumer: 4 }
const failed = { code: 2 }

const toHrTime = (nanos: bigint): [number, number] => [Number(nanos / 1_000_000_000n), Number(nanos % 1_000_000_000n)]

const toAttribute = (value: unknown): string | number | boolean =>
  typeof value === "number" || typeof value === "boolean" ? value : String(value)

const describeRoot = (name: string, startTime: bigint, kind: Tracer.SpanKind): SpanOptions => {
  const [parent, annotations] = [Option.none(), Context.empty()]
  return { name, parent, annotations, links: [], startTime, kind, root: true, sampled: true }
}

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
    return this.start(describeRoot(name, startTime, "internal"))
  }

  /** Starts the span of a job. It is the active one in the returned asynchronous context, if the tracer can do that. */
  startJob({ addedBy, name }: JobSpan, startTime: bigint): readonly [Tracer.Span, AsyncResource] {
    const otel: ActivatingTracer = this.otel
    const links = addedBy === undefined ? [] : [{ context: toRemoteSpan(addedBy).spanContext() }]
    let active = new AsyncResource("distkv")
    const keepContext = (span: OtelSpan): OtelSpan => {
      active = new AsyncResource("distkv")
      return span
    }
    const span = this.start(describeRoot(name, startTime, "consumer"), withoutParent, {
      startSpan: (_, given, context) => {
        const options = { ...given, links }
        return otel.startActiveSpan?.(name, options, context, keepContext) ?? otel.startSpan(name, options, context)
      }
    })
    return [span, active]
  }

  private start(options: SpanOptions, context?: OtelContext, otel: OtelTracer = this.otel): Tracer.Span {
    try {
      const { kind, name, startTime } = options
      const span = otel.startSpan(name, { kind: kinds[kind], startTime: toHrTime(startTime) }, context)
      return new BridgedSpan(options, span, this.onError)
    } catch (error) {
      this.onError(error)
      return new Tracer.NativeSpan({ ...options, sampled: false })
    }
  }
}
