/**
 * Sends one signal, so that each program gets it once. Many programs end at once at a second stop signal.
 *
 * A script's trap may pass a stop signal on, or end the script, or not run at all before the job in the foreground has
 * ended. To see which, the script's jobs are suspended while it gets the signal. What it sends them then stays pending,
 * where it can be read, and where a second copy merges with it.
 */
import { Effect, type Scope } from "effect"
import { signalProcess } from "../child/Relaying.ts"
import { type Census, identify, selectDescendants } from "./Family.ts"
import { chooseReceivers, hasExitTrap, isInBackground, listJobs, mayTrap } from "./Launchers.ts"
import type { Process } from "./ProcessTable.ts"
import { isStopSignal, listRelayedSignals, mayStop } from "./SignalKinds.ts"

type Processes = ReadonlyArray<Process>
/** What a script does at a signal. It has acted if it has signalled a job, or started a command. */
type Reaction = "ended" | "acted" | "none"

const pollMs = 10
/** The longest wait for jobs to be suspended, and then for a busy trap. */
const settleMs = 1000

const isRunning = ({ state }: Process): boolean => state === "running"

const isAmong = (some: Processes) => (one: Process): boolean => some.some((other) => identify(other) === identify(one))

/** The signals that wait for a suspended process, without those of its own timers and children. */
const listPending = (one: Process): ReadonlyArray<NodeJS.Signals> =>
  (one.readSignals()?.pending ?? []).filter((name) => listRelayedSignals().includes(name) && !/ALRM|IO/.test(name))

const resume = (one: Process): void => {
  // SIGCONT discards these, so they are sent again.
  const discarded = listPending(one).filter((name) => /^SIG(TSTP|TTIN|TTOU)$/.test(name))
  for (const signal of ["SIGCONT" as const, ...discarded]) signalProcess(one.pid, signal)
}

/** Without a handler, SIGWINCH does nothing. */
const ignores = (one: Process, signal: NodeJS.Signals): boolean => {
  const state = one.readSignals()
  return state !== undefined &&
    (signal === "SIGWINCH" ? !state.caught.includes(signal) : state.ignored.includes(signal))
}

export class Delivery {
  /** The processes that have got the signal, and do not ignore it. */
  readonly reached: Set<string> = new Set()
  readonly #signal: NodeJS.Signals
  readonly #count: Effect.Effect<Census>
  readonly #suspended = new Set<number>()

  constructor(signal: NodeJS.Signals, count: Effect.Effect<Census>) {
    this.#signal = signal
    this.#count = count
  }

  /** Sends the signal to the roots, or to the programs below them. It leaves out those that have it already. */
  send(roots: Processes, members: Processes, hasIt: (one: Process) => boolean): Effect.Effect<void> {
    return Effect.suspend(() => {
      for (const one of members.filter(hasIt)) this.#note(one)
      const receivers = chooseReceivers(roots, members, this.#signal)
      return this.#sendEach(receivers.filter((one) => !hasIt(one)), members)
    })
  }

  #note(one: Process, signal: NodeJS.Signals = this.#signal): void {
    if (!ignores(one, signal)) this.reached.add(identify(one))
  }

  /** The note comes first, since a program may ignore further signals while it stops. */
  #signalOne(one: Process): void {
    this.#note(one)
    if (!signalProcess(one.pid, this.#signal)) this.reached.delete(identify(one))
  }

  #resume(some: Processes): void {
    for (const one of some) if (this.#suspended.delete(one.pid)) resume(one)
  }

  #sendEach(receivers: Processes, members: Processes): Effect.Effect<void> {
    return Effect.forEach(receivers, (one) =>
      mayStop(this.#signal) && mayTrap(one, this.#signal)
        ? Effect.scoped(this.#watchTrap(one, members))
        : Effect.sync(() => this.#signalOne(one)), { discard: true })
  }

  /** Counts until the condition holds twice in a row, since one count does not see all processes at the same moment. */
  #settle(isSettled: (members: Processes) => boolean): Effect.Effect<Processes> {
    return Effect.gen({ self: this }, function*() {
      const deadline = performance.now() + settleMs
      for (let times = 0;; yield* Effect.sleep(pollMs)) {
        const members = yield* Effect.map(this.#count, (census) => census.members)
        times = isSettled(members) ? times + 1 : 0
        if (times === 2 || performance.now() > deadline) return members
      }
    })
  }

  /** Suspends the programs until the scope ends, and returns those with which that has worked. */
  #suspend(script: Process, programs: Processes): Effect.Effect<Processes, never, Scope.Scope> {
    return Effect.gen({ self: this }, function*() {
      yield* Effect.addFinalizer(() => Effect.sync(() => this.#resume(programs)))
      // With `set -m`, each job has a group of its own, and the shell would stop waiting for a suspended child.
      const watched = programs.filter((one) =>
        (one.group === script.group || one.parent !== script.pid) && signalProcess(one.pid, "SIGSTOP")
      )
      for (const { pid } of watched) this.#suspended.add(pid)
      yield* this.#settle((now) => now.filter(isAmong(watched)).every(({ state }) => state === "suspended"))
      return watched
    })
  }

  #watchTrap(script: Process, members: Processes): Effect.Effect<void, never, Scope.Scope> {
    return Effect.gen({ self: this }, function*() {
      const jobs = listJobs(script, members)
      const programs = chooseReceivers(jobs, members, "SIGTERM")
      const watched = yield* this.#suspend(script, programs)
      const newest = jobs.slice(-1).filter((job) => job.readStreams() !== undefined && !isInBackground(job))
      const foreground = chooseReceivers(newest, members, "SIGTERM").filter(isAmong(watched))
      const isStop = isStopSignal(this.#signal)
      let served: Processes = []

      /** The script, the commands of its trap, and the launchers between it and the programs. */
      const selectSenders = (now: Processes): Processes =>
        selectDescendants(now.filter((one) => !isAmong(programs)(one)), isAmong([script, ...jobs]))
      const awaitReaction = Effect.map(
        this.#settle((now) => ![...selectSenders(now), ...now.filter(isAmong(served))].some(isRunning)),
        (now): Reaction => {
          const senders = selectSenders(now)
          if (!senders.some(isAmong([script]))) return "ended"
          const hasSignalled = watched.some((one) => !isAmong(served)(one) && listPending(one).length > 0)
          return hasSignalled || !senders.every(isAmong(members)) ? "acted" : "none"
        }
      )

      // Only bash's trap for its own end runs beside a job in the foreground.
      const besideTrap = hasExitTrap(script) ? foreground : []
      this.#signalOne(script)
      this.#resume([script])
      let reaction = yield* awaitReaction
      // The trap may wait behind the job in the foreground, such as `sleep` in a loop, and then signal the others.
      if (reaction === "none" && isStop && foreground.length > 0 && foreground.length < watched.length) {
        yield* this.#sendEach(served = foreground, members)
        this.#resume(served)
        reaction = yield* awaitReaction
      }
      const missed = { ended: programs, acted: besideTrap, none: watched }[reaction]
      for (const one of watched) for (const signal of listPending(one).filter(mayStop)) this.#note(one, signal)
      // A script among the jobs gets its pending signal again, so that its own trap is watched too.
      const receivers = programs.filter((one) => !isAmong(served)(one)).filter((one) => {
        const pending = listPending(one)
        return pending.length > 0 ? pending.includes(this.#signal) : isStop && isAmong(missed)(one)
      })
      yield* this.#sendEach(receivers, members)
    })
  }
}
