/** One start of the user's service on one node. Its states are starting, serving, stopping and over. */
import { awaitReady, DistKv } from "@distkv/core"
import { SlipObserver } from "@distkv/core/internal/simulator"
import { Cause, Context, Effect, Exit, type Fiber, Random, Scheduler, Scope } from "effect"
import { describeBriefly, describeError, findBugs, isOutage } from "../service/Errors.ts"
import type { Moments } from "../service/Moments.ts"
import { makeObservedContext, type RunningJob } from "../service/Observation.ts"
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
  /** The process ends by itself, and its platform starts another. */
  readonly onExit: (node: string, why: string) => void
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

export const toIoFinding = (what: string): Finding => {
  const message = `the service uses real I/O (${what}), which cannot be simulated: pass it a fake instead`
  return { reason: "io", message, place: "", cause: new Error("the real I/O began here") }
}

export class ServiceProcess implements Owner {
  readonly host: SimHost
  readonly drawRandom: () => Prng
  /** The calls and bodies in progress. */
  readonly open: Set<Happening> = new Set()
  #state: "starting" | "serving" | "stopping" | "over" = "starting"
  #service: unknown
  /** The number of faults that block it, and the tasks that wait for their end. */
  #blocks = 0
  readonly #blocked: Array<() => void> = []
  readonly #parts: ProcessParts
  readonly #node: SimNode
  readonly #scope = Scope.makeUnsafe()
  readonly #context: Context.Context<DistKv>

  constructor(parts: ProcessParts, node: SimNode) {
    const { api: { isDefect, isFiberDefect }, drawRandom, jobs, journal, moments } = parts
    const host = this.host = node.host!
    this.drawRandom = drawRandom
    this.#parts = parts
    this.#node = node
    const observed = makeObservedContext({
      host,
      moments,
      jobs,
      isDefect,
      isFiberDefect,
      onBug: (error) => journal.fail(node.id, toFinding("defect", "", error)),
      tell: (kind, text) => this.end.bind(this, this.begin(kind, text))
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

  begin(kind: Happening["kind"], text: string): Happening {
    const happening = this.#parts.journal.begin(kind, this.#node.id, text)
    this.open.add(happening)
    return happening
  }

  end(happening: Happening, text: string, isOk: boolean): void {
    this.open.delete(happening)
    this.#parts.journal.end(happening, text, isOk)
  }

  start(service: unknown, onServing: () => void): void {
    const start = Effect.andThen(
      awaitReady(),
      Scope.provide(this.#parts.api.start(service, this.#node.id), this.#scope)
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

  /** `onExit` is not called if the process ends first. */
  call(name: string, body: (service: unknown) => unknown, onExit: (exit: Exit.Exit<unknown, unknown>) => void): void {
    const call = this.#parts.api.call(name, () => body(this.#service))
    this.#fork(Effect.onExit(call, (exit) => Effect.sync(() => onExit(exit))))
  }

  /** Closes the service's scope, and then its node. */
  shutDown(): void {
    if (this.#state === "stopping" || this.isOver) return
    const { host } = this
    this.#state = "stopping"
    host.world.after(gracePeriodMs, () => host.isDead || this.#node.crash())
    this.#fork(Scope.close(this.#scope, Exit.void)).addObserver(() => {
      this.halt()
      host.after(0, () => this.#node.close())
    })
  }

  /** None of its code runs after this. */
  halt(): void {
    this.#state = "over"
    for (const happening of this.open) this.end(happening, "", false)
  }

  onUncaught(error: unknown): void {
    if (this.isOver) return
    if (isOutage(error)) this.#exit(`nothing has caught ${describeBriefly(Cause.fail(error))}`)
    else this.#parts.journal.fail(this.#node.id, toFinding("defect", "nothing has caught ", error))
  }

  onRealIo(what: string): void {
    this.#parts.journal.fail(this.#node.id, toIoFinding(what))
  }

  #exit(why: string): void {
    this.halt()
    this.host.after(0, () => this.#parts.onExit(this.#node.id, why))
  }

  #fork<A, E>(effect: Effect.Effect<A, E, DistKv>): Fiber.Fiber<A, E> {
    const { api, journal } = this.#parts
    const fiber = currentOwner.run(this, () => Effect.runForkWith(this.#context)(effect))
    fiber.addObserver((exit) => {
      if (Exit.isSuccess(exit)) return
      for (const bug of findBugs(exit.cause, api.isDefect)) journal.fail(this.#node.id, toFinding("defect", "", bug))
    })
    return fiber
  }

  /** A fake that all nodes share can wake a fiber of a frozen or crashed node. So each operation checks for that. */
  #makeScheduler(): Scheduler.Scheduler {
    const { host, host: { world } } = this
    const { journal, loop } = this.#parts
    const dispatcher: Scheduler.SchedulerDispatcher = {
      scheduleTask: (task) => world.schedule(host, () => this.runTask(task)),
      flush: () => world.drain()
    }
    let [since, operations] = [0, 0]
    const shouldYield: Scheduler.Scheduler["shouldYield"] = (fiber) => {
      loop.hasRun = true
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
