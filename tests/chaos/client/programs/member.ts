/**
 * A service that puts a load on its own node: `member.ts SETUP_AS_JSON FLAGS`. The load begins with the first message,
 * a `MemberRequest`.
 */
import { DistKv } from "distkv"
import { Effect, FiberSet } from "effect"
import { once } from "node:events"
import { callDirectly, callOverHttp, callOverRedis, runCounting } from "./Counting.ts"
import type { MemberRequest } from "./Record.ts"
import { announceStart, prefix, repeatStep, runLoad, timeCall } from "./Recorder.ts"
import { Store, writeReadyFile } from "./ServiceNode.ts"
import { runHolder } from "./Workers.ts"

type Kv = DistKv["Service"]

const countEachWay = Effect.fnUntraced(function*(kv: Kv) {
  const ways = [callDirectly(kv), callOverHttp(), yield* Effect.promise(callOverRedis)]
  yield* Effect.all([runHolder(kv), ...ways.map(runCounting)], { concurrency: "unbounded" })
})

/** Begins calls at a fixed rate, as requests would, so that a slow call delays no other. */
const callBetweenBlocks = Effect.fnUntraced(function*(kv: Kv, { blockMs, blocksAt }: MemberRequest) {
  const block = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, blockMs)
  const [key, calls] = [`${prefix}key`, yield* FiberSet.make()]
  yield* kv.set(key, "x")
  for (const at of blocksAt) setTimeout(block, at - Date.now())
  const begin = (name: string, call: Effect.Effect<unknown, unknown>) =>
    FiberSet.run(calls, Effect.ignore(timeCall(name, call)))
  yield* repeatStep(25, (turn) => turn % 2 === 0 ? begin("set", kv.set(key, "x")) : begin("get", kv.get(key)))
  yield* FiberSet.awaitEmpty(calls)
}, Effect.scoped)

const serve = Effect.gen(function*() {
  const kv = yield* DistKv
  const first = once(process, "message")
  yield* writeReadyFile
  const [request] = (yield* Effect.promise(() => first)) as [MemberRequest]
  const load = request.blocksAt.length > 0 ? callBetweenBlocks(kv, request) : countEachWay(kv)
  yield* Effect.promise(() => runLoad(Effect.andThen(announceStart, load), Effect.void))
  return yield* kv.stopped
})

await Effect.runPromise(Effect.provide(serve, Store))
