/** The handle of a lock, a leadership or a lease. */
import type { Effect } from "effect"
import { AsyncResource } from "node:async_hooks"
import type { Held } from "../api/Locks.ts"
import type { DescribeEnd } from "../running/Bodies.ts"
import { closedMeanwhile, type Failure, toError, unwrap } from "../running/Failures.ts"
import type { Runner } from "../running/Runner.ts"
import type { Task } from "../running/Task.ts"

/** A loss releases nothing: the holder may still be working, and renewals may still protect it. */
export const makeHeld = (runner: Runner, task: Task, loss: Effect.Effect<void>, describeEnd: DescribeEnd): Held => {
  const controller = new AbortController()
  const { promise: lost, resolve } = Promise.withResolvers<void>()
  // The signal's listeners run in the context of the holder, whoever ends it.
  const abort = AsyncResource.bind((reason: Failure): void => {
    if (!controller.signal.aborted) controller.abort(toError(reason))
    resolve()
  })
  const watching = runner.fork(loss)
  watching.addObserver(() => abort(describeEnd("may be lost")))
  task.onStop = (reason) => {
    abort(reason === closedMeanwhile ? reason : describeEnd("was released"))
    watching.interruptUnsafe()
  }
  const release = async (): Promise<void> => unwrap(await task.stop())
  return { signal: controller.signal, lost, release, [Symbol.asyncDispose]: release }
}
