/** Passes signals on to a command, and its end back to the caller. */
import { Effect, Result, type Scope } from "effect"
import { duplicateSignalMs, exitBySignal } from "../Signals.ts"

/** An exit status, or the signal with which this process must end. */
export type Ending = number | NodeJS.Signals

export const exitWith = (ending: Ending): Effect.Effect<never> =>
  Effect.sync(() => typeof ending === "number" ? process.exit(ending) : exitBySignal(ending))

/** False if the process has ended, or may not be signalled. */
export const signalProcess = (pid: number, signal: NodeJS.Signals | 0): boolean =>
  Result.isSuccess(Result.try(() => process.kill(pid, signal)))

/** Handles signals while the scope is open. Wrappers such as npm deliver one Ctrl-C several times; it counts once. */
export const onSignals = (
  signals: ReadonlyArray<NodeJS.Signals>,
  handle: (signal: NodeJS.Signals) => void
): Effect.Effect<void, never, Scope.Scope> =>
  Effect.forEach(signals, (signal) => {
    let lastAt = -Infinity
    const listener = () => {
      if (signal === "SIGINT" && performance.now() - lastAt < duplicateSignalMs) return
      lastAt = performance.now()
      handle(signal)
    }
    return Effect.acquireRelease(
      Effect.sync(() => process.on(signal, listener)),
      () => Effect.sync(() => process.off(signal, listener))
    )
  }, { discard: true })
