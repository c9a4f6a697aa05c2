/** OpenTelemetry's contexts, made without its package. They name the parent of a span. */
import { Function, type Tracer } from "effect"

/** All copies and versions of OpenTelemetry's API share this key. */
const spanKey = Symbol.for("OpenTelemetry Context Key SPAN")

export class OtelContext {
  private readonly values: ReadonlyMap<symbol, unknown>

  constructor(values: ReadonlyMap<symbol, unknown> = new Map()) {
    this.values = values
  }

  getValue(key: symbol): unknown {
    return this.values.get(key)
  }

  setValue(key: symbol, value: unknown): OtelContext {
    return new OtelContext(new Map(this.values).set(key, value))
  }

  deleteValue(key: symbol): OtelContext {
    return new OtelContext(new Map([...this.values].filter(([other]) => other !== key)))
  }
}

export const withoutParent: OtelContext = new OtelContext()

export const below = (span: object): OtelContext => withoutParent.setValue(spanKey, span)

/** A span of another process or thread, of which only the ids are known. */
export const toRemoteSpan = (
  { sampled, spanId, traceId }: Tracer.AnySpan
): { spanContext(): object; isRecording(): boolean } => ({
  spanContext: () => ({ traceId, spanId, traceFlags: sampled ? 1 : 0, isRemote: true }),
  isRecording: Function.constFalse
})
