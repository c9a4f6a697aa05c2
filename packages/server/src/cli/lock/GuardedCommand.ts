/** Runs a command while a lock or a leadership is held. */
import { type Lock, LockLost } from "@distkv/core"
import { Deferred, Effect, type Scope } from "effect"
import { spawn } from "node:child_process"
import { CommandFailed, ExitStatus } from "../ExitStatus.ts"
import { oneKeystrokeMs, statusAfter } from "../Signals.ts"
import { endSession, signalGroup, watchdog } from "./ProcessSession.ts"

export type Held = Omit<Lock, "release">

/** A lock is lost with a third of its ttl left. The command gets half of that to stop, and at most this. */
const mostGraceMs = 10_000

export const whenLost = (title: string, { lost }: Held): Effect.Effect<never, LockLost> =>
  Effect.flatMap(
    lost,
    () => new LockLost({ message: `${title} was lost: its lease could not be renewed, or its entry was deleted` })
  )

/** Handles signals while the scope is open. Wrappers such as npm deliver one Ctrl-C several times; it counts once. */
export const onSignals = (
  signals: ReadonlyArray<NodeJS.Signals>,
  handle: (signal: NodeJS.Signals) => void
): Effect.Effect<void, never, Scope.Scope> =>
  Effect.forEach(signals, (signal) => {
    let lastAt = -Infinity
    const listener = () => {
      if (signal === "SIGINT" && performance.now() - lastAt < oneKeystrokeMs) return
      lastAt = performance.now()
      handle(signal)
    }
    return Effect.acquireRelease(
      Effect.sync(() => process.on(signal, listener)),
      () => Effect.sync(() => process.off(signal, listener))
    )
  }, { discard: true })

export const endingSignals = ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT"] as const

const notStarted = (file: string, error: unknown): CommandFailed => {
  const { code } = error as NodeJS.ErrnoException
  return new CommandFailed({
    message: `cannot run ${JSON.stringify(file)}: ${code === "ENOENT" ? "not found" : `not executable (${code})`}`,
    status: code === "ENOENT" ? ExitStatus.commandNotFound : ExitStatus.commandNotExecutable
  })
}

/** Returns the command's exit status. If the lock is lost, it ends the command and its children, and fails. */
export const runGuarded = Effect.fnUntraced(function*(
  title: string,
  held: Held,
  [file = "", ...args]: ReadonlyArray<string>
): Effect.fn.Return<number, LockLost | CommandFailed, Scope.Scope> {
  const guard = yield* watchdog
  const exited = yield* Deferred.make<number, CommandFailed>()
  const env = { ...process.env, DISTKV_LOCK_TOKEN: String(held.token), DISTKV_LOCK_KEY: held.key }
  let session: number | undefined
  let wasSignalled = false
  const forward = (signal: NodeJS.Signals) => session !== undefined && signalGroup(session, signal)
  yield* onSignals(endingSignals, (signal) => {
    wasSignalled = true
    forward(signal)
  })
  yield* onSignals(["SIGUSR1", "SIGUSR2", "SIGWINCH"], forward)
  // Ctrl-Z would stop the renewals, but not the command.
  yield* onSignals(["SIGTSTP"], () => undefined)
  // A command that ends by itself may leave a daemon behind on purpose.
  yield* Effect.addFinalizer((exit) =>
    session === undefined || (exit._tag === "Success" && !wasSignalled)
      ? Effect.void
      : endSession(session, Math.min(mostGraceMs, held.ttl / 6))
  )
  yield* Effect.try({
    try: () => {
      const child = spawn(file, args, { env, stdio: "inherit", detached: process.platform !== "win32" })
      session = child.pid
      if (session !== undefined) guard(session)
      child.on("error", (error) => Deferred.doneUnsafe(exited, Effect.fail(notStarted(file, error))))
      child.on("exit", (code, signal) => {
        wasSignalled ||= signal !== null
        Deferred.doneUnsafe(exited, Effect.succeed(signal === null ? code ?? ExitStatus.failed : statusAfter(signal)))
      })
    },
    catch: (error) => notStarted(file, error)
  })
  // After a pause of this process, the exit can be noticed before the overdue timer that reports the loss.
  return yield* Effect.raceFirst(whenLost(title, held), Effect.tap(Deferred.await(exited), Effect.sleep(1)))
}, Effect.scoped)
