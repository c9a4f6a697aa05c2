/** Work that outlasts one call, with its own scope: a stream, a body, a held lock, or the store itself. */
import { Cause, Effect, Exit, Fiber, Scope } from "effect"
import { abortedBy, type Failure } from "./Failures.ts"
import { keepAlive } from "./KeepAlive.ts"
import { addAbortListener, removeAbortListener } from "./Signals.ts"

export type Fork = <A, E>(effect: Effect.Effect<A, E>) => Fiber.Fiber<A, E>

export const awaitExit = <A, E>(fiber: Fiber.Fiber<A, E>): Promise<Exit.Exit<A, E>> =>
  new Promise((resolve) => fiber.addObserver(resolve))

/** The reason of a task that was ended by its owner. */
const finished: Failure = { _tag: "Shutdown", message: "it has ended", applied: null }

export class Task {
  /** Why the task was stopped; null until then. */
  reason: Failure | null = null
  /** True once its owner has got a handle. `close` ends such tasks last. */
  isHeld = false
  /** If false, `stop` waits for the running Effect instead of interrupting it. */
  isInterruptible = true
  /** True if it lasts as long as its store, like a watch. After a stop signal, the process does not wait for it. */
  isEndless = false
  /** Called when the task is stopped, before its scope closes. */
  onStop: ((reason: Failure) => void) | null = null
  /** Resolves when the scope is closed. */
  readonly ended: Promise<Exit.Exit<void>>
  private readonly end: (exit: Exit.Exit<void>) => void
  private readonly scope = Scope.makeUnsafe()
  private readonly fork: Fork
  private readonly signal: AbortSignal | undefined
  private fiber: Fiber.Fiber<unknown, unknown> | null = null
  private readonly abort = (): void => void this.stop(abortedBy(this.signal!, null))

  constructor(fork: Fork, signal: AbortSignal | undefined) {
    const { promise, resolve } = Promise.withResolvers<Exit.Exit<void>>()
    this.ended = promise
    this.end = resolve
    this.fork = fork
    this.signal = signal
    if (signal?.aborted === true) this.abort()
    else if (signal !== undefined) addAbortListener(signal, this.abort)
  }

  /** Runs one Effect at a time in the task's scope. It fails with the task's reason if `stop` interrupts it. */
  async run<A, E>(effect: Effect.Effect<A, E, Scope.Scope>): Promise<Exit.Exit<A, E | Failure>> {
    if (this.reason !== null) return Exit.fail(this.reason)
    // The Effect may stop this task before `fork` returns.
    const running = awaitExit(this.fork(Effect.withFiber((fiber) => {
      this.fiber = fiber
      return Scope.provide(effect, this.scope)
    })))
    const exit = await (this.isEndless ? running : keepAlive(running))
    const isStopped = exit._tag === "Failure" && Cause.hasInterrupts(exit.cause)
    return isStopped && this.reason !== null ? Exit.fail(this.reason) : exit
  }

  /** Runs an Effect whose resources stay until `stop`. If it fails, they are released first. */
  async acquire<A, E>(effect: Effect.Effect<A, E, Scope.Scope>): Promise<Exit.Exit<A, E | Failure>> {
    const exit = await this.run(effect)
    if (exit._tag === "Success" && this.reason === null) {
      removeAbortListener(this.signal, this.abort)
      this.isHeld = true
      return exit
    }
    const failed = exit._tag === "Failure" ? exit : Exit.fail(this.reason ?? finished)
    await this.stop()
    return failed
  }

  /** Interrupts the running Effect, and then closes the scope. Only the first reason counts. */
  stop(reason: Failure = finished): Promise<Exit.Exit<void>> {
    if (this.reason !== null) return this.ended
    this.reason = reason
    removeAbortListener(this.signal, this.abort)
    this.onStop?.(reason)
    const { fiber } = this
    const idle = fiber === null ? Effect.void : this.isInterruptible ? Fiber.interrupt(fiber) : Fiber.await(fiber)
    this.fork(Effect.andThen(idle, Effect.suspend(() => Scope.close(this.scope, Exit.void)))).addObserver(this.end)
    return keepAlive(this.ended)
  }
}
