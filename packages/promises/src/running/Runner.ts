/** Runs the Effects of one store, and knows all that are in progress, so that `close` can end them. */
import { capture } from "@distkv/core/internal/contract"
import { Cause, Deferred, Effect, Exit, type Fiber, type Scope } from "effect"
import type { Abortable } from "../api/Keys.ts"
import { abortedBy, closedBefore, closedMeanwhile, type Failure, unwrap } from "./Failures.ts"
import { beginWork, endWork } from "./KeepAlive.ts"
import { addAbortListener, hasSignal, removeAbortListener, type Rest, splitSignal } from "./Signals.ts"
import { awaitExit, type Fork, Task } from "./Task.ts"
import { WorkerGroup } from "./WorkerGroup.ts"

/** A write may take effect although it was aborted. A `sum` is a write that waits to be joined by others. */
export type Kind = "read" | "write" | "sum"

/** Makes the service's call from the options without `signal`. */
export type Make<Options, A, R = never> = (options: Rest<Options>) => Effect.Effect<A, Failure, R>

export class Runner {
  readonly fork: Fork
  /** Completed when `close` has given up waiting for bodies, and the service is closed. */
  readonly abandoned: Deferred.Deferred<void> = Deferred.makeUnsafe()
  /** Begins the sums that wait, so that no write overtakes them. */
  flushSums: (() => void) | null = null
  /** The time that `close` was given. */
  closeTimeoutMs = 0
  /** Resolves when the workers that were asked for have been loaded and started. */
  started: Promise<unknown> = Promise.resolve()
  /** False once `close` has begun. */
  takesTasks = true
  /** Ends the scans that nobody can reach. Null in a simulation, which must not depend on garbage collection. */
  unreachableScans: FinalizationRegistry<Task> | null = new FinalizationRegistry((task) => void task.stop())
  readonly workers: WorkerGroup = new WorkerGroup()
  private readonly forkCall: Fork
  private readonly tasks = new Set<Task>()
  private readonly delays = new Set<Promise<void>>()
  private calls = 0
  private onIdle: (() => void) | null = null
  private takesCalls = true

  /** `forkCall` starts the calls that have a deadline, and `fork` all else. */
  constructor(fork: Fork, forkCall: Fork) {
    this.fork = fork
    this.forkCall = forkCall
  }

  /** Runs a call that has a deadline. */
  run<Options extends Abortable, A>(
    kind: Kind,
    options: Options | undefined,
    make: Make<Options, A>
  ): Promise<Exit.Exit<A, Failure>> {
    if (!this.takesCalls) return Promise.resolve(Exit.fail(closedBefore))
    if (kind === "write") this.flushSums?.()
    return hasSignal(options)
      ? this.runAbortably(kind, options, make, (fiber) => this.count((done) => fiber.addObserver(done)))
      : this.count((done) => this.forkCall(make(capture(options))).addObserver(done))
  }

  /** The same for a call that needs no fiber. `begin` may return a function that cancels it. */
  submit<Options extends Abortable, A>(
    kind: Kind,
    options: Options | undefined,
    begin: (options: Rest<Options>, done: (exit: Exit.Exit<A, Failure>) => void) => (() => void) | null
  ): Promise<Exit.Exit<A, Failure>> {
    if (!this.takesCalls) return Promise.resolve(Exit.fail(closedBefore))
    if (kind === "write") this.flushSums?.()
    if (!hasSignal(options)) return this.count((done) => begin(capture(options), done))
    const [signal, rest] = splitSignal(options)
    if (signal === undefined) return this.count((done) => begin(rest, done))
    if (signal.aborted) return Promise.resolve(Exit.fail(abortedBy(signal, kind === "write" ? "no" : null)))
    return this.count((done) => {
      let isOver = false
      const end = (exit: Exit.Exit<A, Failure>): void => {
        if (isOver) return
        isOver = true
        removeAbortListener(signal, abort)
        done(exit)
      }
      const abort = (): void => {
        end(Exit.fail(abortedBy(signal, kind === "write" ? "unknown" : null)))
        cancel?.()
      }
      const cancel = begin(rest, end)
      if (!isOver) addAbortListener(signal, abort)
    })
  }

  /** Like `run`, but returns the value or throws. */
  async call<Options extends Abortable, A>(
    kind: Kind,
    options: Options | undefined,
    make: Make<Options, A>
  ): Promise<A> {
    return unwrap(await this.run(kind, options, make))
  }

  /** Runs a call that `close` neither ends nor waits for. */
  async observe<Options extends Abortable, A>(options: Options | undefined, make: Make<Options, A>): Promise<A> {
    return unwrap(await this.runAbortably("read", options, make, awaitExit))
  }

  /** True if `close` has nothing to wait for or to release. */
  get isIdle(): boolean {
    return this.takesTasks && this.tasks.size + this.delays.size + this.calls === 0
  }

  /** A task that `signal` and `close` stop. Its owner must stop it otherwise. */
  begin(signal: AbortSignal | undefined): Task {
    const task = new Task(this.fork, signal)
    if (!this.takesTasks) void task.stop(closedBefore)
    this.tasks.add(task)
    void task.ended.then(() => this.tasks.delete(task))
    return task
  }

  /** `close` takes calls until this work has ended, or its time is over. The work must not reject. */
  delayClose(work: Promise<void>): void {
    this.delays.add(work)
    void work.then(() => this.delays.delete(work))
  }

  noteStart(start: Promise<unknown>): void {
    this.started = this.started.then(() => start)
  }

  /** Runs a call whose resources stay until its task is stopped. */
  async acquire<Options extends Abortable, A>(
    options: Options | undefined,
    make: Make<Options, A, Scope.Scope>
  ): Promise<readonly [A, Task]> {
    const [signal, rest] = splitSignal(options)
    const task = this.begin(signal)
    return [unwrap(await task.acquire(Effect.suspend(() => make(rest)))), task]
  }

  /** Bodies end first, since they may still make calls and use what is held. `service` is the task of the store. */
  async close(service: Task, timeoutMs: number): Promise<Exit.Exit<void>> {
    this.takesTasks = false
    this.closeTimeoutMs = timeoutMs
    for (const worker of this.workers.members) worker.unregister()
    const timer = this.forkCall(Effect.sleep(timeoutMs))
    const late = awaitExit(timer)
    const stopAll = (isHeld: boolean) =>
      Promise.all([...this.tasks].filter((task) => task.isHeld === isHeld).map((task) => task.stop(closedMeanwhile)))
    await Promise.race([late, stopAll(false)])
    if (this.delays.size > 0) await Promise.race([late, Promise.all(this.delays)])
    this.takesCalls = false
    if (this.calls > 0) await Promise.race([late, new Promise<void>((resolve) => void (this.onIdle = resolve))])
    timer.interruptUnsafe()
    await stopAll(true)
    const exit = await service.stop()
    Deferred.doneUnsafe(this.abandoned, Effect.void)
    return exit
  }

  private count<A, E>(begin: (done: (exit: Exit.Exit<A, E>) => void) => unknown): Promise<Exit.Exit<A, E>> {
    return new Promise((resolve) => {
      begin((exit) => {
        if (--this.calls === 0) this.onIdle?.()
        endWork()
        resolve(exit)
      })
      // A call whose arguments throw is not counted.
      this.calls++
      beginWork()
    })
  }

  private async runAbortably<Options extends Abortable, A>(
    kind: Kind,
    options: Options | undefined,
    make: Make<Options, A>,
    wait: (fiber: Fiber.Fiber<A, Failure>) => Promise<Exit.Exit<A, Failure>>
  ): Promise<Exit.Exit<A, Failure>> {
    const [signal, rest] = splitSignal(options)
    if (signal === undefined) return await wait(this.forkCall(make(rest)))
    if (signal.aborted) return Exit.fail(abortedBy(signal, kind !== "read" ? "no" : null))
    const fiber = this.forkCall(make(rest))
    const interrupt = () => fiber.interruptUnsafe()
    addAbortListener(signal, interrupt)
    const exit = await wait(fiber)
    removeAbortListener(signal, interrupt)
    const isAborted = exit._tag === "Failure" && Cause.hasInterrupts(exit.cause) && signal.aborted
    return isAborted ? Exit.fail(abortedBy(signal, kind !== "read" ? "unknown" : null)) : exit
  }
}
