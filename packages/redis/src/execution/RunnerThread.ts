/** Runs commands on a thread of their own, so that no script delays Raft or the service. */
import { describeThrown, trackHandle } from "@distkv/core/internal"
import { Effect, Predicate, type Scope } from "effect"
import { MessageChannel, type MessagePort, Worker } from "node:worker_threads"
import { listTransfers } from "../protocol/LargeBuffers.ts"
import { MiB } from "../protocol/Limits.ts"
import {
  type CallRunner,
  type FromThread,
  RunnerFailed,
  type ThreadData,
  type ThreadOptions,
  type ToThread
} from "./CallRunner.ts"
import type { Container } from "./Container.ts"
import type { Input } from "./Inbox.ts"
import { Mailbox } from "./Mailbox.ts"
import { youngBytes } from "./ThreadMemory.ts"
import { findProgram } from "./ThreadProgram.ts"
import { Watchdog } from "./Watchdog.ts"

interface Thread {
  readonly worker: Worker
  readonly port: MessagePort
  readonly mailbox: Mailbox
}

const loggers = { debug: Effect.logDebug, info: Effect.logInfo, warning: Effect.logWarning, error: Effect.logError }

const listBuffers = ([name, [first]]: ToThread): ReadonlyArray<Uint8Array | null> => {
  if (name === "runBatch" || name === "runReads") return (first as ReadonlyArray<Input>).map(([, packet]) => packet)
  return name === "apply" ? first as ReadonlyArray<Uint8Array> : []
}

const sendCall = ({ mailbox, port }: Thread, name: ToThread[0], args: ToThread[1], isOnly: boolean): void => {
  const isInMailbox = isOnly && mailbox.putCall(name, args)
  if (!isInMailbox) port.postMessage([name, args] satisfies ToThread, listTransfers(listBuffers([name, args])))
  if (!mailbox.announceCall() && isInMailbox) port.postMessage(null)
}

/** The first call must be `reset`, which starts the thread. `execArgv` are its options of Node. */
export const makeRunnerThread = Effect.fnUntraced(function*(
  options: ThreadOptions,
  container: Container,
  execArgv: Array<string>
): Effect.fn.Return<CallRunner, never, Scope.Scope> {
  const fork = Effect.runForkWith(yield* Effect.context())
  const waiting: Array<(result: Effect.Effect<never, RunnerFailed>) => void> = []
  const watchdog = new Watchdog(options.timeLimitMs)
  let thread: Thread | null = null
  let failure = new RunnerFailed({ message: "the thread of Redis' commands has not started" })

  const stop = (cause: unknown): Promise<unknown> => {
    const ended = Promise.resolve(thread?.worker.terminate())
    thread?.port.close()
    thread = null
    const message = `the thread of Redis' commands has failed: ${describeThrown(cause)}`
    const isOutOfMemory = Predicate.hasProperty(cause, "code") && cause.code === "ERR_WORKER_OUT_OF_MEMORY"
    failure = new RunnerFailed({ message, isOutOfMemory })
    for (const resume of waiting.splice(0)) resume(Effect.fail(failure))
    return ended
  }
  const start = (): Thread => {
    const program = findProgram()
    const { port1: port, port2 } = new MessageChannel()
    const mailbox = new Mailbox()
    const worker = new Worker(program, {
      name: "distkv redis",
      eval: typeof program === "string",
      execArgv,
      workerData: { options, container, port: port2, memory: mailbox.memory } satisfies ThreadData,
      transferList: [port2],
      resourceLimits: {
        maxOldGenerationSizeMb: 2048 + 4 * options.maxMemory / MiB,
        maxYoungGenerationSizeMb: youngBytes / MiB
      }
    })
    const own = { worker: trackHandle(worker, "exit"), port, mailbox }
    port.on("message", (message: FromThread) => {
      if (thread !== own) return
      if (message !== null && "log" in message) return void fork(loggers[message.log[0]](message.log[1]))
      watchdog.restart()
      if (message === null) waiting.shift()!(Effect.succeed(mailbox.takeResult() as never))
      else if ("result" in message) waiting.shift()!(Effect.succeed(message.result as never))
    })
    // The worker alone decides whether the process stays alive.
    port.unref()
    worker.on("error", (error) => void (thread === own && stop(error)))
    return own
  }

  yield* Effect.addFinalizer(() => Effect.promise(() => stop("the node has closed")))
  yield* Effect.forkScoped(watchdog.watch(() => waiting.length > 0, (reason) => void stop(reason)))

  return (name, ...args) =>
    Effect.callback((resume) => {
      if (thread === null && name !== "reset") return resume(Effect.fail(failure))
      if (waiting.push(resume) === 1) watchdog.restart()
      try {
        sendCall(thread ??= start(), name, args, waiting.length === 1)
      } catch (error) {
        void stop(error)
      }
    })
})
