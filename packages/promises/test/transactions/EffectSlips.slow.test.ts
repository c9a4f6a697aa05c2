/** I252: the same mistakes with Effect. Only this package reaches nodes, threads, clients and jobs alike. */
import { RemoteDistKv } from "@distkv/client"
import { Collection, Counter, DistKv, DistKvLayer, Transaction } from "@distkv/core"
import { JobQueue } from "@distkv/jobs"
import { ServerLayer } from "@distkv/server"
import { Array as Arr, Effect, Fiber, Latch, Layer, Logger, Schema, type Scope, Stream } from "effect"
import { assert, it } from "vitest"
import { makeDirectory, openForTest } from "../Stores.ts"

const kinds: Readonly<Record<string, () => Promise<Layer.Layer<DistKv, unknown>>>> = {
  memory: async () => DistKvLayer.memory,
  thread: async () =>
    ServerLayer.layerWithoutHttp({
      dataDir: makeDirectory(),
      raft: { host: "127.0.0.1", port: 0 },
      bootstrap: true,
      thread: true
    }),
  client: async () => {
    const { url } = await openForTest({ dataDir: makeDirectory(), http: { port: 0 }, logLevel: "none" })
    return RemoteDistKv.layer({ endpoints: [url!] })
  }
}

type Body = (tx: Transaction) => Generator<Effect.Effect<unknown, unknown, DistKv | Scope.Scope>, void, never>

const run = (body: Body): Effect.Effect<void, unknown, DistKv | Scope.Scope> =>
  Transaction.run(Effect.fnUntraced(body), { timeout: "60s" })

const makeMistakes = Effect.fnUntraced(function*(kv: DistKv["Service"]) {
  const [numbers, mails] = [yield* Collection.make("w/", Schema.Int), yield* JobQueue.make("mails", Schema.String)]
  const madeBefore = kv.set("w/e", "1")
  yield* run(function*(tx) {
    yield* kv.set("w/a", "1")
    yield* numbers.set("b", 1)
    yield* numbers.update("c", (n) => n + 1, { initial: 0 })
    yield* Counter.increment("w/d")
    yield* madeBefore
    yield* mails.resume
    yield* mails.add("hello")
    yield* Transaction.run((inner) => inner.set("w/f", "1"))
    yield* numbers.get("g")
    yield* Stream.runDrain(kv.entries({ prefix: "w/h" }))
    for (const key of ["w/g", "w/h"]) yield* tx.set(key, "1")
  })
  assert.lengthOf((yield* numbers.list()).entries, 8)
})

const expected = [
  ...Array.from("abcd", (name) => `writes "w/${name}".*Use tx.*EffectSlips`),
  'writes "w/e"',
  'changes the queue "mails"',
  '"mails".*tx.add.*EffectSlips',
  'another transaction, for "w/f".*EffectSlips',
  ...Array.from("gh", (name) => `reads "w/${name}".*lose an update.*EffectSlips`)
]

const makeNoMistake = Effect.fnUntraced(function*(kv: DistKv["Service"]) {
  const [begun, worked, ended] = [Latch.makeUnsafe(), Latch.makeUnsafe(), Latch.makeUnsafe()]
  const [jobs, other] = [
    yield* JobQueue.make("quiet", Schema.String),
    yield* Layer.build(Layer.fresh(DistKvLayer.memory))
  ]
  const fibers: Array<Fiber.Fiber<unknown, unknown>> = [yield* Effect.forkChild(begun.whenOpen(jobs.add("job")))]
  yield* run(function*(tx) {
    yield* jobs.work(() => Effect.andThen(kv.set("q/job", "1"), worked.open))
    yield* Effect.andThen(begun.open, worked.await)
    yield* Effect.provide(Effect.andThen(Counter.increment("q/a"), Transaction.run((own) => own.delete("q/a"))), other)
    yield* kv.withLock("q")(Effect.all([tx.get("q/a"), tx.list({ prefix: "w/", limit: 1 })]))
    yield* Effect.all([tx.set("q/a", "1", { keepLease: true }), tx.delete("w/h")])
    fibers.push(yield* Effect.forkScoped(ended.whenOpen(kv.set("q/later", "1"))))
  })
  yield* Transaction.run(() => Effect.andThen(ended.open, Fiber.joinAll(fibers)))
})

it.for(Object.entries(kinds))("%s: each mistake gets one warning, and nothing else does", async ([_, makeLayer]) => {
  const log: Array<string> = []
  await DistKv.use((kv) => Effect.all([makeMistakes(kv), makeMistakes(kv), makeNoMistake(kv)])).pipe(
    Effect.scoped,
    Effect.provide(await makeLayer()),
    Effect.provide(Logger.layer([Logger.make(({ message }) => log.push(String(message)))])),
    Effect.runPromise
  )
  const warnings = log.filter((line) => line.startsWith("a transaction "))
  assert.lengthOf(warnings, expected.length, warnings.join("\n"))
  for (const [warning, pattern] of Arr.zip(warnings, expected)) assert.match(warning, new RegExp(pattern))
})
