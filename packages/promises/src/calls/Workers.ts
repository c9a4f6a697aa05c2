/** Runs a caller's async function as the handler of a worker. */
import {
  capture,
  checkCloseOptions,
  type Handler,
  InvalidRequest,
  type JobWorker,
  type StopReason
} from "@distkv/core/internal/contract"
import { Effect, type Scope } from "effect"
import { AsyncResource } from "node:async_hooks"
import type { Job, Worker } from "../api/Queue.ts"
import { closedMeanwhile, type Failure, invalid, orThrow, toError, unwrap } from "../running/Failures.ts"
import type { Runner } from "../running/Runner.ts"
import { awaitExit } from "../running/Task.ts"

const reasons: Readonly<Record<StopReason, Failure>> = {
  timeout: { _tag: "DeadlineExceeded", message: "the job has taken longer than its timeout", applied: null },
  lease: { _tag: "LockLost", message: "the job's claim may be lost, and another worker may run it", applied: null },
  close: { _tag: "Shutdown", message: "the job's worker is being closed", applied: null }
}

/** A Promise cannot be interrupted, so an interruption aborts the job's signal and then waits for the function. */
const toHandler = <A>(f: (job: Job<A>) => unknown): Handler<A> => {
  const caller = new AsyncResource("distkv")
  return ({ attempt, commit, data, id }, whyStopped) =>
    Effect.callback<void>((resume) => {
      const controller = new AbortController()
      const job: Job<A> = {
        data,
        id,
        attempt,
        // Node makes a signal only when it is read.
        get signal() {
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
      const settled = caller.runInAsyncScope(() => Promise.resolve(job).then(f)).then(
        () => resume(Effect.void),
        (error: unknown) => resume(Effect.die(error))
      )
      return Effect.promise(() => {
        caller.runInAsyncScope(() => controller.abort(toError(reasons[whyStopped() ?? "close"])))
        return settled
      })
    })
}

/** Returns at once. If `start` fails, that is logged, and `close` rejects with it. */
export const runWorker = <A>(
  runner: Runner,
  f: (job: Job<A>) => unknown,
  start: (handler: Handler<A>) => Effect.Effect<JobWorker, Failure, Scope.Scope>
): Worker => {
  if (typeof f !== "function") throw toError(invalid("the handler must be a function, such as async (job) => …"))
  const task = runner.begin(undefined)
  if (task.reason !== null) throw toError(task.reason)
  task.isInterruptible = false
  // The other half of the store's time is for aborted handlers, and for giving their jobs back.
  const closeWithStore = (worker: JobWorker) =>
    task.reason === closedMeanwhile ? Effect.orDie(worker.close({ timeout: runner.closeTimeoutMs / 2 })) : Effect.void
  const started = task.run(Effect.tapCause(
    Effect.acquireRelease(start(toHandler(f)), closeWithStore),
    (cause) => Effect.logError("a worker could not start", cause)
  ))
  runner.noteStart(started)
  const close: Worker["close"] = async (options) => {
    const terms = orThrow(checkCloseOptions(capture(options)))
    try {
      unwrap(await awaitExit(runner.fork(unwrap(await started).close(terms))))
    } finally {
      unwrap(await task.stop())
    }
  }
  return { close, [Symbol.asyncDispose]: () => close() }
}
