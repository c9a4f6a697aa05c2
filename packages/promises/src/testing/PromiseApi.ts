/** Runs a service that uses Promises on a simulated node, with the same `kv` that `open` makes. */
import { DistKv as ServiceKey } from "@distkv/core/internal/contract"
import { defaultShutdownMs } from "@distkv/jobs/internal"
import { type Api, isProgrammingError } from "@distkv/simulator/internal/explore"
import { Effect } from "effect"
import { surroundingsKey } from "../adapters/Surroundings.ts"
import { isolateWork } from "../running/KeepAlive.ts"
import { Runner } from "../running/Runner.ts"
import { Task } from "../running/Task.ts"
import { makeSurroundings, makeTwin } from "../starting/Start.ts"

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

export const promiseApi: Api = {
  checkService: (service) =>
    typeof service === "function" ? null : `service must be a function such as (kv) => makeShop(kv); ${otherEntry}`,
  start: Effect.fnUntraced(function*(service, node) {
    const context = yield* Effect.context()
    const fork = Effect.runForkWith(context)
    const runner = new Runner(fork, fork)
    const kv = makeTwin({ kv: yield* ServiceKey, direct: null, url: null }, runner, new Task(fork, undefined))
    Object.defineProperty(kv, surroundingsKey, { value: makeSurroundings(context, runner) })
    yield* Effect.addFinalizer(() => stopWorkers(runner))
    return yield* call("service", () => (service as (...args: ReadonlyArray<unknown>) => unknown)(kv, node))
  }),
  call,
  isDefect: isProgrammingError,
  // A fiber's error rejects a Promise, which the service may catch. If it does not, the run fails there.
  isFiberDefect: () => false,
  beginRun: isolateWork
}
