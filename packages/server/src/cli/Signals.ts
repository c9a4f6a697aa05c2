/**
 * Stopping long-running commands: SIGTERM and SIGINT close them gracefully, and a second signal ends them at once.
 *
 * One Ctrl-C, or one signal to a process group, can arrive several times: from the terminal or the system, and from
 * every wrapper that forwards it (npm, the restart on the pinned Node). So signals within half a second of the first
 * count as one, even if a busy process handles them later.
 */
import { Effect, Exit, Fiber, type Scope } from "effect"
import { constants } from "node:os"

export const stopSignals = ["SIGINT", "SIGTERM"] as const
type StopSignal = typeof stopSignals[number]

/** The signals with which terminals and supervisors end a process. */
export const endingSignals = ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT"] as const

export const duplicateSignalMs = 500

/**
 * Runs `program` until it ends. A stop signal interrupts it, so that its scope closes in order. So does the end of a
 * parent process that started this one with a message channel. A defect during that close is not dropped.
 */
export const untilStopped = <A, E, R>(program: Effect.Effect<A, E, R>): Effect.Effect<A | void, E, R> =>
  Effect.flatMap(Effect.forkChild(program), (running) => {
    const stop = Effect.andThen(Effect.andThen(stopSignal, Fiber.interrupt(running)), Effect.never)
    return Effect.flatMap(
      Effect.raceFirst(Fiber.await(running), stop),
      (exit): Effect.Effect<A | void, E> => Exit.hasInterrupts(exit) && !Exit.hasDies(exit) ? Effect.void : exit
    )
  })

/**
 * Runs `program`, which must finish to succeed. A stop signal interrupts it, so that it removes unfinished work. The
 * process then exits with the status for that signal.
 */
export const unlessStopped = <A, E, R>(program: Effect.Effect<A, E, R>): Effect.Effect<void, E, R> =>
  Effect.flatMap(
    Effect.raceFirst(Effect.as(program, undefined), stopSignal),
    (signal) => signal === undefined ? Effect.void : Effect.sync(() => exitBySignal(signal))
  )

export const statusAfter = (signal: NodeJS.Signals): number => 128 + constants.signals[signal]

/**
 * Ends the process after a signal, with status 128 + n. SIGINT is raised again instead: a shell reports that status,
 * but stops a script at Ctrl-C only if its child was ended by the signal.
 */
export const exitBySignal = (signal: NodeJS.Signals): never => {
  if (signal === "SIGINT" && process.platform !== "win32") {
    // Node makes pipes blocking again only when it exits. Other programs share them.
    for (const stream of [process.stdout, process.stderr]) (stream as BlockableStream)._handle?.setBlocking?.(true)
    process.removeAllListeners(signal).kill(process.pid, signal)
  }
  return process.exit(statusAfter(signal))
}

interface BlockableStream {
  readonly _handle?: { readonly setBlocking?: (isBlocking: boolean) => void }
}

/** Process 1, as in a container, gets only signals that it handles. This ends it unless the command has a handler. */
export const handleSignalsAsInit = (): void => {
  if (process.pid !== 1) return
  for (const signal of endingSignals) {
    process.on(signal, () => {
      if (process.listenerCount(signal) === 1) process.exit(statusAfter(signal))
    })
  }
}

/** Handles signals: calls `first` for the first one, and ends the process at a later one. */
export const makeStopHandler = (first: (signal: StopSignal) => void) => {
  let state: "waiting" | "ignoring duplicates" | "stopping" = "waiting"
  return (signal: StopSignal): void => {
    if (state === "stopping") exitBySignal(signal)
    if (state === "ignoring duplicates") return
    state = "ignoring duplicates"
    // Node handles signals between timers and immediates, so signals that waited for a busy process come before this.
    setTimeout(() => setImmediate(() => (state = "stopping")), duplicateSignalMs).unref()
    first(signal)
  }
}

/** The first stop signal. The handlers remain, since a second signal can come while the program closes. */
const stopSignal: Effect.Effect<StopSignal> = Effect.callback((resume) => {
  const stop = makeStopHandler((signal) => resume(Effect.succeed(signal)))
  for (const signal of stopSignals) process.on(signal, stop)
  if (process.connected) process.on("disconnect", () => stop("SIGTERM"))
})

/** Keeps SIGHUP from ending the process while the scope is open. */
export const ignoreHangup: Effect.Effect<void, never, Scope.Scope> = Effect.asVoid(
  Effect.acquireRelease(
    Effect.sync(() => process.on("SIGHUP", nothing)),
    () => Effect.sync(() => process.off("SIGHUP", nothing))
  )
)

const nothing = () => undefined

/** Runs `action` at every SIGHUP while the scope is open. A signal during a run causes another run. */
export const onHangup = <E, R>(action: Effect.Effect<void, E, R>) =>
  Effect.gen(function*() {
    const run = Effect.runForkWith(yield* Effect.context<R>())
    const hangup = () => {
      run(Effect.ignore(action))
    }
    yield* Effect.acquireRelease(
      Effect.sync(() => process.on("SIGHUP", hangup)),
      () => Effect.sync(() => process.off("SIGHUP", hangup))
    )
  })
