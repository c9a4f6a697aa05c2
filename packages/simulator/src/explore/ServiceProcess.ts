/** One start of the user's service on one node. Its states are starting, serving, stopping and over. */
import { awaitReady, DistKv } from "@distkv/core"
import { SlipObserver } from "@distkv/core/internal/simulator"
import { Cause, Context, Effect, Exit, type Fiber, Random, Scheduler, Scope } from "effect"
import { describeBriefly, describeError, findBugs, findDecodeFailures, isOutage } from "../service/Errors.ts"
import type { MemberLanes } from "../service/MemberLanes.ts"
import type { Moments } from "../service/Moments.ts"
import { makeObservedContext, type RunningJob } from "../service/Observation.ts"
import type { Expiry } from "../service/Settling.ts"
import type { ShowStored } from "../service/Texts.ts"
import type { Prng } from "../world/Prng.ts"
import type { SimHost } from "../world/SimHost.ts"
import type { SimNode } from "../world/SimNode.ts"
import type { EventLoop } from "./EventLoop.ts"
import { currentOwner, type Owner } from "./Globals.ts"
import { type Finding, type Happening, type Journal, toFinding } from "./Journal.ts"
import type { Api } from "./Test.ts"

/** What the processes of one run share. */
export interface ProcessParts {
  readonly api: Api
  readonly loop: EventLoop
  readonly journal: Journal
  readonly moments: Moments
  readonly jobs: Set<RunningJob>
  readonly drawRandom: () => Prng
  readonly showStored: ShowStored
  /** Describes each use of a store by another process than its own. */
  readonly sharedStores: Set<string>
  /** The lanes between the nodes. The first call makes them. */
  readonly openLanes: () => MemberLanes
  /** The process ends by itself, and its platform starts another. */
  readonly onExit: (node: string, why: string) => void
}

/** A server that a program has added to its node, such as that of the Redis protocol. Its Effects run on that node. */
export interface NodeServer {
  /** Runs after the service has ended, and before its node closes. */
  readonly close: Effect.Effect<void>
  /** True while a queue in its data has a job that runs, or that a worker will take. */
  readonly hasDueJobs: Effect.Effect<boolean>
  readonly listExpiries: Effect.Effect<ReadonlyArray<Expiry>>
}

/** A platform kills a process that takes longer to stop. */
const gracePeriodMs = 30_000

/** More operations of fibers within one simulated second are taken for an endless loop. */
const maxOperations = 1_000_000

export const endlessLoop: Finding = {
  reason: "stuck",
  message: "the service is in a loop that never waits",
  place: "loop"
}

const ioAdvice = "which cannot be simulated: pass it a fake instead. Timers, crypto, zlib, reads of files and " +
  "synchronous file calls work. With program(url, { fetch, redis: true }), so do open, connect, listen and Redis " +
  "clients without TLS, and outgoing requests get your fake. WebSockets and other sockets stay outside."

export const toIoFinding = (what: string, advice: string = ioAdvice): Finding => {
  const message = `the service uses real I/O (${what}), ${advice}`
  return { reason: "io", message, place: "", cause: new Error("the real I/O began here") }
}

export class ServiceProcess implements Owner {
  readonly host: SimHost
  readonly drawRandom: () => Prng
  /** The calls and bodies in progress. */
  readonly open: Set<Happening> = new Set()
  /** The number of earlier processes on its node. */
  readonly restarts: number
  readonly parts: ProcessParts
  readonly node: SimNode
  isProgram: boolean = false
  server: NodeServer | undefined
  /** Offers an error to a program's own listeners for uncaught ones. True if there are any. */
  catchError: ((error: unknown, promise: unknown) => boolean) | undefined
  #state: "starting" | "serving" | "stopping" | "over" = "starting"
  #service: unknown
  /** The number of faults that block it, and the tasks that wait for their end. */
  #blocks = 0
  readonly #blocked: Array<() => void> = []
  readonly #scope = Scope.makeUnsafe()
  readonly #context: Context.Context<DistKv>

  constructor(parts: ProcessParts, node: SimNode, restarts: number) {
    const { api: { isDefect, isFiberDefect }, drawRandom, jobs, journal, moments, showStored } = parts
    const host = this.host = node.host!
    this.drawRandom = drawRandom
    this.parts = parts
    this.restarts = restarts
    this.node = node
    const observed = makeObservedContext({
      host,
      moments,
      jobs,
      isDefect,
      isFiberDefect,
      onBug: (error) => journal.fail(node.id, toFinding("defect", "", error)),
      onAttempt: (queue, exit) => this.#countAttempt(queue, exit),
      showStored,
      tell: (kind, text) => {
        this.#noteCaller()
        return this.end.bind(this, this.begin(kind, text))
      }
    }, Context.get(node.services!, DistKv))
    this.#context = Context.merge(host.context, observed).pipe(
      Context.add(Scheduler.Scheduler, this.#makeScheduler()),
      Context.add(SlipObserver, (place, message) => journal.warn(node.id, place, message)),
      Context.add(Random.Random, {
        nextDoubleUnsafe: () => drawRandom().next(),
        nextIntUnsafe: () => drawRandom().nextIntUnsafe()
      })
    )
  }

  get isOver(): boolean {
    return this.#state === "over"
  }

  get isServing(): boolean {
    return this.#state === "serving" && !this.host.isPaused && this.#blocks === 0
  }

  /** Holds up the service while its node goes on, as a node in a thread does. The result ends that. */
  block(): () => void {
    this.#blocks++
    return () => {
      this.#blocks--
      for (const task of this.#blocked.splice(0)) this.host.after(0, () => this.runTask(task))
    }
  }

  runTask(task: () => void): void {
    if (this.#blocks > 0) this.#blocked.push(task)
    else if (!this.isOver) task()
  }

  begin(kind: Happening["kind"], text: string | (() => string)): Happening {
    const happening = this.parts.journal.begin(kind, this.node.id, text)
    this.open.add(happening)
    return happening
  }

  end(happening: Happening, text: string, isOk: boolean): void {
    this.open.delete(happening)
    this.parts.journal.end(happening, text, isOk)
  }

  start(service: unknown, onServing: () => void): void {
    const start = Effect.andThen(
      awaitReady(),
      Scope.provide(this.parts.api.start("service", service, this.node.id), this.#scope)
    )
    this.#fork(start).addObserver((exit) => {
      if (this.#state !== "starting") return
      if (Exit.isFailure(exit)) {
        return this.#exit(`its start has failed with ${describeError(Cause.squash(exit.cause))}`)
      }
      this.#service = exit.value
      this.#state = "serving"
      onServing()
    })
  }

  /** Runs the test's `setup` in place of a service, and ends with it. */
  setUp(setup: unknown): void {
    const { api, journal } = this.parts
    this.#fork(Effect.scoped(api.start("setup", setup, this.node.id))).addObserver((exit) => {
      if (Exit.isFailure(exit)) journal.fail(null, toFinding("defect", "setup has failed: ", Cause.squash(exit.cause)))
      this.halt()
    })
  }

  /** `onExit` is not called if the process ends first. */
  call(name: string, body: (service: unknown) => unknown, onExit: (exit: Exit.Exit<unknown, unknown>) => void): void {
    const call = this.parts.api.call(name, () => body(this.#service))
    this.#fork(Effect.onExit(call, (exit) => Effect.sync(() => onExit(exit))))
  }

  /** Closes the service's scope, and then its node. */
  shutDown(): void {
    if (this.#state === "stopping" || this.isOver) return
    const { host } = this
    this.#state = "stopping"
    host.world.after(gracePeriodMs, () => host.isDead || this.node.crash())
    this.#fork(Scope.close(this.#scope, Exit.void)).addObserver(() => this.exit("it has shut down"))
  }

  /** None of its code runs after this. */
  halt(): void {
    this.#state = "over"
    this.parts.loop.threads.end(this)
    for (const happening of this.open) this.end(happening, "", false)
  }

  onUncaught(error: unknown, promise?: unknown): void {
    if (this.isOver) return
    if (this.#listBugs(Cause.die(error)).length === 0 && this.catchError?.(error, promise) === true) return
    if (isOutage(error)) this.#exit(`nothing has caught ${describeBriefly(Cause.fail(error))}`)
    else this.parts.journal.fail(this.node.id, toFinding("defect", "nothing has caught ", error))
  }

  onRealIo(what: string, advice?: string): void {
    this.parts.journal.fail(this.node.id, toIoFinding(what, advice))
  }

  /** Ends the process at its own wish. That completes a graceful shutdown, and is like a crash otherwise. */
  exit(why: string): void {
    if (this.isOver) return
    if (this.#state !== "stopping") return this.#exit(why)
    this.halt()
    const close = (): void => void this.host.after(0, () => this.node.close())
    const { server } = this
    if (server === undefined) close()
    else this.host.after(0, () => this.node.fork(Effect.andThen(server.close, Effect.sync(close))))
  }

  reportBug(prefix: string, error: unknown, advice: string = ""): void {
    const finding = toFinding("defect", prefix, error)
    this.parts.journal.fail(this.node.id, { ...finding, message: finding.message + advice })
  }

  #listBugs(cause: Cause.Cause<unknown>): ReadonlyArray<unknown> {
    return [...findBugs(cause, this.parts.api.isDefect), ...findDecodeFailures(cause)]
  }

  #countAttempt(queue: string, exit: Exit.Exit<unknown, unknown>): void {
    const { attempts, isMuted } = this.parts.journal
    if (isMuted || this.isOver) return
    if (Exit.isSuccess(exit)) return void attempts.push({ queue })
    attempts.push({ queue, failure: { error: Cause.squash(exit.cause) } })
    for (const bug of findDecodeFailures(exit.cause)) this.reportBug("", bug)
  }

  /** A call of another process gets no answer once this one has ended, which would look like a deadlock. */
  #noteCaller(): void {
    const caller = currentOwner.getStore()
    if (caller === this || !(caller instanceof ServiceProcess)) return
    const owner = caller.host.label === this.host.label ? "an earlier process" : this.host.label
    caller.parts.sharedStores.add(`${caller.host.label} uses the store of ${owner}`)
  }

  #exit(why: string): void {
    this.halt()
    this.host.after(0, () => this.parts.onExit(this.node.id, why))
  }

  #fork<A, E>(effect: Effect.Effect<A, E, DistKv>): Fiber.Fiber<A, E> {
    const fiber = currentOwner.run(this, () => Effect.runForkWith(this.#context)(effect))
    fiber.addObserver((exit) => {
      if (Exit.isSuccess(exit)) return
      for (const bug of this.#listBugs(exit.cause)) this.reportBug("", bug)
    })
    return fiber
  }

  /** A fake that all nodes share can wake a fiber of a frozen or crashed node. So each operation checks for that. */
  #makeScheduler(): Scheduler.Scheduler {
    const { host, host: { world } } = this
    const { journal, loop } = this.parts
    const dispatcher: Scheduler.SchedulerDispatcher = {
      scheduleTask: (task) => world.schedule(host, () => this.runTask(task)),
      flush: () => world.drain()
    }
    let [since, operations] = [0, 0]
    const shouldYield: Scheduler.Scheduler["shouldYield"] = (fiber) => {
      loop.hasRun = true
      if (this.isOver) this.#noteCaller()
      if (world.now > since + 1000) [since, operations] = [world.now, 0]
      if (++operations === maxOperations) {
        journal.fail(host.label, endlessLoop)
        this.halt()
      }
      return this.isOver || host.isPaused || this.#blocks > 0 || fiber.currentOpCount >= 2048
    }
    return { executionMode: "async", shouldYield, makeDispatcher: () => dispatcher }
  }
}
