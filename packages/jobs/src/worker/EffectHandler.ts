/** Runs a caller's Effect as the handler of a job or a schedule. Each attempt has its own scope and span. */
import { Spans } from "@distkv/core/internal/contract"
import { Effect, Exit } from "effect"
import type { Job } from "../JobQueueCalls.ts"
import type { Handler } from "./Attempt.ts"

export const toHandler =
  <A, R>(f: (job: Job<A>) => Effect.Effect<unknown, unknown, R>): Handler<A, R> => (job, attempt) =>
    Effect.withFiber((fiber) => {
      const spans = Spans.of(fiber)
      if (spans === null) return Effect.scoped(f(job))
      const { addedBy, attributes, name } = attempt.describeSpan()
      const links = addedBy === undefined ? [] : [{ span: addedBy, attributes: {} }]
      return Effect.acquireUseRelease(
        Effect.sync(() => spans.start(name, undefined, "consumer", links)),
        (span) =>
          Effect.withParentSpan(Effect.scoped(Effect.suspend(() => f(job))), span, { captureStackTrace: false }),
        (span, exit) =>
          Effect.sync(() =>
            spans.end(span, attributes, attempt.reason ?? (Exit.isSuccess(exit) ? undefined : "failed"))
          )
      )
    })
