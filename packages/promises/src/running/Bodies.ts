/**
 * Runs a caller's async function where the service expects an Effect. A Promise cannot be interrupted, so an
 * interruption aborts the function's signal and then waits for it. The service releases the lock only after that.
 * The signal is also aborted when the function ends by itself, for the tasks that it leaves behind.
 */
import { isError, warnSparingly } from "@distkv/core/internal/contract"
import { Deferred, Effect, Exit } from "effect"
import type { DistKvError } from "../api/DistKvError.ts"
import { type Failure, toError } from "./Failures.ts"
import type { Runner } from "./Runner.ts"
import type { Task } from "./Task.ts"

/** Makes the reason of a holder's signal. `event` continues a sentence, such as "was released". */
export type DescribeEnd = (event: string) => Failure

/** The error that a body has thrown, which may be any value. */
export interface Thrown {
  readonly error: unknown
}

/** `fetch` rejects with the signal's reason, and Node's own functions with an error that has it as its cause. */
const isCausedBy = (reason: DistKvError, error: unknown): boolean =>
  error === reason || (isError(error) && error.cause === reason)

export class Body<A> {
  private settled: Promise<Thrown | null> = Promise.resolve(null)
  private readonly runner: Runner
  private readonly task: Task
  private readonly describeEnd: DescribeEnd

  constructor(runner: Runner, task: Task, describeEnd: DescribeEnd) {
    this.runner = runner
    this.task = task
    this.describeEnd = describeEnd
  }

  /** Waits for the latest run. If it failed, and not just because of its signal, this returns its error, once. */
  takeThrown(): Promise<Thrown | null> {
    const { settled } = this
    this.settled = Promise.resolve(null)
    return settled
  }

  /** An error of `body` becomes a defect, which the service passes on unchanged. */
  run(body: (signal: AbortSignal) => A | PromiseLike<A>): Effect.Effect<A> {
    // A body that ended too late is run again, but not if its listeners have stopped the task.
    if (this.task.reason !== null) return Effect.interrupt
    return Effect.callback<A>((resume) => {
      const controller = new AbortController()
      const { signal } = controller
      const end = (exit: Exit.Exit<A>): void => {
        if (signal.aborted) return
        // A listener may abort the caller's own signal, which must not hide the result.
        this.task.isInterruptible = false
        controller.abort(toError(this.describeEnd("was released")))
        this.task.isInterruptible = true
        resume(exit)
      }
      // The body starts outside of this fiber, so that it cannot stop the task before the cleanup below is in place.
      const settled = Promise.resolve().then(async (): Promise<Thrown | null> => {
        try {
          signal.throwIfAborted()
          end(Exit.succeed(await body(signal)))
        } catch (error) {
          if (signal.aborted) return isCausedBy(signal.reason, error) ? null : { error }
          end(Exit.die(error))
          return { error }
        }
        return null
      })
      this.settled = settled
      return Effect.suspend(() => {
        controller.abort(toError(this.task.reason ?? this.describeEnd("may be lost")))
        const warning = "a body did not stop in time for close, so its lock stays until its ttl ends"
        const abandoned = Effect.andThen(
          Deferred.await(this.runner.abandoned),
          warnSparingly(this.runner, "abandoned", warning)
        )
        return Effect.asVoid(Effect.raceFirst(Effect.promise(() => settled), abandoned))
      })
    })
  }
}
