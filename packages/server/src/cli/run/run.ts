/**
 * Runs a command beside its Redis. The node outlives the command, so no crash, signal or blocked loop of the service
 * reaches it.
 *
 *     state      event                                       next
 *     starting   Redis answers                               running: the command starts
 *     starting   SIGINT, TERM, HUP or QUIT                   closing; the status is that of the signal
 *     running    a signal                                    running: the command gets it
 *     running    the command and its processes have ended    closing; the status is the command's
 *     running    the node fails                              closing, once the command is stopped; the status is 1
 *     closing    two more stop signals                       the process ends at once
 */
import { Deferred, Effect, Exit, FiberSet, type Scope } from "effect"
import { listUnreadFiles } from "../../options/UnreadFiles.ts"
import { judgeVariables, reportFindings, toWarning, unlessReadBy } from "../../options/VariableChecks.ts"
import { listVariables } from "../../options/Variables.ts"
import { isBelowNohup } from "../child/Inheritance.ts"
import { type Ending, exitWith, onSignals } from "../child/Relaying.ts"
import { ServiceDotEnv } from "../DotEnvVariables.ts"
import { type CommandFailed, failed, misused, statusForExit } from "../ExitStatus.ts"
import * as Logging from "../node/Logging.ts"
import { openLogOutput } from "../node/LogOutput.ts"
import type { CommandOptions } from "../node/NodeFlags.ts"
import { duplicateSignalMs, endingSignals, exitBySignal, ignoreHangup } from "../Signals.ts"
import { makeEnvironment } from "./Environment.ts"
import { type Invocation, planInvocation } from "./Invocation.ts"
import { readTerms } from "./NodeTerms.ts"
import { startCommand } from "./RunningCommand.ts"
import { isStopSignal, listRelayedSignals, mayStop } from "./SignalKinds.ts"
import { openStore, type Store } from "./Store.ts"

type Handle = (signal: NodeJS.Signals) => void

interface Signals {
  readonly names: ReadonlyArray<NodeJS.Signals>
  /** What the current state does with a signal. */
  handle: Handle
}

const abortingSignals: ReadonlySet<NodeJS.Signals> = new Set([...endingSignals, "SIGBREAK"])

/** Listens in all states, since a signal without a listener would end the node. Wrappers repeat stop signals. */
const listen = Effect.fnUntraced(function*(ignoresHangup: boolean): Effect.fn.Return<Signals, never, Scope.Scope> {
  const names = listRelayedSignals().filter((signal) => !ignoresHangup || signal !== "SIGHUP")
  const signals: Signals = { names, handle: () => undefined }
  let terminatedAt = -Infinity
  const receive: Handle = (signal) => {
    if (signal === "SIGTERM") {
      if (performance.now() - terminatedAt < duplicateSignalMs) return
      terminatedAt = performance.now()
    }
    signals.handle(signal)
  }
  yield* ignoreHangup
  yield* onSignals(names, receive)
  // A supervisor that has started this process with a message channel has ended.
  if (process.connected) process.once("disconnect", () => receive("SIGTERM"))
  return signals
})

/** A close that is cut short can lose the last writes of a bucket, so one impatient Ctrl-C is not enough for that. */
const whileClosing = (fork: (effect: Effect.Effect<void>) => unknown): Handle => {
  let isWarned = false
  return (signal) => {
    if (!isStopSignal(signal)) return
    if (isWarned) exitBySignal(signal)
    isWarned = true
    fork(Effect.logWarning("the node is closing. Another stop signal ends it at once, which counts as a crash"))
  }
}

const supervise = Effect.fnUntraced(function*(
  invocation: Invocation,
  store: Store,
  signals: Signals,
  stopped: Deferred.Deferred<NodeJS.Signals>
): Effect.fn.Return<Ending, CommandFailed, Scope.Scope> {
  const env = yield* makeEnvironment(store.redisUrl, yield* ServiceDotEnv)
  const command = yield* startCommand(invocation, env, signals.names)
  yield* Effect.addFinalizer((exit) => Exit.isSuccess(exit) ? Effect.void : command.stop)
  const fork = yield* FiberSet.makeRuntime<never, void, never>()
  // The hand-over must go on during the close.
  const forkDetached = Effect.runForkWith(yield* Effect.context())
  signals.handle = (signal) => {
    if (mayStop(signal)) forkDetached(store.expectClose(isStopSignal(signal)))
    fork(command.relay(signal))
  }
  // It may have come while the command was being started.
  if (Deferred.isDoneUnsafe(stopped)) signals.handle(yield* Deferred.await(stopped))
  const lost = Effect.catch(store.failed, ({ message }) =>
    Effect.andThen(
      Effect.logError("the node has failed, so the command is stopped"),
      Effect.fail(failed(`the node has failed: ${message}`))
    ))
  return yield* Effect.raceFirst(command.ended, lost)
}, Effect.scoped)

const checkUnusedSettings = Effect.fnUntraced(function*(
  command: ReadonlyArray<string>
): Effect.fn.Return<void, CommandFailed> {
  const { variables = {}, warning } = (yield* ServiceDotEnv) ?? {}
  const findings = [
    ...warning === undefined ? [] : [toWarning(warning)],
    ...judgeVariables({ ...variables, ...yield* listVariables }, unlessReadBy("distkv run")),
    ...yield* listUnreadFiles(process.cwd(), process.env, variables, command)
  ]
  yield* Effect.mapError(reportFindings(findings), ({ message }) => misused(message))
})

const serve = Effect.fnUntraced(function*(
  options: CommandOptions,
  command: ReadonlyArray<string>,
  logged: Logging.LoggedNode
): Effect.fn.Return<never, CommandFailed, Scope.Scope> {
  const ignoresHangup = isBelowNohup()
  const signals = yield* listen(ignoresHangup)
  const stopped = yield* Deferred.make<NodeJS.Signals>()
  signals.handle = (signal) =>
    void (abortingSignals.has(signal) && Deferred.doneUnsafe(stopped, Effect.succeed(signal)))
  const invocation = yield* planInvocation(command, ignoresHangup)
  const terms = yield* readTerms(options)
  yield* checkUnusedSettings(command)
  const closing = whileClosing(Effect.runForkWith(yield* Effect.context()))
  const lifetime = Effect.flatMap(
    Effect.raceFirst(Deferred.await(stopped), openStore(options, terms, logged)),
    (store) => typeof store === "string" ? Effect.succeed(store) : supervise(invocation, store, signals, stopped)
  )
  return yield* exitWith(yield* Effect.scoped(Effect.ensuring(lifetime, Effect.sync(() => signals.handle = closing))))
}, Effect.scoped)

/** Ends the process as the command has ended. */
export const run = (options: CommandOptions, command: ReadonlyArray<string>): Effect.Effect<never, CommandFailed> => {
  const node: Logging.LoggedNode = { id: options.settings?.nodeId ?? undefined }
  const output = openLogOutput(true)
  return serve(options, command, node).pipe(
    // Printing the error would wait for a reader that takes nothing.
    Effect.tapCause((cause) =>
      output?.finish() === false ? exitWith(statusForExit(Exit.failCause(cause))) : Effect.void
    ),
    Effect.provide(Logging.layerFor(options.process, node, output))
  )
}
