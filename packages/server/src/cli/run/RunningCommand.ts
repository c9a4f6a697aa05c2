/** Starts the command of `run`, passes signals on to it, and knows when it and all its children have ended. */
import { Deferred, Effect, type Scope } from "effect"
import { spawn } from "node:child_process"
import { basename } from "node:path"
import { spawnFailure } from "../child/Executable.ts"
import { inheritedStdio } from "../child/Inheritance.ts"
import { type Ending, signalProcess } from "../child/Relaying.ts"
import { type CommandFailed, ExitStatus } from "../ExitStatus.ts"
import { statusAfter } from "../Signals.ts"
import { type Census, describeById, followFamily, identify } from "./Family.ts"
import type { Invocation } from "./Invocation.ts"
import { chooseReceivers } from "./Launchers.ts"
import type { Process } from "./ProcessTable.ts"
import { startWatchdog } from "./Watchdog.ts"
import { type AskWitness, startWitness } from "./Witness.ts"

/** The time between two counts of the family: while the command runs, and while its end is awaited. */
const idleMs = 2000
const pollMs = 50
/** A wait for the command's children is logged after this time. */
const quietMs = 2000
/** The time that a launcher gets to end after its program. */
const launcherMs = 1000
/** The time that the command gets to stop when Redis has failed. */
const graceMs = 10_000
/** A process that belongs to another user, or is stuck in the kernel, can survive SIGKILL. */
const killMs = 2000

export const isStopSignal = (signal: NodeJS.Signals): boolean => signal === "SIGINT" || signal === "SIGTERM"

/** Arguments may contain secrets, so only the program is named. */
const describe = (members: ReadonlyArray<Process>): string =>
  members.map(({ pid, readWords }) => `${basename(readWords()[0]?.split(" ")[0] ?? "")} (pid ${pid})`.trim()).join(", ")

interface Parts {
  readonly pid: number
  readonly exited: Deferred.Deferred<Ending, CommandFailed>
  readonly count: Effect.Effect<Census>
  readonly guard: (pids: ReadonlyArray<number>) => void
  readonly askWitness: AskWitness
}

export class RunningCommand {
  readonly #parts: Parts
  #wasInterrupted = false

  constructor(parts: Parts) {
    this.#parts = parts
  }

  /** Counts the family, and tells the watchdog. The command is a member even if the system lists no processes. */
  readonly count: Effect.Effect<Census> = Effect.gen({ self: this }, function*() {
    const { count, exited, guard, pid } = this.#parts
    const census = yield* count
    const isMissing = !Deferred.isDoneUnsafe(exited) && !census.members.some((member) => member.pid === pid)
    const members = isMissing ? [describeById(pid), ...census.members] : census.members
    guard(members.map((member) => member.pid))
    return { ...census, members }
  })

  /** Waits for the command and then for its children, without a limit. Returns how the command has ended. */
  readonly ended: Effect.Effect<Ending, CommandFailed> = Effect.gen({ self: this }, function*() {
    const ending = yield* Deferred.await(this.#parts.exited)
    const report = Effect.flatMap(
      Effect.delay(this.count, quietMs),
      ({ members }) =>
        members.length === 0 ? Effect.void : Effect.logInfo(
          `the command has ended, and Redis serves until its children have: ${describe(members)}. ` +
            "A further stop signal goes to them"
        )
    )
    yield* Effect.raceFirst(this.#awaitNobody(Effect.void), Effect.andThen(report, Effect.never))
    if (typeof ending === "number" || (ending === "SIGINT" && this.#wasInterrupted)) return ending
    return statusAfter(ending)
  })

  /** Passes on a signal that this process has got, to those that have not got it too. */
  relay(signal: NodeJS.Signals): Effect.Effect<void> {
    this.#wasInterrupted ||= signal === "SIGINT"
    // The count comes first, while the launchers that a Ctrl-C ends may still show their children.
    const both = Effect.all([this.count, this.#parts.askWitness(signal)], { concurrency: "unbounded" })
    return Effect.flatMap(both, ([{ ownGroup }, groupHasIt]) =>
      groupHasIt
        ? Effect.asVoid(this.#send(signal, ({ group }) => ownGroup !== undefined && group !== ownGroup))
        : this.#deliver(signal))
  }

  /** Stops the whole family, by force if it must. */
  readonly stop: Effect.Effect<void> = Effect.gen({ self: this }, function*() {
    const killAll = Effect.map(this.count, ({ members }) => members.forEach(({ pid }) => signalProcess(pid, "SIGKILL")))
    yield* this.#send("SIGTERM")
    yield* Effect.timeoutOption(this.#awaitNobody(Effect.void), graceMs)
    yield* Effect.timeoutOption(this.#awaitNobody(killAll), killMs)
    const { members } = yield* this.count
    if (members.length > 0) yield* Effect.logError(`these processes could not be ended: ${describe(members)}`)
  })

  /** npm goes on to its next script if one ends well after a stop signal, as `prestart` may. That one gets it too. */
  #deliver(signal: NodeJS.Signals): Effect.Effect<void> {
    return Effect.gen({ self: this }, function*() {
      const { exited, pid } = this.#parts
      const receivers = yield* this.#send(signal)
      if (!isStopSignal(signal) || receivers.some((receiver) => receiver.pid === pid)) return
      const signalled = new Set(receivers.map(identify))
      while ((yield* Effect.delay(this.count, launcherMs)).members.some((one) => signalled.has(identify(one))));
      yield* Effect.sleep(launcherMs)
      if (!Deferred.isDoneUnsafe(exited)) yield* this.#deliver(signal)
    })
  }

  /** Processes whose parents have ended get the signal as the command does. Returns the receivers. */
  #send(signal: NodeJS.Signals, isWanted = (_: Process) => true): Effect.Effect<ReadonlyArray<Process>> {
    return Effect.map(this.count, ({ members }) => {
      const roots = members.filter(({ parent }) => !members.some(({ pid }) => pid === parent))
      return chooseReceivers(roots, members, isStopSignal(signal)).filter((one) =>
        isWanted(one) && signalProcess(one.pid, signal)
      )
    })
  }

  #awaitNobody(step: Effect.Effect<void>): Effect.Effect<void> {
    return Effect.gen({ self: this }, function*() {
      const began = performance.now()
      while (true) {
        yield* step
        const { isComplete, members } = yield* this.count
        if (isComplete && members.length === 0) return
        // A daemon may run for months, so the counts become rarer.
        yield* Effect.sleep(members.length === 0 ? 1 : Math.min(idleMs / 4, pollMs + (performance.now() - began) / 100))
      }
    })
  }
}

/** `signals` are those that will be relayed. The caller must wait for `ended` or `stop` before the scope closes. */
export const startCommand = Effect.fnUntraced(function*(
  { args, file, name, windowsVerbatimArguments }: Invocation,
  env: NodeJS.ProcessEnv,
  signals: ReadonlyArray<NodeJS.Signals>
): Effect.fn.Return<RunningCommand, CommandFailed, Scope.Scope> {
  const helpers = new Set<number>()
  const count = yield* followFamily(helpers)
  const guard = yield* startWatchdog(helpers)
  const askWitness = yield* startWitness(signals, helpers)
  const exited = yield* Deferred.make<Ending, CommandFailed>()
  const child = yield* Effect.try({
    try: () => spawn(file, args, { env, stdio: inheritedStdio(), windowsVerbatimArguments }),
    catch: (error) => spawnFailure(name, error)
  })
  child.on("error", (error) => Deferred.doneUnsafe(exited, Effect.fail(spawnFailure(name, error))))
  child.on("exit", (code, signal) => Deferred.doneUnsafe(exited, Effect.succeed(signal ?? code ?? ExitStatus.failed)))
  if (child.pid === undefined) return yield* Effect.andThen(Deferred.await(exited), Effect.never)
  guard([child.pid])
  const command = new RunningCommand({ pid: child.pid, exited, count, guard, askWitness })
  yield* Effect.forkScoped(Effect.forever(Effect.delay(command.count, idleMs)))
  return command
})
