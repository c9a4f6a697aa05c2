/** The span that a peer's request belongs to: 32 hex digits of the trace id, then 16 of the span id. */
import { Schema } from "effect"

export const traceIdLength = 32
export const traceContextLength = 48

export const TraceContext = Schema.String.check(Schema.isPattern(/^[0-9a-f]{48}$/))
export type TraceContext = typeof TraceContext.Type

export const isTraceContext: (text: string) => boolean = Schema.is(TraceContext)
