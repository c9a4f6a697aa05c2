/** Runs a caller's async function as the handler of a job. */
import { type Handler, InvalidRequest, type StopReason } from "@distkv/core/internal/contract"
import { Effect } from "effect"
import { AsyncResource } from "node:async_hooks"
import type { Job } from "../api/Queue.ts"
import { type Failure, toError } from "../running/Failures.ts"

const reasons: Readonly<Record<StopReason, Failure>> = {
  timeout: { _tag: "DeadlineExceeded", message: "the job has taken longer than its timeout", applied: null },
  lease: { _tag: "LockLost", message: "the job's claim may be lost, and another worker may run it", applied: null },
  close: { _tag: "Shutdown", message: "the job's worker is being closed", applied: null }
}

/** A Promise cannot be interrupted, so an interruption aborts the job's signal and then waits for the function. */
export const toHandler = <A>(f: (job: Job<A>) => unknown): Handler<A> => {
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
