/** Runs a caller's async function as the handler of a job. */
import { DeadlineExceeded, InvalidRequest, LeaseNotFound } from "@distkv/core/internal/contract"
import type { Handler, StopReason } from "@distkv/jobs/internal"
import { Effect } from "effect"
import { AsyncResource } from "node:async_hooks"
import type { FailedAttempt, Job } from "../api/Queue.ts"
import { type Failure, toError } from "../running/Failures.ts"
import { JobTracer } from "../tracing/JobTracer.ts"
import { outsideOfRun } from "./SlipChecks.ts"

const reasons: Readonly<Record<StopReason, Failure>> = {
  timeout: { _tag: "DeadlineExceeded", message: "the job has taken longer than its timeout", applied: null },
  lease: { _tag: "LockLost", message: "the job's claim may be lost, and another worker may run it", applied: null },
  close: { _tag: "Shutdown", message: "the job's worker is being closed", applied: null },
  cancel: { _tag: "Aborted", message: "the job has been cancelled", applied: null }
}

/**
 * A Promise cannot be interrupted, so an interruption aborts the job's signal and then waits for the function. If that
 * returns without ever having read the signal, it has done all its work.
 */
export const toHandler = <A>(f: (job: Job<A>) => unknown): Handler<A> => {
  // The jobs of a worker are no part of a transaction that has started it.
  const caller = outsideOfRun(() => new AsyncResource("distkv"))
  return ({ attempt, commit, data, id }, stopping) =>
    JobTracer.use((trace) =>
      Effect.callback<unknown>((resume) => {
        const controller = new AbortController()
        let hasReadSignal = false
        const job: Job<A> = {
          data,
          id,
          attempt,
          // Node makes a signal only when it is read.
          get signal() {
            hasReadSignal = true
            return controller.signal
          },
          commit: (...ops) => {
            try {
              commit(...ops)
            } catch (error) {
              throw error instanceof InvalidRequest ? toError(error) : error
            }
          }
        }
        // The function starts outside of this fiber, so that it cannot close its worker before the cleanup is in place.
        const run = (): Promise<unknown> => Promise.resolve(job).then(f)
        const start = trace === null ? run : () => trace(stopping.describeSpan(), run, () => stopping.reason)
        const settled = caller.runInAsyncScope(start).then(
          (result) =>
            stopping.reason !== null && !hasReadSignal ? stopping.completeLate(result) : resume(Effect.succeed(result)),
          (error: unknown) => resume(Effect.die(error))
        )
        return Effect.promise(() => {
          caller.runInAsyncScope(() => controller.abort(toError(reasons[stopping.reason ?? "close"])))
          return settled
        })
      })
    )
}

const isOwnError = (error: unknown): error is DeadlineExceeded | InvalidRequest | LeaseNotFound =>
  error instanceof DeadlineExceeded || error instanceof InvalidRequest || error instanceof LeaseNotFound

/** The option `onError` as the engine takes it. Its errors are those of this API. */
export const toErrorHandler = (
  f: (error: unknown, attempt: FailedAttempt) => unknown
): (error: unknown, attempt: FailedAttempt) => Effect.Effect<unknown> => {
  const bound = outsideOfRun(() => AsyncResource.bind(f))
  return (error, attempt) =>
    Effect.promise(async () => await bound(isOwnError(error) ? toError(error) : error, attempt))
}
