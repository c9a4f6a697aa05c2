/** A node's thread, as the service's thread sees it: from its start to its end, whether that is graceful or not. */
import { Discovery, type StartError, StorageFailed } from "@distkv/core"
import { describeThrown, Spans, trackHandle } from "@distkv/core/internal"
import { Cause, Context, Deferred, Effect, Exit, References, Scope } from "effect"
import { MessageChannel, type MessagePort, receiveMessageOnPort, type Worker } from "node:worker_threads"
import { TokenCopy } from "../access/DistantAccess.ts"
import { listLeasesIn } from "../local/StoreHandles.ts"
import { type NodePlan, settingsOf } from "../plan/ServerPlan.ts"
import { answerKeys, findGiveKeys, type GiveKeys, withGiveKeys } from "./BucketKeys.ts"
import { isActive, makeGateMemory, shutGateSync } from "./CommitGate.ts"
import { type PackedFailure, unpackFailure } from "./Failures.ts"
import { reportBatch, type StartedNode, type StatsLine, type ToNode, type ToService } from "./Messages.ts"
import { packPlan } from "./Options.ts"
import { PortChannel } from "./PortChannel.ts"
import { closeAtExit, type ExitingNode, writeLastLine } from "./ProcessExit.ts"
import { Replay } from "./Replay.ts"
import { Requests } from "./Requests.ts"
import { cannotStart, findEntry, readModuleUrl, spawn } from "./Spawning.ts"
import { openStatsLine } from "./Stats.ts"

/** A thread cannot end while a write to a stuck disk is pending. It is then left behind after this time. */
const exitTimeout = "5 seconds"

interface Parts {
  readonly port: MessagePort
  readonly stats: StatsLine
  readonly gate: Int32Array
  readonly dataDir: string
  /** True if only a complete close brings the last writes into a bucket before the disk is gone. */
  readonly mustSave: boolean
  readonly context: Context.Context<never>
  readonly give: GiveKeys | undefined
}

export class NodeThread implements ExitingNode {
  readonly channel: PortChannel
  readonly requests: Requests
  readonly stats: StatsLine
  readonly started = Deferred.makeUnsafe<StartedNode, StartError>()
  readonly stopped = Deferred.makeUnsafe<void, StorageFailed>()
  readonly tokens = new TokenCopy()
  readonly #worker: Worker
  readonly #port: MessagePort
  readonly #parts: Parts
  readonly #replay: Replay
  readonly #run: (effect: Effect.Effect<void>) => unknown
  /** Completes when the node has closed or died. It dies with a defect of the closing. */
  readonly #ended = Deferred.makeUnsafe<void>()
  readonly #exited = Deferred.makeUnsafe<void>()
  #reports = 0

  constructor(worker: Worker, parts: Parts) {
    const { context, give, port, stats } = this.#parts = parts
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

  beginExit(): void {
    if (this.isRunning) this.#post({ _tag: "Exit", leases: listLeasesIn(this.#parts.dataDir) })
  }

  /** It passes on no answers, so that no code of the service runs after its jobs were returned. */
  pollClosed(): boolean {
    // A node that has stopped by itself has nothing to hand over, and its disk may be stuck.
    let isOver = Deferred.isDoneUnsafe(this.stopped) || !isActive(this.#parts.gate)
    for (let next; (next = receiveMessageOnPort(this.#port)) !== undefined;) {
      const message: Uint8Array | ToService = next.message
      if (ArrayBuffer.isView(message)) continue
      if (message._tag === "Log") writeLastLine(message)
      if (message._tag === "Closed" && message.failure) {
        process.exitCode ||= 1
        this.#writeLastError("closing has failed:", message.failure)
      }
      isOver ||= message._tag === "Closed" || message._tag === "Stopped"
    }
    return isOver
  }

  reportUnclosed(waitedMs: number): void {
    if (this.#parts.mustSave) process.exitCode ||= 1
    this.#writeLastError(
      `the node has not closed within ${waitedMs / 1000} s of the process's exit, so it ends as in a crash. ` +
        "To give it more time, await close() first"
    )
  }

  park(): void {
    if (!this.isRunning) return
    this.#post({ _tag: "Park" })
    shutGateSync(this.#parts.gate)
  }

  #writeLastError(text: string, failure?: PackedFailure): void {
    if (Context.get(this.#parts.context, References.MinimumLogLevel) === "None") return
    writeLastLine({ level: "Error", message: [text], failure })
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
        return void Deferred.doneUnsafe(this.started, Effect.succeed(message.node))
      case "Tokens":
        return this.tokens.replace(message.tokens)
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
  // This scope closes after the node, since the process may exit during that close.
  const listening = yield* Scope.fork(yield* Effect.scope)
  const start = Effect.suspend(() => {
    const { port1, port2 } = new MessageChannel()
    const [near, far] = openStatsLine()
    const { backup, dataDir } = plan.options
    const mustSave = backup !== undefined && settingsOf(plan.options).ephemeral === true
    const parts = { port: port1, stats: near, gate: settings.gate, dataDir, mustSave, context, give }
    return Effect.map(
      spawn(entry, { ...settings, port: port2, stats: far }),
      (worker) => new NodeThread(worker, parts)
    )
  })
  return yield* Effect.acquireRelease(
    Effect.tap(start, (thread) => Scope.provide(closeAtExit(thread), listening)),
    ({ close }) => close
  )
})
