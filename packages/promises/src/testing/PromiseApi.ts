/** Runs a service that uses Promises on a simulated node, with the same `kv` that `open` makes. */
import { DistKv as ServiceKey } from "@distkv/core/internal/contract"
import { defaultShutdownMs } from "@distkv/jobs/internal"
import { type Api, currentOwner, isProgrammingError, type ServiceProcess } from "@distkv/simulator/internal/explore"
import { Effect } from "effect"
import { surroundingsKey } from "../adapters/Surroundings.ts"
import type { DistKv } from "../api/DistKv.ts"
import { isolateWork } from "../running/KeepAlive.ts"
import { Runner } from "../running/Runner.ts"
import { Task } from "../running/Task.ts"
import { makeSurroundings, makeTwin } from "../starting/Start.ts"
import type { App, ProgramOptions } from "./App.ts"
import { programs } from "./programs/Current.ts"
import { startProgram, stopProgram } from "./programs/Lifetime.ts"
import { Modules } from "./programs/Modules.ts"
import { noteDecodeFailures } from "./programs/Requests.ts"

const otherEntry = 'for a service that uses Effect, import explore from "distkv/testing"'

const call: Api["call"] = (name, body) =>
  Effect.promise(async () => {
    const result = await body()
    if (Effect.isEffect(result)) throw new TypeError(`${name} has returned an Effect: ${otherEntry}`)
    return result
  })

/** What a stop signal does to the workers of a real store. */
const stopWorkers = ({ workers }: Runner): Effect.Effect<unknown> =>
  Effect.andThen(
    Effect.timeoutOption(Effect.interruptible(Effect.promise(() => workers.drain())), defaultShutdownMs),
    Effect.promise(() => workers.abort())
  )

type StartProgram = (files: ReadonlyArray<string>, options: ProgramOptions) => Promise<App<unknown>>

/** Leads from the `kv` that a service gets to its simulated process. */
export const programStarters: WeakMap<DistKv, StartProgram> = new WeakMap()

const stop = (owner: ServiceProcess, runners: ReadonlyArray<Runner>): Effect.Effect<unknown> => {
  const program = programs.get(owner)
  if (program === undefined) return stopWorkers(runners[0]!)
  return Effect.all([...runners.map(stopWorkers), stopProgram(program)], { concurrency: "unbounded" })
}

const makeStart = (modules: Modules): Api["start"] =>
  Effect.fnUntraced(function*(name, service, node) {
    const context = yield* Effect.context()
    const started = { kv: yield* ServiceKey, direct: null, url: null }
    const owner = currentOwner.getStore() as ServiceProcess
    const fork = noteDecodeFailures(Effect.runForkWith(context))
    const runners: Array<Runner> = []
    const openHandle = (): DistKv => {
      const runner = new Runner(fork, fork)
      runner.unreachableScans = null
      runners.push(runner)
      const handle = makeTwin(started, runner, new Task(fork, undefined))
      return Object.defineProperty(handle, surroundingsKey, { value: makeSurroundings(context, runner) })
    }
    const kv = openHandle()
    programStarters.set(kv, (files, options) => startProgram({ owner, modules, kv, openHandle }, files, options))
    yield* Effect.addFinalizer(() => stop(owner, runners))
    return yield* call(name, () => (service as (...args: ReadonlyArray<unknown>) => unknown)(kv, node))
  })

/** Each exploration has its own, so that it reads a program's files anew. */
export const makePromiseApi = (): Api => ({
  checkService: (service) =>
    typeof service === "function" ? null : `service must be a function such as (kv) => makeShop(kv); ${otherEntry}`,
  start: makeStart(new Modules()),
  call,
  isDefect: isProgrammingError,
  // A fiber's error rejects a Promise, which the service may catch. If it does not, the run fails there.
  isFiberDefect: () => false,
  beginRun: isolateWork
})
