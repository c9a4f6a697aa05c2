/** Runs commands on a thread of their own, so that no script delays Raft or the service. */
import { describeThrown, trackHandle } from "@distkv/core/internal"
import { Effect, type Scope } from "effect"
import { Worker } from "node:worker_threads"
import { MiB } from "../protocol/Limits.ts"
import { type CallRunner, type FromThread, RunnerFailed, type ThreadOptions, type ToThread } from "./CallRunner.ts"
import { findProgram } from "./ThreadProgram.ts"

/** The engine limits scripts and patterns itself. A thread that is silent for this many checks has a defect. */
const checkMs = 10_000
const maxSilentChecks = 6

const loggers = { debug: Effect.logDebug, info: Effect.logInfo, warning: Effect.logWarning, error: Effect.logError }

/** The first call must be `reset`, which starts the thread. `execArgv` are its options of Node. */
export const makeRunnerThread = Effect.fnUntraced(function*(
  options: ThreadOptions,
  execArgv: Array<string>
): Effect.fn.Return<CallRunner, never, Scope.Scope> {
  const fork = Effect.runForkWith(yield* Effect.context())
  const waiting: Array<(result: Effect.Effect<never, RunnerFailed>) => void> = []
  let worker: Worker | null = null
  let failure = new RunnerFailed({ message: "the thread of Redis' commands has not started" })
  let silentChecks = 0

  const stop = (cause: unknown): Promise<unknown> => {
    const ended = Promise.resolve(worker?.terminate())
    worker = null
    failure = new RunnerFailed({ message: `the thread of Redis' commands has failed: ${describeThrown(cause)}` })
    for (const resume of waiting.splice(0)) resume(Effect.fail(failure))
    return ended
  }
  const start = (): Worker => {
    const program = findProgram()
    const own: Worker = new Worker(program, {
      name: "distkv redis",
      eval: typeof program === "string",
      execArgv,
      workerData: options,
      resourceLimits: { maxOldGenerationSizeMb: 2048 + 4 * options.maxMemory / MiB, maxYoungGenerationSizeMb: 48 }
    })
    own.on("message", (message: FromThread) => {
      if (worker !== own) return
      if ("log" in message) return void fork(loggers[message.log[0]](message.log[1]))
      silentChecks = 0
      waiting.shift()!(Effect.succeed(message.result as never))
    })
    own.on("error", (error) => void (worker === own && stop(error)))
    return trackHandle(own, "exit")
  }

  yield* Effect.addFinalizer(() => Effect.promise(() => stop("the node has closed")))
  const check = Effect.sync(() => {
    if (waiting.length > 0 && ++silentChecks > maxSilentChecks) void stop("it has not answered for a minute")
  })
  yield* Effect.forkScoped(Effect.forever(Effect.delay(check, checkMs)))

  return (name, ...args) =>
    Effect.callback((resume) => {
      if (worker === null && name !== "reset") return resume(Effect.fail(failure))
      if (waiting.push(resume) === 1) silentChecks = 0
      try {
        worker ??= start()
        worker.postMessage([name, args] satisfies ToThread)
      } catch (error) {
        void stop(error)
      }
    })
})
