/**
 * Runs a caller's async function where the service expects an Effect. A Promise cannot be interrupted, so an
 * interruption aborts the function's signal and then waits for it. The service releases the lock only after that.
 */
import { Deferred, Effect, Exit } from "effect"
import type { DistKvError } from "../api/DistKvError.ts"
import { type Failure, toError } from "./Failures.ts"
import type { Runner } from "./Runner.ts"
import type { Task } from "./Task.ts"

/** The error that a body has thrown, which may be any value. */
export interface Thrown {
  readonly error: unknown
}

/** `fetch` rejects with the signal's reason, and Node's own functions with an error that has it as its cause. */
const isCausedBy = (reason: DistKvError, error: unknown): boolean =>
  error === reason || (error instanceof Error && error.cause === reason)

export class Body<A> {
  private settled: Promise<Thrown | null> = Promise.resolve(null)
  private readonly runner: Runner
  private readonly task: Task
  private readonly loss: Failure

  constructor(runner: Runner, task: Task, loss: Failure) {
    this.runner = runner
    this.task = task
    this.loss = loss
  }

  /** Waits for the latest run. If it failed, and not just because of its signal, this returns its error, once. */
  takeThrown(): Promise<Thrown | null> {
    const { settled } = this
    this.settled = Promise.resolve(null)
    return settled
  }

  /** An error of `body` becomes a defect, which the service passes on unchanged. */
  run(body: (signal: AbortSignal) => A | PromiseLike<A>): Effect.Effect<A> {
    return Effect.callback<A>((resume) => {
      const controller = new AbortController()
      const { signal } = controller
      // The body starts outside of this fiber, so that it cannot stop the task before the cleanup below is in place.
      const settled = Promise.resolve().then(async (): Promise<Thrown | null> => {
        try {
          signal.throwIfAborted()
          resume(Exit.succeed(await body(signal)))
        } catch (error) {
          if (signal.aborted) return isCausedBy(signal.reason, error) ? null : { error }
          resume(Exit.die(error))
          return { error }
        }
        return null
      })
      this.settled = settled
      return Effect.suspend(() => {
        controller.abort(toError(this.task.reason ?? this.loss))
        const warning = "a body did not stop in time for close, so its lock stays until its ttl ends"
        const abandoned = Effect.andThen(Deferred.await(this.runner.abandoned), Effect.logWarning(warning))
        return Effect.asVoid(Effect.raceFirst(Effect.promise(() => settled), abandoned))
      })
    })
  }
}
