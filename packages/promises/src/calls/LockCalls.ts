/** The twins of the calls for locks and elections. */
import { type ElectedLeader, electionCalls, type Leadership, type Lock } from "@distkv/core/internal/contract"
import { Effect, Exit, Option, Predicate } from "effect"
import type { DistKv } from "../api/DistKv.ts"
import { DistKvError } from "../api/DistKvError.ts"
import type * as Locks from "../api/Locks.ts"
import { Body, type DescribeEnd, type Thrown } from "../running/Bodies.ts"
import { Readable } from "../running/Entries.ts"
import { closedMeanwhile, type Failure, findFailure, invalid, toError, unwrap } from "../running/Failures.ts"
import { keepAlive } from "../running/KeepAlive.ts"
import type { Runner } from "../running/Runner.ts"
import { splitSignal } from "../running/Signals.ts"
import { iterate } from "../running/Streams.ts"
import type { Task } from "../running/Task.ts"
import { makeHeld } from "./Held.ts"
import { type Service, streamWithoutOptions, withoutOptions } from "./Service.ts"
import { withSlipChecks } from "./SlipChecks.ts"

const describeEnd = (kind: "lock" | "leadership", name: string): DescribeEnd => (event) => ({
  _tag: "LockLost",
  message: `the ${kind} ${JSON.stringify(name)} ${event}`,
  applied: null
})

const pickHolder = ({ guard, key, lease, token, ttl }: Lock | Leadership): Omit<Locks.LockContext, "signal"> => ({
  key,
  lease,
  token,
  ttl,
  guard
})

const pickLeader = (runner: Runner, leadership: Leadership): Omit<Locks.LeaderContext, "signal"> => ({
  ...pickHolder(leadership),
  proclaim: (value, options) => runner.call("write", options, withoutOptions(leadership.proclaim(value)))
})

const checkBody = (call: string, body: unknown): void => {
  if (typeof body !== "function") throw toError(invalid(`the body must be a function: ${call}(name, async () => …)`))
}

/** The result of a call with a body. After a loss, the error that the body then threw is the cause of `LockLost`. */
const conclude = <A>(exit: Exit.Exit<A, Failure>, thrown: Thrown | null): A => {
  if (thrown === null) return unwrap(exit)
  const failure = findFailure(exit)
  if (failure?._tag !== "LockLost") throw thrown.error
  throw toError({ _tag: "LockLost", message: failure.message, applied: null, cause: thrown.error })
}

export const makeLockCalls = (kv: Service, runner: Runner): Pick<DistKv, "lock" | "tryLock" | "withLock"> => {
  const toLock = (name: string, lock: Lock, task: Task): Locks.Lock => ({
    ...pickHolder(lock),
    ...makeHeld(runner, task, lock.lost, describeEnd("lock", name))
  })
  return {
    lock: async (name, options) => toLock(name, ...await runner.acquire(options, (rest) => kv.lock(name, rest))),
    tryLock: async (name, options) => {
      const [lock, task] = await runner.acquire(options, (rest) => kv.tryLock(name, rest))
      if (Option.isSome(lock)) return toLock(name, lock.value, task)
      await task.stop()
      return null
    },
    withLock: async <A>(
      name: string,
      f: (lock: Locks.LockContext) => A | PromiseLike<A>,
      options?: Locks.LockOptions
    ) => {
      checkBody("withLock", f)
      const [signal, rest] = splitSignal(options)
      const task = runner.begin(signal)
      const body = new Body<A>(runner, task, describeEnd("lock", name))
      const exit = await task.run(Effect.suspend(() =>
        kv.withLock(name, rest)((_, lock) =>
          // Once the body has ended by itself, an abort during the release must not hide its result.
          Effect.ensuring(
            body.run((signal) => f({ ...pickHolder(lock), signal })),
            Effect.sync(() => void (task.isInterruptible = false))
          )
        )
      ))
      await task.stop()
      return conclude(exit, await body.takeThrown())
    }
  }
}

class Leader extends Readable implements Locks.ElectedLeader {
  declare readonly key: string
  declare readonly lease: number
  declare readonly token: number
}

const toLeader = (leader: Option.Option<ElectedLeader>): Locks.ElectedLeader | null => {
  if (Option.isNone(leader)) return null
  const { key, lease, token, value } = leader.value
  return Object.assign(new Leader(), { key, lease, token, value })
}

const makeElection = (kv: Service, runner: Runner, name: string, options?: Locks.HoldOptions): Locks.Election => {
  const election = kv.election(name, options)
  const won = new Set<Task>()
  return {
    campaign: async (value, waiting) => {
      const [leadership, task] = await runner.acquire(waiting, (rest) => election.campaign(value, rest))
      won.add(task)
      void task.ended.then(() => won.delete(task))
      const { release, ...held } = makeHeld(runner, task, leadership.lost, describeEnd("leadership", name))
      return { ...pickLeader(runner, leadership), ...held, resign: release }
    },
    leader: async (abortable) => toLeader(await runner.call("read", abortable, withoutOptions(election.leader))),
    observe: (abortable) =>
      iterate(
        runner,
        "endless",
        abortable,
        streamWithoutOptions(election.observe),
        toLeader
      ),
    resign: async () => {
      const tasks = [...won]
      await keepAlive(runner.observe(undefined, () => election.resign))
      await Promise.all(tasks.map((task) => task.stop()))
    }
  }
}

/** The pause after an error, in which another process can take over. */
const pauseAfterError = Effect.sleep("1 second")

const isRefusal = (error: unknown): boolean =>
  error instanceof DistKvError && (error.code === "Unauthorized" || error.code === "Forbidden")

const makeWhileLeader = (kv: Service, runner: Runner): DistKv["whileLeader"] =>
async <A>(
  name: string,
  f: (leadership: Locks.LeaderContext) => A | PromiseLike<A>,
  options?: Locks.WhileLeaderOptions
) => {
  checkBody("whileLeader", f)
  const [signal, given = {}] = splitSignal(options)
  if (!Predicate.isObject(given)) throw toError(invalid("options must be an object"))
  const { onError, ...rest } = given
  if (onError !== undefined && typeof onError !== "function") throw toError(invalid("onError must be a function"))
  const task = runner.begin(signal)
  task.isEndless = true
  const body = new Body<A>(runner, task, describeEnd("leadership", name))
  // The call goes on after a loss, so no caller gets an error that the body throws while it stops.
  const logThrown = Effect.suspend(() => {
    if (task.reason !== null) return Effect.void
    return Effect.flatMap(Effect.promise(() => body.takeThrown()), (thrown) =>
      thrown === null
        ? Effect.void
        : Effect.logWarning(`the leader of ${JSON.stringify(name)} failed while it stopped:`, thrown.error))
  })
  const lead = Effect.suspend(() =>
    kv.whileLeader(name, rest)((_, leadership) =>
      Effect.onInterrupt(body.run((signal) => f({ ...pickLeader(runner, leadership), signal })), () => logThrown)
    )
  )
  try {
    while (true) {
      const exit = await task.run(lead)
      const thrown = await body.takeThrown()
      try {
        return conclude(findFailure(exit) === closedMeanwhile ? Exit.succeed(undefined) : exit, thrown)
      } catch (error) {
        // Another campaign cannot mend wrong arguments, or a node that has stopped.
        if (onError === undefined || (thrown === null && !isRefusal(error))) throw error
        await onError(error)
      }
      await task.run(pauseAfterError)
    }
  } finally {
    await task.stop()
  }
}

export const makeElectionCalls = (kv: Service, runner: Runner): Pick<DistKv, "election" | "whileLeader"> => ({
  election: (name, options) => withSlipChecks(kv, electionCalls, makeElection(kv, runner, name, options)),
  whileLeader: makeWhileLeader(kv, runner)
})
