/** The spans of reads and writes, below that of the calling fiber. They end with the call, even if its caller left. */
import { Cause, Context, Exit, Fiber, Option, Predicate, References, Tracer } from "effect"
import type { Done } from "../DirectCalls.ts"
import type { NodeId } from "../domain/Identity.ts"
import { CallTrace } from "../raft/writes/WriteTraces.ts"
import { Spans } from "../Spans.ts"

/** Skips the placeholders that Effect makes for spans that are switched off. */
const realSpan = (span: Tracer.AnySpan | undefined): Tracer.AnySpan | undefined => {
  if (span === undefined || !Context.get(span.annotations, Tracer.DisablePropagation)) return span
  return span._tag === "Span" ? realSpan(Option.getOrUndefined(span.parent)) : undefined
}

/** Starts the span of a call, with one attribute. Null if the call is not sampled. */
export const traceCall = (node: NodeId, name: string, attribute: string, value: string): CallTrace | null => {
  const fiber = Fiber.getCurrent()
  const spans = Spans.of(fiber)
  if (fiber === undefined || spans === null) return null
  const span = spans.start(name, realSpan(Context.getOrUndefined(fiber.context, Tracer.ParentSpan)))
  if (!span.sampled) return null
  for (const [key, given] of Object.entries(fiber.getRef(References.TracerSpanAnnotations))) span.attribute(key, given)
  span.attribute(attribute, value)
  return new CallTrace(spans, span, node)
}

const nameOutcome = (exit: Exit.Exit<unknown, unknown>): string => {
  if (Exit.isSuccess(exit)) return "ok"
  const error = Cause.squash(exit.cause)
  return Predicate.hasProperty(error, "_tag") && typeof error._tag === "string" ? error._tag : "Defect"
}

/** Ends the trace before it answers the caller. */
export const ending = <A, E>(trace: CallTrace, done: Done<A, E>): Done<A, E> => (exit) => {
  trace.end(nameOutcome(exit))
  done(exit)
}
