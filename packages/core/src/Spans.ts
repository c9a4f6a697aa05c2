/**
 * Spans for code that runs in callbacks, outside a fiber.
 *
 * A span never ends with the exit of its call, because results and errors can contain keys and values. It gets only
 * the name of the outcome.
 */
import { Clock, Context, Exit, type Fiber, Option, Tracer } from "effect"

/** True if spans of this fiber go somewhere. Effect's default tracer exports nothing, so it counts as off. */
const isTracing = ({ cache: { tracer, tracerEnabled } }: Fiber.Fiber<unknown, unknown>): boolean =>
  tracer !== undefined && tracer !== Tracer.nativeTracer && tracerEnabled

/** The `traceparent` header for a span. An application may have taken its ids from anywhere, so it may have none. */
export const writeTraceparent = (span: Tracer.AnySpan): string | undefined => {
  const traceparent = `00-${span.traceId.padStart(32, "0")}-${span.spanId}-${span.sampled ? "01" : "00"}`
  return /^00-[0-9a-f]{32}-[0-9a-f]{16}-0[01]$/.test(traceparent) ? traceparent : undefined
}

type Attributes = Readonly<Record<string, string | number>>

export class Spans {
  private readonly tracer: Tracer.Tracer
  private readonly clock: Clock.Clock

  constructor(tracer: Tracer.Tracer, clock: Clock.Clock) {
    this.tracer = tracer
    this.clock = clock
  }

  /** The spans of a fiber's tracer; null if tracing is off. */
  static of(fiber: Fiber.Fiber<unknown, unknown> | undefined): Spans | null {
    if (fiber === undefined || !isTracing(fiber)) return null
    return new Spans(fiber.getRef(Tracer.Tracer), fiber.getRef(Clock.Clock))
  }

  /** Starts a span. The tracer decides whether it is sampled, unless its parent is not. */
  start(
    name: string,
    parent: Tracer.AnySpan | undefined,
    kind: Tracer.SpanKind = "internal",
    links: Array<Tracer.SpanLink> = []
  ): Tracer.Span {
    return this.tracer.span({
      name,
      parent: Option.fromUndefinedOr(parent),
      annotations: Context.empty(),
      links,
      startTime: this.clock.currentTimeNanosUnsafe(),
      kind,
      root: parent === undefined,
      sampled: parent?.sampled ?? true
    })
  }

  /** Ends a span. `error` names the kind of failure, if there was one. */
  end(span: Tracer.Span, attributes: Attributes, error?: string): void {
    for (const name in attributes) span.attribute(name, attributes[name])
    if (error !== undefined) span.attribute("error.type", error)
    span.end(this.clock.currentTimeNanosUnsafe(), error === undefined ? Exit.void : Exit.fail(error))
  }
}
