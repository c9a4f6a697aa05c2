/**
 * Starts the command of `run`, passes signals on to it, and ends the processes that it leaves behind.
 *
 *     the command                     who may finish, before the others get SIGTERM and then SIGKILL
 *     fails without a stop signal     nobody
 *     ends after a stop signal        those that have got the signal, and do not ignore it
 *     ends with 0 by itself           all, until a stop signal comes
 */
import { Deferred, Effect, Option, type Scope } from "effect"
import { spawn, type StdioOptions } from "node:child_process"
import { openSync } from "node:fs"
import { basename } from "node:path"
import { spawnFailure } from "../child/Executable.ts"
import { inheritedStdio } from "../child/Inheritance.ts"
import { type Ending, signalProcess } from "../child/Relaying.ts"
import { type CommandFailed, ExitStatus } from "../ExitStatus.ts"
import { statusAfter } from "../Signals.ts"
import { Delivery } from "./Delivery.ts"
import { type Census, followFamily, identify } from "./Family.ts"
import type { Invocation } from "./Invocation.ts"
import { isReader } from "./Launchers.ts"
import { readStreams } from "./ProcessDetails.ts"
import { describeById, type Process } from "./ProcessTable.ts"
import { isStopSignal, mayStop } from "./SignalKinds.ts"
import { startWatchdog } from "./Watchdog.ts"
import { type AskWitness, startWitness } from "./Witness.ts"

/** The time between two counts of the family: while the command runs, and while its end is awaited. */
const idleMs = 2000
const pollMs = 50
/** A wait for the command's children is logged after this time. */
const quietMs = 2000
/** The time that a launcher gets to end after its program. */
const launcherMs = 1000
/** The time that a process gets to read the rest of a pipe whose writer has ended. */
const readerMs = 2000
/** If the command fails, SIGQUIT and SIGWINCH count as a stop for this long. They may have meant something else. */
const doubtMs = 60_000
/** The time between SIGTERM and SIGKILL. */
const graceMs = 10_000
/** A process that belongs to another user, or is stuck in the kernel, can survive SIGKILL. */
const killMs = 2000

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
  /** The processes that were asked to stop, each with the time until which that explains a failure of the command. */
  readonly #asked = new Map<string, number>()
  /** The statuses that mean no failure: 0, and those of the signals that may have stopped the command. */
  readonly #stopStatuses = new Set([0])
  #isStopping = false
  #wasInterrupted = false
  /** Waits until all signals so far have been passed on. */
  #relayed: Effect.Effect<void> = Effect.void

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

  /** Waits for the command and for those that may finish, and ends the others. Returns how the command has ended. */
  readonly ended: Effect.Effect<Ending, CommandFailed> = Effect.gen({ self: this }, function*() {
    const ending = yield* Deferred.await(this.#parts.exited)
    const status = typeof ending === "number" ? ending : statusAfter(ending)
    const isAsked = (one: Process): boolean =>
      (this.#asked.get(identify(one)) ?? 0) > (this.#stopStatuses.has(status) ? 0 : performance.now())
    const mayFinish = (one: Process): boolean => ending === 0 && !this.#isStopping || isAsked(one)
    const report = Effect.flatMap(
      Effect.delay(this.count, quietMs),
      ({ members }) =>
        !members.some(mayFinish) ? Effect.void : Effect.logInfo(
          `the command has ended, and Redis serves until its children have: ${describe(members.filter(mayFinish))}. ` +
            "A further stop signal goes to them"
        )
    )
    const left = yield* Effect.raceFirst(this.#awaitEnd(mayFinish), Effect.andThen(report, Effect.never))
    if (left.length > 0) {
      yield* Effect.logInfo(`the command has ended, so its other processes are stopped: ${describe(left)}`)
      yield* this.stop
    }
    return ending === "SIGINT" && this.#wasInterrupted ? ending : status
  })

  /** Passes on a signal that this process has got, to those that have not got it too. Signals keep their order. */
  relay(signal: NodeJS.Signals): Effect.Effect<void> {
    const { askWitness, exited } = this.#parts
    const [earlier, done] = [this.#relayed, Deferred.makeUnsafe<void>()]
    this.#isStopping ||= isStopSignal(signal) || mayStop(signal) && !Deferred.isDoneUnsafe(exited)
    if (mayStop(signal)) this.#stopStatuses.add(statusAfter(signal))
    this.#relayed = Deferred.await(done)
    this.#wasInterrupted ||= signal === "SIGINT"
    return Effect.gen({ self: this }, function*() {
      // The count comes first, while the launchers that a Ctrl-C ends may still show their children.
      const [{ ownGroup }, groupHasIt] = yield* Effect.all([this.count, askWitness(signal), earlier], {
        concurrency: "unbounded"
      })
      const reached = yield* this.#deliver(signal, (one) => groupHasIt && one.group === (ownGroup ?? one.group))
      yield* Deferred.succeed(done, undefined)
      if (isStopSignal(signal) && !groupHasIt) yield* this.#followLauncher(signal, reached)
    }).pipe(Effect.ensuring(Deferred.succeed(done, undefined)))
  }

  /** Stops the whole family, by force if it must. A process gets SIGTERM once it has no parent to stop it. */
  readonly stop: Effect.Effect<void> = Effect.gen({ self: this }, function*() {
    const delivery = new Delivery("SIGTERM", this.count)
    const dueAt = new Map<string, number>()
    const terminate = (members: ReadonlyArray<Process>): Effect.Effect<void> => {
      const now = performance.now()
      const due = this.#selectRoots(members).filter((one) => {
        const at = dueAt.get(identify(one)) ?? now + (one.readStreams()?.inputPipe === undefined ? 0 : readerMs)
        dueAt.set(identify(one), at <= now ? Infinity : at)
        return at <= now
      })
      return delivery.send(due, members, (one) => delivery.reached.has(identify(one)))
    }
    const kill = (members: ReadonlyArray<Process>): Effect.Effect<void> =>
      Effect.sync(() => members.forEach(({ pid }) => signalProcess(pid, "SIGKILL")))
    if (Option.isSome(yield* Effect.timeoutOption(this.#awaitEnd(() => true, terminate), graceMs))) return
    yield* Effect.logWarning(
      `SIGTERM has not ended these, so they are killed: ${describe((yield* this.count).members)}`
    )
    yield* Effect.timeoutOption(this.#awaitEnd(() => true, kill), killMs)
    const { members } = yield* this.count
    if (members.length > 0) yield* Effect.logError(`these processes could not be ended: ${describe(members)}`)
  })

  /** The command, and the members whose parents have ended, except for the readers of the others. */
  #selectRoots(members: ReadonlyArray<Process>): ReadonlyArray<Process> {
    const pids = new Set(members.map(({ pid }) => pid))
    return members.filter((one) => one.pid === this.#parts.pid || !pids.has(one.parent) && !isReader(one, members))
  }

  /** A signal is for the command, and for what is left of it during a stop. Daemons get it only in their place. */
  #deliver(signal: NodeJS.Signals, hasIt: (one: Process) => boolean): Effect.Effect<ReadonlySet<string>> {
    return Effect.gen({ self: this }, function*() {
      const { members } = yield* this.count
      const roots = this.#selectRoots(members)
      const service = roots.filter((one) => one.pid === this.#parts.pid || this.#asked.get(identify(one)) === Infinity)
      const delivery = new Delivery(signal, this.count)
      yield* delivery.send(service.length > 0 ? service : roots, members, hasIt)
      const until = isStopSignal(signal) ? Infinity : performance.now() + doubtMs
      if (mayStop(signal)) {
        for (const id of delivery.reached) this.#asked.set(id, Math.max(until, this.#asked.get(id) ?? 0))
      }
      return delivery.reached
    })
  }

  /** npm goes on to its next script if one ends well after a stop signal, as `prestart` may. That one gets it too. */
  #followLauncher(signal: NodeJS.Signals, reached: ReadonlySet<string>): Effect.Effect<void> {
    return Effect.gen({ self: this }, function*() {
      if (reached.size === 0) return
      while ((yield* Effect.delay(this.count, launcherMs)).members.some((one) => reached.has(identify(one))));
      yield* Effect.sleep(launcherMs)
      if (!Deferred.isDoneUnsafe(this.#parts.exited)) yield* this.relay(signal)
    })
  }

  /** Waits until none of the awaited processes runs, and returns the others. `step` gets each count before that. */
  #awaitEnd(
    isAwaited: (one: Process) => boolean,
    step: (members: ReadonlyArray<Process>) => Effect.Effect<void> = () => Effect.void
  ): Effect.Effect<ReadonlyArray<Process>> {
    return Effect.gen({ self: this }, function*() {
      const began = performance.now()
      while (true) {
        const { isComplete, members } = yield* this.count
        // The signal that has ended the command may still be on its way to others.
        for (let awaited; awaited !== this.#relayed;) yield* awaited = this.#relayed
        if (!members.some(isAwaited) && (isComplete || members.length > 0)) return members
        yield* step(members)
        // A daemon may run for months, so the counts become rarer.
        yield* Effect.sleep(members.length === 0 ? 1 : Math.min(idleMs / 4, pollMs + (performance.now() - began) / 100))
      }
    })
  }
}

/** An input of `/dev/null` is opened for writing too, so that only jobs in the background have it as shells open it. */
const chooseStdio = (): StdioOptions => {
  const stdio = inheritedStdio()
  if (readStreams(process.pid)?.hasNullInput !== true) return stdio
  return [openSync("/dev/null", "r+"), ...Array.isArray(stdio) ? stdio.slice(1) : [1, 2]]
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
    try: () => spawn(file, args, { env, stdio: chooseStdio(), windowsVerbatimArguments }),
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
