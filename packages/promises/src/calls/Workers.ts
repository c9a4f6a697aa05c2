/** Starts a worker, and closes it with its store. */
import { capture, checkCloseOptions, type Handler, type JobWorker } from "@distkv/core/internal/contract"
import { Effect, type Scope } from "effect"
import type { Job, Worker } from "../api/Queue.ts"
import { closedMeanwhile, type Failure, invalid, orThrow, toError, unwrap } from "../running/Failures.ts"
import type { Runner } from "../running/Runner.ts"
import { awaitExit } from "../running/Task.ts"
import { toHandler } from "./Handlers.ts"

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
