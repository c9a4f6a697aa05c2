/** I252: the same mistakes with Effect. Only this package reaches nodes, threads, clients and jobs alike. */
import { RemoteDistKv } from "@distkv/client"
import { Collection, Counter, DistKv, DistKvLayer, Transaction } from "@distkv/core"
import { DistKvKeyValueStore, DistKvPersistence, DistKvRateLimiter } from "@distkv/effect"
import { CronJob, JobQueue } from "@distkv/jobs"
import { ServerLayer } from "@distkv/server"
import { Effect, Fiber, Latch, Layer, Schema, type Scope, Stream } from "effect"
import { KeyValueStore, Persistence, RateLimiter } from "effect/persistence"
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

type Call = Effect.Effect<unknown, unknown, DistKv | Scope.Scope>

const makeMistakes = Effect.fnUntraced(function*(kv: DistKv["Service"]) {
  const [numbers, mails] = [yield* Collection.make("w/", Schema.Int), yield* JobQueue.make("mails", Schema.String)]
  const declare = CronJob.start("yearly", "0 0 1 1 *", () => Effect.void)
  const schedule = yield* declare
  // All of them are made before their transaction.
  const slips: ReadonlyArray<readonly [RegExp, Call]> = [
    [/writes "w\/a".*Use tx.*Transaction\.outside/, kv.set("w/a", "1")],
    [/writes "w\/b"/, numbers.set("b", 1)],
    [/writes "w\/c"/, numbers.update("c", (n) => n + 1, { initial: 0 })],
    [/writes "w\/d"/, Counter.increment("w/d")],
    [/writes "w\/e"/, kv.withLock("w")(kv.set("w/e", "1"))],
    [/writes "w\/f"/, Effect.forkChild(kv.set("w/f", "1"))],
    [/changes the queue "mails"/, mails.resume],
    [/"mails".*tx\.add/, mails.add("hello")],
    [/another transaction/, Transaction.run((inner) => inner.set("w/g", "1"))],
    [/grants a lease/, kv.lease({ ttl: "1h" })],
    [/grants a lease/, kv.leases.grant({ ttl: "1h" })],
    [/takes a lock/, kv.lock("w")],
    [/campaigns/, kv.election("w").campaign("me")],
    [/campaigns/, kv.whileLeader("w")(Effect.void)],
    [/declares a schedule/, declare],
    [/changes a schedule/, schedule.runNow],
    [/reads "w\/own".*lose an update/, numbers.get("own")],
    [/reads "w\/own"/, Stream.runDrain(kv.entries({ prefix: "w/o" }))]
  ]
  for (const [pattern, slip] of slips) {
    const refusal = yield* Effect.flip(run(function*(tx) {
      yield* Effect.ignore(slip)
      yield* tx.set("w/own", "1")
    }))
    assert.include(refusal, { _tag: "InvalidRequest", applied: "no" })
    assert.match(String(refusal), pattern)
  }
  assert.deepStrictEqual([(yield* numbers.list()).entries, (yield* mails.counts).waiting], [[], 0])
})

const adapters = Layer.mergeAll(
  DistKvKeyValueStore.layer(),
  DistKvPersistence.layerBacking(),
  DistKvRateLimiter.layer()
)

const useAdapters = Effect.gen(function*() {
  yield* KeyValueStore.KeyValueStore.use((store) => store.set("a", "1"))
  yield* (yield* (yield* Persistence.BackingPersistence).make("cache")).set("a", {}, undefined)
  yield* (yield* RateLimiter.RateLimiter).consume({ key: "a", limit: 100, window: "1 minute" })
})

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
    yield* Transaction.outside(kv.set("q/audit", "1"))
    yield* Effect.provide(useAdapters, adapters)
    yield* Effect.provide(Effect.andThen(Counter.increment("q/a"), Transaction.run((own) => own.delete("q/a"))), other)
    yield* kv.withLock("q")(Effect.all([tx.get("q/a"), tx.list({ prefix: "w/", limit: 1 })]))
    yield* Effect.all([tx.set("q/a", "1", { keepLease: true }), tx.delete("w/h")])
    fibers.push(yield* Effect.forkScoped(ended.whenOpen(kv.set("q/later", "1"))))
  })
  yield* Transaction.run(() => Effect.andThen(ended.open, Fiber.joinAll(fibers)))
})

// fails-with: tx-refuses-after-its-run
it.for(Object.entries(kinds))("%s: each mistake is refused, and nothing else is", async ([_, makeLayer]) => {
  const { entries } = await DistKv.use((kv) =>
    Effect.andThen(Effect.all([makeMistakes(kv), makeNoMistake(kv)]), kv.list({ prefix: "q/" }))
  ).pipe(
    Effect.scoped,
    Effect.provide(await makeLayer()),
    Effect.runPromise
  )
  assert.deepStrictEqual(entries.map(({ key }) => key), ["q/a", "q/audit", "q/job", "q/later"])
})
