/**
 * The process's one listener for SIGTERM and SIGINT. If the application listens too, it only passes the signal on.
 * Otherwise the stores close, and the process ends as it would have without this listener. `Shutdown.ts` has the rest.
 *
 * NestJS and terminus listen, finish their work, remove their listener, and send the process the signal again. That is
 * their `process.exit`, so the stores still close in order. Only a signal during a close ends the process at once.
 */
import { Predicate } from "effect"
import { constants } from "node:os"
import { inspect } from "node:util"

const stopSignals = ["SIGTERM", "SIGINT"] as const
type StopSignal = typeof stopSignals[number]

/** A terminal and the wrappers of a program may each pass on one signal. Within this time, all count as one. */
const duplicateMs = 500
/** A signal is forgotten if the application is still running after this time. */
const rememberMs = 60_000
/** The time that `signal-exit` gets to end the process. */
const exitMs = 1000

type Action = () => unknown

/** How the process has come to its end. */
export interface Ending {
  /** The application has handled an earlier signal. Nodes in threads are then closed as at an exit. */
  readonly isExit: boolean
  /** This signal is no duplicate of that one, so jobs get no more time. */
  readonly isRepeated: boolean
}

type Close = (ending: Ending) => Promise<unknown>

/** Copies of this module share one, also across releases, or each would take the others for the application. */
interface Listening {
  /** Listens, and calls `close` if the application does not. Each `add` returns the function that undoes it. */
  readonly addStore: (close: Close) => () => void
  /** Calls `expectClose` for each signal, before any `close`. */
  readonly addNode: (expectClose: Action) => () => void
}

const readCount = (emitter: unknown): number =>
  Predicate.hasProperty(emitter, "count") && typeof emitter.count === "number" ? emitter.count : 0

/** The listeners of `signal-exit` 3 and 4 do nothing while there is another one. */
const countPassive = (): number =>
  readCount(Reflect.get(process, "__signal_exit_emitter__")) +
  readCount(Reflect.get(globalThis, Symbol.for("signal-exit emitter")))

/** Calls fail once the store closes. An application that does not expect this must not cut the hand-over short. */
export const outlast = (error: unknown): void => {
  const isShutdown = Predicate.hasProperty(error, "code") && error.code === "Shutdown"
  if (!isShutdown && process.listenerCount("uncaughtException") === 1) process.stderr.write(`${inspect(error)}\n`)
}

class Listener implements Listening {
  readonly #stores = new Set<Close>()
  readonly #nodes = new Set<Action>()
  readonly #handlers = stopSignals.map((signal) => [signal, () => this.#receive(signal)] as const)
  #isEnding = false
  /** True if the next signal is a second one. */
  #isWarned = false
  /** Sets `#isWarned`. It exists for as long as the first signal is remembered. */
  #warning: NodeJS.Timeout | null = null
  #forgetting: NodeJS.Timeout | undefined

  addStore(close: Close): () => void {
    // Ahead of the others, because a listener from `once` is gone after its turn.
    if (this.#stores.size === 0 && !this.#isEnding) {
      for (const [signal, handler] of this.#handlers) process.prependListener(signal, handler)
    }
    this.#stores.add(close)
    return () => {
      if (this.#stores.delete(close) && this.#stores.size === 0 && !this.#isEnding) this.#stopListening()
    }
  }

  addNode(expectClose: Action): () => void {
    this.#nodes.add(expectClose)
    return () => void this.#nodes.delete(expectClose)
  }

  /** Some applications remove all listeners before they send the signal again. */
  readonly #listenAgain = (event: string | symbol): void => {
    for (const [signal, handler] of this.#handlers) {
      if (event === signal && process.listenerCount(signal) === 0) process.on(signal, handler)
    }
  }

  #stopListening(): void {
    process.off("removeListener", this.#listenAgain)
    for (const [signal, handler] of this.#handlers) process.off(signal, handler)
  }

  #receive(signal: StopSignal): void {
    const isHandled = process.listenerCount(signal) > 1 + countPassive()
    if (!isHandled && this.#isWarned && this.#isEnding) return this.#end(signal, false)
    const ending: Ending = { isExit: this.#warning !== null, isRepeated: this.#isWarned }
    const beginsEnd = !isHandled && !this.#isEnding
    this.#remember(beginsEnd)
    for (const expectClose of this.#nodes) expectClose()
    if (!beginsEnd) return
    this.#isEnding = true
    process.on("uncaughtException", outlast)
    const closed = Promise.all([...this.#stores].map((close) => close(ending).catch(outlast)))
    void closed.then(() => this.#end(signal, ending.isExit))
  }

  /** The signal that begins the end has duplicates of its own. */
  #remember(beginsEnd: boolean): void {
    clearTimeout(this.#forgetting)
    this.#forgetting = setTimeout(() => this.#isEnding || this.#forget(), rememberMs).unref()
    if (beginsEnd) this.#forget()
    if (this.#warning !== null) return
    process.on("removeListener", this.#listenAgain)
    // Node handles signals between timers and immediates, so those that waited for a busy process come before this.
    const warning = this.#warning = setTimeout(
      () => setImmediate(() => (this.#isWarned ||= this.#warning === warning)),
      duplicateMs
    ).unref()
  }

  #forget(): void {
    process.off("removeListener", this.#listenAgain)
    this.#warning = null
    this.#isWarned = false
  }

  #end(signal: StopSignal, isExit: boolean): void {
    const exit = () => process.exit(128 + constants.signals[signal])
    this.#stopListening()
    // It blocks, so the application runs no further, as it has asked. Without a listener, a signal still ends it.
    if (isExit) (process as NodeJS.EventEmitter).emit(Symbol.for("distkv ends by a signal"))
    // Like the signal that it stands for, this exit must not wait for a node's thread to close.
    Reflect.set(process, Symbol.for("distkv exits at once"), true)
    // Process 1 gets only signals that it handles.
    if (process.pid === 1 || process.platform === "win32") return exit()
    setTimeout(exit, exitMs)
    process.kill(process.pid, signal)
  }
}

const shared: unique symbol = Symbol.for("distkv signals")

export const findListener = (): Listening => (process as { [shared]?: Listening })[shared] ??= new Listener()
