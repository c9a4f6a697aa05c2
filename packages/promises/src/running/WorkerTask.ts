/** One start of a worker or schedule. It ends with its store at the latest. */
import type { RunningWorker } from "@distkv/jobs/internal"
import { Effect, Exit, type Scope } from "effect"
import { closedMeanwhile, type Failure, unwrap } from "./Failures.ts"
import type { Runner } from "./Runner.ts"
import { awaitExit, type Task } from "./Task.ts"

export type StartWorker = Effect.Effect<RunningWorker, Failure, Scope.Scope>

/** A process that ends waits this long for the results of handlers that have ended after their abort. */
const lateResultMs = 2000

const closeWithStore = (runner: Runner, worker: RunningWorker): Effect.Effect<void, Failure> => {
  // The other half of the store's time is for aborted handlers, and for giving their jobs back.
  if (runner.workers.state !== "ending") return worker.close({ timeout: runner.closeTimeoutMs / 2 })
  const stored = Effect.timeoutOption(Effect.interruptible(worker.drain), lateResultMs)
  return Effect.andThen(Effect.all([worker.close({ timeout: 0 }), stored], { concurrency: 2 }), worker.giveBack)
}

export class WorkerTask {
  readonly ended: Promise<unknown>
  readonly #runner: Runner
  readonly #task: Task
  readonly #started: Promise<Exit.Exit<RunningWorker, Failure>>

  /** If `start` fails, that is logged, and `close` rejects with it. */
  constructor(runner: Runner, start: StartWorker) {
    const task = runner.begin(undefined)
    task.isInterruptible = false
    const release = (worker: RunningWorker): Effect.Effect<void> =>
      task.reason === closedMeanwhile ? Effect.orDie(closeWithStore(runner, worker)) : Effect.void
    this.ended = task.ended
    this.#runner = runner
    this.#task = task
    this.#started = task.run(Effect.tapCause(
      Effect.acquireRelease(start, release),
      (cause) => Effect.logError("a worker could not start", cause)
    ))
    runner.noteStart(this.#started)
  }

  /** Resolves when the step or the task has ended. No caller could handle the step's failure, so that is logged. */
  async run(step: (worker: RunningWorker) => Effect.Effect<void, Failure>): Promise<void> {
    const started = await this.#started
    if (Exit.isFailure(started)) return
    const fiber = this.#runner.fork(Effect.catchDefect(
      Effect.orDie(step(started.value)),
      (defect) => Effect.logError("a worker could not stop or resume", defect)
    ))
    await Promise.race([awaitExit(fiber), this.ended])
  }

  /** Like `close`, when no caller has asked for it. */
  async retire(timeout: number): Promise<void> {
    await this.run((worker) => worker.close({ timeout }))
    this.#stopAfterHandlers()
  }

  async close(timeout: number): Promise<void> {
    try {
      unwrap(await awaitExit(this.#runner.fork(unwrap(await this.#started).close({ timeout }))))
    } finally {
      this.#stopAfterHandlers()
    }
  }

  /** A handler may outlast `close`. A process that ends must still store its result, or give its job back. */
  #stopAfterHandlers(): void {
    void this.run((worker) => worker.drain).then(() => this.#task.stop())
  }
}
