/**
 * What the stores of this process do after SIGTERM or SIGINT.
 *
 *     from       event                                          to
 *     working    a signal                                       draining: no claims; jobs get `shutdownTimeout`
 *     draining   the jobs are over, and nobody else listens     closed, and `ProcessSignals` ends the process
 *     draining   another signal, and nobody listens any more    the same, without waiting for the jobs
 *     draining   nothing else keeps the process alive           closed
 *     draining   the process still runs after a minute          working
 */
import { defaultTimeoutMs } from "@distkv/core/internal/contract"
import { defaultShutdownMs } from "@distkv/jobs/internal"
import { Clock, Effect, type Fiber, Schedule } from "effect"
import { awaitIdleProcess, keepAlive, storeClock } from "../running/KeepAlive.ts"
import { awaitExit, type Fork } from "../running/Task.ts"
import type { WorkerGroup } from "../running/WorkerGroup.ts"
import { type Ending, findListener, outlast } from "./ProcessSignals.ts"

/** The last holder of an ephemeral cluster waits no longer than `close` does, since it has yet to save the data. */
const lastHolderMs = defaultTimeoutMs / 2
const lastHolderPollMs = 250
/** Work goes on if the process outlives the jobs' time by this much, but no earlier than a minute after the signal. */
const resumeMarginMs = 40_000

export interface Store {
  readonly workers: WorkerGroup
  /** The option `shutdownTimeout`. */
  readonly timeoutMs: number | undefined
  /** Runs an Effect with the store's log, in real time. */
  readonly fork: Fork
  readonly isLastHolder: Effect.Effect<boolean>
  /** True if an exit closes all that `close` would: the node is in a thread, and nothing is held or running. */
  readonly closesAtExit: () => boolean
  readonly close: () => Promise<unknown>
}

const shared: unique symbol = Symbol.for("distkv drains")

/** The waits for jobs in all copies of this module. No store closes during one, since a handler may use any store. */
const findDrains = (): Set<Promise<unknown>> => (process as { [shared]?: Set<Promise<unknown>> })[shared] ??= new Set()

const closeAll = (stores: Iterable<Store>): Promise<unknown> =>
  Promise.all([...stores].map((store) => {
    store.workers.state = "ending"
    return store.close().catch((error: unknown) => {
      process.exitCode ||= 1
      outlast(error)
    })
  }))

class Shutdown {
  readonly #stores = new Set<Store>()
  /** The stores for whose sake there is a listener: those on disk, and those that have had a worker. */
  readonly #listening = new Set<Store>()
  #stopFollowing: (() => void) | null = null
  #stopListening: (() => void) | null = null
  /** Null unless the stores are draining. */
  #stopAwaitingIdle: (() => void) | null = null
  #resumption: Fiber.Fiber<void> | null = null
  /** True after a signal for which the application has no listener. */
  #isEnding = false

  /** Returns the function that undoes it. */
  add(store: Store, isOnDisk: boolean): () => void {
    const listen = (): void => {
      this.#listening.add(store)
      this.#stopListening ??= findListener().addStore((ending) => keepAlive(this.#end(ending)))
    }
    this.#stores.add(store)
    this.#stopFollowing ??= findListener().addNode(() => this.#receiveSignal())
    if (this.#stopAwaitingIdle !== null) store.workers.state = "draining"
    if (isOnDisk) listen()
    else store.workers.onAdd = listen
    return () => this.#remove(store)
  }

  #remove(store: Store): void {
    this.#stores.delete(store)
    this.#listening.delete(store)
    if (this.#listening.size > 0) return
    this.#stopListening?.()
    this.#stopListening = null
    if (this.#stores.size > 0) return
    this.#stopFollowing?.()
    this.#stopFollowing = null
    this.#resume()
  }

  #receiveSignal(): void {
    const jobsMs = [...this.#stores].reduce((ms, { timeoutMs = 0 }) => Math.max(ms, timeoutMs), defaultShutdownMs)
    const resume = Effect.delay(Effect.sync(() => this.#resume()), jobsMs + resumeMarginMs)
    this.#resumption?.interruptUnsafe()
    this.#resumption = Effect.runFork(Effect.provideService(resume, Clock.Clock, storeClock))
    if (this.#stopAwaitingIdle !== null) return
    this.#stopAwaitingIdle = awaitIdleProcess(() => void keepAlive(this.#closeIdle()))
    const drained = keepAlive(Promise.all([...this.#stores].map((store) => this.#drain(store))))
    findDrains().add(drained)
    void drained.then(() => findDrains().delete(drained))
  }

  /** Resolves when the store's jobs have ended, or their time has. */
  async #drain({ fork, timeoutMs, workers }: Store): Promise<void> {
    const timer = fork(this.#awaitDeadline(timeoutMs))
    const deadline = await Promise.race([workers.drain().then(() => null), awaitExit(timer)])
    timer.interruptUnsafe()
    if (deadline === null) return
    // An application that is closing its workers has chosen their timeouts, also for those whose turn is yet to come.
    if ([...this.#stores].some((store) => [...store.workers.members].some(({ isClosing }) => isClosing))) return
    void keepAlive(workers.abort())
    if (timeoutMs === 0) return
    fork(Effect.logWarning(
      "jobs have not ended in time after the stop signal, so they are aborted and may run again. " +
        "The option shutdownTimeout gives them more time"
    ))
  }

  #awaitDeadline(timeoutMs: number | undefined): Effect.Effect<unknown> {
    if (timeoutMs !== undefined) return Effect.sleep(timeoutMs)
    // A replica can become the last holder at any time, when all are stopped at once.
    const look = Effect.suspend(() => Effect.forEach([...this.#stores], ({ isLastHolder }) => isLastHolder))
    const poll = Effect.repeat(look, {
      schedule: Schedule.spaced(lastHolderPollMs),
      until: (all) => all.includes(true)
    })
    return Effect.timeoutOption(Effect.delay(poll, lastHolderMs), defaultShutdownMs)
  }

  async #end({ isExit, isRepeated }: Ending): Promise<void> {
    this.#isEnding = true
    if (!isRepeated) await Promise.all(findDrains())
    await closeAll([...this.#listening].filter((store) => !isExit || !store.closesAtExit()))
  }

  async #closeIdle(): Promise<void> {
    this.#resumption?.interruptUnsafe()
    process.on("uncaughtException", outlast)
    await closeAll(this.#stores)
    process.off("uncaughtException", outlast)
  }

  #resume(): void {
    if (this.#isEnding) return
    this.#stopAwaitingIdle?.()
    this.#stopAwaitingIdle = null
    for (const { fork, workers } of this.#stores) {
      workers.resume()
      if (![...workers.members].some(({ isClosing }) => !isClosing)) continue
      fork(Effect.logWarning("the process has not ended after the stop signal, so its workers take jobs again"))
    }
    this.#resumption?.interruptUnsafe()
  }
}

export const shutdown: Pick<Shutdown, "add"> = new Shutdown()
