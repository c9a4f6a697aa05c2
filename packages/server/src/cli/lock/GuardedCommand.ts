/** Runs a command while a lock or a leadership is held. */
import { type Lock, LockLost } from "@distkv/core"
import { Deferred, Effect, type Scope } from "effect"
import { spawn } from "node:child_process"
import { isatty } from "node:tty"
import { findMissing, spawnFailure } from "../child/Executable.ts"
import { inheritedStdio, withHangupIgnored } from "../child/Inheritance.ts"
import { type Ending, onSignals, signalProcess } from "../child/Relaying.ts"
import { type CommandFailed, ExitStatus } from "../ExitStatus.ts"
import { statusAfter, stopSignals } from "../Signals.ts"
import { endSession, signalGroup, watchdog } from "./ProcessSession.ts"

export type Held = Omit<Lock, "release">

export interface GuardedCommand {
  /** The program and its arguments. */
  readonly words: ReadonlyArray<string>
  readonly ignoresHangup: boolean
}

/** A lock is lost with a third of its ttl left. The command gets half of that to stop, and at most this. */
const maxGraceMs = 10_000

export const whenLost = (title: string, { lost }: Held): Effect.Effect<never, LockLost> =>
  Effect.flatMap(
    lost,
    () => new LockLost({ message: `${title} was lost: its lease could not be renewed, or its entry was deleted` })
  )

/** Returns how the command ended. If the lock is lost, it ends the command and its children, and fails. */
export const runGuarded = Effect.fnUntraced(function*(
  title: string,
  held: Held,
  { ignoresHangup, words }: GuardedCommand
): Effect.fn.Return<Ending, LockLost | CommandFailed, Scope.Scope> {
  const [name = ""] = words
  const [file = "", ...args] = ignoresHangup && findMissing(name) === undefined ? withHangupIgnored(words) : words
  const guard = yield* watchdog
  const exited = yield* Deferred.make<Ending, CommandFailed>()
  const env = { ...process.env, DISTKV_LOCK_TOKEN: String(held.token), DISTKV_LOCK_KEY: held.key }
  let session: number | undefined
  let wasSignalled = false
  let wasInterrupted = false
  const toGroup = (signal: NodeJS.Signals) => session !== undefined && signalGroup(session, signal)
  const toCommand = (signal: NodeJS.Signals) => session !== undefined && signalProcess(session, signal)
  yield* onSignals([...stopSignals, "SIGQUIT"], (signal) => {
    wasSignalled = true
    wasInterrupted ||= signal === "SIGINT"
    toGroup(signal)
  })
  // Services take these signals as requests to reload. Their workers often have no handler, and would be killed.
  yield* onSignals(ignoresHangup ? [] : ["SIGHUP"], (signal) => {
    wasSignalled = true
    toCommand(signal)
  })
  yield* onSignals(["SIGUSR1", "SIGUSR2"], toCommand)
  // A terminal signals its new size to a whole group.
  yield* onSignals(["SIGWINCH"], isatty(0) || isatty(1) ? toGroup : toCommand)
  // Ctrl-Z would stop the renewals, but not the command.
  yield* onSignals(["SIGTSTP"], () => undefined)
  // A command that ends by itself may leave a daemon behind on purpose.
  yield* Effect.addFinalizer((exit) =>
    session === undefined || (exit._tag === "Success" && !wasSignalled)
      ? Effect.void
      : endSession(session, Math.min(maxGraceMs, held.ttl / 6))
  )
  yield* Effect.try({
    try: () => {
      const child = spawn(file, args, { env, stdio: inheritedStdio(), detached: process.platform !== "win32" })
      session = child.pid
      if (session !== undefined) guard(session)
      child.on("error", (error) => Deferred.doneUnsafe(exited, Effect.fail(spawnFailure(name, error))))
      child.on("exit", (code, signal) => {
        wasSignalled ||= signal !== null
        const status = signal === null ? code ?? ExitStatus.failed : statusAfter(signal)
        Deferred.doneUnsafe(exited, Effect.succeed(wasInterrupted && signal === "SIGINT" ? signal : status))
      })
    },
    catch: (error) => spawnFailure(name, error)
  })
  // After a pause of this process, the exit can be noticed before the overdue timer that reports the loss.
  return yield* Effect.raceFirst(whenLost(title, held), Effect.tap(Deferred.await(exited), Effect.sleep(1)))
}, Effect.scoped)
