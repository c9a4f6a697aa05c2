/** A node's thread, as the service's thread sees it: from its start to its end, whether that is graceful or not. */
import { Discovery, type StartError, StorageFailed } from "@distkv/core"
import { describeThrown, Spans, trackHandle } from "@distkv/core/internal"
import { Cause, Context, Deferred, Effect, Exit, References, type Scope } from "effect"
import { MessageChannel, type MessagePort, receiveMessageOnPort, type Worker } from "node:worker_threads"
import type { NodePlan } from "../ServerPlan.ts"
import { answerKeys, findGiveKeys, type GiveKeys, withGiveKeys } from "./BucketKeys.ts"
import { makeGateMemory, shutGateSync } from "./CommitGate.ts"
import { type PackedFailure, unpackFailure } from "./Failures.ts"
import { type HttpAddress, reportBatch, type StatsLine, type ToNode, type ToService } from "./Messages.ts"
import { packPlan } from "./Options.ts"
import { PortChannel } from "./PortChannel.ts"
import { Replay } from "./Replay.ts"
import { Requests } from "./Requests.ts"
import { cannotStart, findEntry, readModuleUrl, spawn } from "./Spawning.ts"
import { openStatsLine } from "./Stats.ts"

/** A thread cannot end while a write to a stuck disk is pending. It is then left behind after this time. */
const exitTimeout = "5 seconds"

export class NodeThread {
  readonly channel: PortChannel
  readonly requests: Requests
  readonly stats: StatsLine
  readonly started = Deferred.makeUnsafe<HttpAddress | undefined, StartError>()
  readonly stopped = Deferred.makeUnsafe<void, StorageFailed>()
  readonly #worker: Worker
  readonly #port: MessagePort
  readonly #replay: Replay
  readonly #run: (effect: Effect.Effect<void>) => unknown
  /** Completes when the node has closed or died. It dies with a defect of the closing. */
  readonly #ended = Deferred.makeUnsafe<void>()
  readonly #exited = Deferred.makeUnsafe<void>()
  #reports = 0

  constructor(worker: Worker, port: MessagePort, stats: StatsLine, context: Context.Context<never>, give?: GiveKeys) {
    const run = Effect.runForkWith(context)
    const discovery = Context.getOrUndefined(context, Discovery)
    this.channel = new PortChannel(port)
    this.requests = new Requests(
      (message) => this.#post(message),
      (request) =>
        request.name === "resolve"
          ? run(Effect.suspend(() => discovery!.resolve(request.peer)))
          : run(answerKeys(give!))
    )
    this.stats = stats
    this.#worker = trackHandle(worker, "exit")
    this.#port = trackHandle(port)
    this.#replay = new Replay(context)
    this.#run = run
    port.on("message", (message: Uint8Array | ToService) => this.#receive(message))
    worker.on("error", (error) => this.#died(error))
    worker.once("exit", (code) => {
      this.#died(new Error(`exit code ${code}`))
      Deferred.doneUnsafe(this.#exited, Effect.void)
    })
  }

  get isRunning(): boolean {
    return !Deferred.isDoneUnsafe(this.#ended)
  }

  /** Closes the node gracefully, or interrupts its start, and ends the thread. */
  readonly close: Effect.Effect<void> = Effect.suspend(() => {
    if (this.isRunning) this.#post({ _tag: "Close" })
    return Effect.ensuring(Deferred.await(this.#ended), this.#terminate())
  })

  /** Blocks until the exiting process may end the thread. */
  park(gate: Int32Array): void {
    if (!this.isRunning) return
    this.#post({ _tag: "Park" })
    shutGateSync(gate)
  }

  #terminate(): Effect.Effect<void> {
    const leave = Effect.suspend(() => {
      this.#worker.unref()
      return Effect.logWarning(
        "the node's thread has not ended, probably because its disk is stuck or libuv's pool is full"
      )
    })
    return Effect.suspend(() => {
      this.#port.close()
      this.stats.port.close()
      if (!Deferred.isDoneUnsafe(this.#exited)) void this.#worker.terminate()
      return Effect.timeoutOrElse(Deferred.await(this.#exited), { duration: exitTimeout, orElse: () => leave })
    })
  }

  #post(message: ToNode): void {
    this.#port.postMessage(message)
  }

  #receive(message: Uint8Array | ToService): void {
    if (ArrayBuffer.isView(message)) return this.channel.receive(message)
    switch (message._tag) {
      case "Started":
        return void Deferred.doneUnsafe(this.started, Effect.succeed(message.http))
      case "Stopped":
        return void Deferred.doneUnsafe(this.stopped, toExit(message.failure) as Exit.Exit<void, StorageFailed>)
      case "Closed":
        return this.#closed(toExit(message.failure))
      case "Ask":
      case "Abandon":
      case "Answer":
        return this.requests.receive(message)
      default:
        if (++this.#reports % reportBatch === 0) this.#post({ _tag: "ReportsTaken" })
        return this.#replay.take(message)
    }
  }

  #closed(exit: Exit.Exit<void, StartError>): void {
    const hasStarted = Deferred.isDoneUnsafe(this.started)
    this.#end("this node has shut down", Effect.void, hasStarted ? Effect.orDie(exit) : Effect.void)
    Deferred.doneUnsafe(this.started, Exit.isFailure(exit) ? Exit.failCause(exit.cause) : Effect.interrupt)
  }

  /** Has no effect if the node has closed. */
  #died(cause: unknown): void {
    // The last messages may still wait.
    for (let next; this.isRunning && (next = receiveMessageOnPort(this.#port)) !== undefined;) {
      this.#receive(next.message)
    }
    if (!this.isRunning) return
    const reason = describeThrown(cause)
    const message = `the node's thread has died (${reason}): start the node again`
    if (Deferred.isDoneUnsafe(this.started)) this.#run(Effect.logError(message, Cause.die(cause)))
    this.#end(message, Effect.fail(new StorageFailed({ message, replaceNode: false, cause })), Effect.void)
    Deferred.doneUnsafe(this.started, Effect.fail(cannotStart(reason)))
  }

  #end(detail: string, stopped: Effect.Effect<void, StorageFailed>, ended: Effect.Effect<void>): void {
    this.channel.lose(detail)
    this.requests.end()
    Deferred.doneUnsafe(this.stopped, stopped)
    Deferred.doneUnsafe(this.#ended, ended)
  }
}

const toExit = (failure: PackedFailure | undefined): Exit.Exit<void, StartError> =>
  failure === undefined ? Exit.void : Exit.failCause(unpackFailure(failure))

/** Starts a thread, in which the node starts. Both end with the scope. */
export const startThread = Effect.fnUntraced(function*(
  plan: NodePlan
): Effect.fn.Return<NodeThread, StartError, Scope.Scope> {
  const context = yield* Effect.context()
  const give = findGiveKeys(plan)
  const settings = {
    plan: yield* packPlan(give === undefined ? plan : withGiveKeys(plan, undefined)),
    asksForKeys: give !== undefined,
    gate: makeGateMemory(),
    minimumLogLevel: yield* References.MinimumLogLevel,
    isTracing: yield* Effect.withFiber((fiber) => Effect.succeed(Spans.of(fiber) !== null)),
    hasDiscovery: Context.getOrUndefined(context, Discovery) !== undefined
  }
  const entry = yield* findEntry(readModuleUrl())
  let thread: NodeThread | undefined
  const onExit = () => thread?.park(settings.gate)
  yield* Effect.acquireRelease(
    Effect.sync(() => process.on("exit", onExit)),
    () => Effect.sync(() => process.off("exit", onExit))
  )
  const start = Effect.suspend(() => {
    const { port1, port2 } = new MessageChannel()
    const [near, far] = openStatsLine()
    return Effect.map(
      spawn(entry, { ...settings, port: port2, stats: far }),
      (worker) => thread = new NodeThread(worker, port1, near, context, give)
    )
  })
  return yield* Effect.acquireRelease(start, ({ close }) => close)
})
