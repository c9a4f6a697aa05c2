/**
 * The span of an attempt at a job. It begins a trace of its own, because a job may run days after it was added, and
 * links to the span that added the job.
 */
import { Spans, writeTraceparent } from "@distkv/core/internal/contract"
import { Context, Effect, Tracer } from "effect"
import type { Element, StoredQueue } from "./Layout.ts"
import { unescape } from "./Segments.ts"

export interface JobSpan {
  readonly name: string
  readonly attributes: Readonly<Record<string, string | number>>
  readonly addedBy: Tracer.ExternalSpan | undefined
}

/** The current span, to be stored with a new job. A span that is not recorded would only take space. */
export const readTraceparent: Effect.Effect<string | undefined> = Effect.withFiber((fiber) => {
  const span = Spans.of(fiber) === null ? undefined : Context.getOrUndefined(fiber.context, Tracer.ParentSpan)
  return Effect.succeed(span?.sampled === true ? writeTraceparent(span) : undefined)
})

const parseTraceparent = (stored: unknown): Tracer.ExternalSpan | undefined => {
  const ids = typeof stored === "string" ? /^00-([\da-f]{32})-([\da-f]{16})-01$/.exec(stored) : null
  return ids === null ? undefined : Tracer.externalSpan({ traceId: ids[1]!, spanId: ids[2]!, sampled: true })
}

/** It leaves out the job's id and payload, which may be personal data. */
export const describeJobSpan = (queue: StoredQueue, prefix: string, element: Element, attempt: number): JobSpan => ({
  name: "distkv.job",
  attributes: {
    "messaging.system": "distkv",
    "messaging.destination.name": unescape(queue.base.slice(prefix.length)),
    "distkv.job.attempt": attempt
  },
  addedBy: parseTraceparent(element.traceparent)
})
