/** `DistKvLayer.memory` under `it.effect`, whose clock moves only when the test adjusts it (I197). */
import { assert, describe, it } from "@effect/vitest"
import { Clock, Context, Effect, Fiber, Layer, Schema, type Scope, Stream } from "effect"
import { TestClock } from "effect/testing"
import { awaitReady, Collection, Counter, DistKv, DistKvLayer, Op } from "../../src/index.ts"
import * as MemoryLogStore from "../../src/ports/MemoryLogStore.ts"
import * as MemoryStateStore from "../../src/ports/MemoryStateStore.ts"
import * as MemoryTransport from "../../src/ports/MemoryTransport.ts"

type Service = DistKv["Service"]
type Call = (kv: Service) => Effect.Effect<unknown, unknown, DistKv | Scope.Scope>

const test = (name: string, call: Call, layer: typeof DistKvLayer.memory = DistKvLayer.memory): void =>
  it.effect(name, () => DistKv.use(call).pipe(Effect.scoped, Effect.provide(layer)), 20_000)

const expectKeys = (kv: Service, ...keys: ReadonlyArray<string>): Effect.Effect<void, unknown> =>
  Effect.map(kv.list(), ({ entries }) => assert.deepStrictEqual<unknown>(entries.map(({ key }) => key), keys))

const together = (call: Effect.Effect<unknown, unknown>): Effect.Effect<unknown, unknown> =>
  Effect.replicateEffect(Effect.replicateEffect(call, 10), 5, { concurrency: 5 })

describe("a first call returns although the clock stands still", () => {
  const timed: Record<string, Call> = {
    "a set with a ttl": (kv) => kv.set("a", "", { ttl: "1m" }),
    "a txn with a ttl": (kv) => kv.txn({ then: [Op.set("a", "", { ttl: "1m" })] }),
    "a counter with a window": () => Counter.increment("a", { window: "1m" })
  }
  const others: Record<string, Call> = {
    "awaitReady": () => awaitReady(),
    "a keep-alive": (kv) => Effect.flatMap(kv.leases.grant({ ttl: "1m" }), ({ id }) => kv.leases.keepAlive(id)),
    "a contended lock": (kv) => together(kv.withLock("a")(kv.set("b", ""))),
    "a lost lock": (kv) =>
      Effect.flatMap(kv.lock("a"), ({ lease, lost }) => Effect.andThen(kv.leases.revoke(lease), lost)),
    "a contended modify": (kv) =>
      Effect.all([together(kv.modify("a", () => [0, { value: "" }])), together(kv.set("a", ""))], { concurrency: 2 }),
    "a live value": (kv) => kv.live("a", Schema.Int, { awaitReady: true }),
    "a lookup in an index that fills in several steps": Effect.fnUntraced(function*(kv) {
      for (const batch of ["a", "b", "c"]) {
        yield* kv.setMany(Array.from({ length: 1000 }, (_, i) => [`users/${batch}${i}`, '{"age":1}']))
      }
      const users = yield* Collection.make("users/", Schema.Unknown, { indexes: { byAge: { on: ["age"] } } })
      assert.strictEqual((yield* users.index.byAge.list({ count: true, limit: 1 })).count, 3000)
    }),
    "a leadership": (kv) => kv.whileLeader("a")(Effect.void)
  }
  for (const [name, call] of Object.entries({ ...timed, ...others })) test(name, call)

  const ports = Layer.mergeAll(MemoryTransport.layerAlone, MemoryLogStore.layer, MemoryStateStore.layer)
  const composed = Layer.provide(DistKvLayer({ start: "bootstrap" }), ports)
  for (const [name, call] of Object.entries(timed)) test(`${name}, on a composed node`, call, composed)
  test(
    "a watch with previous entries, on a composed node",
    (kv) => Stream.runHead(kv.watch({ all: true }, { initial: true, previous: true })),
    composed
  )
})

describe("adjusting the clock", () => {
  test(
    "ends keys, windows and leases exactly at their time",
    Effect.fnUntraced(function*(kv) {
      for (const ttl of [1000, 1007, 60_000, 30 * 86_400_000]) {
        yield* TestClock.adjust(3)
        yield* kv.set("key", "", { ttl })
        yield* kv.set("leased", "", { lease: (yield* kv.leases.grant({ ttl })).id })
        yield* Counter.increment("window", { window: ttl })
        yield* TestClock.adjust(ttl - 1)
        yield* expectKeys(kv, "key", "leased", "window")
        assert.strictEqual((yield* kv.get("key")).expiresInMs, 1)
        yield* TestClock.adjust(1)
        yield* expectKeys(kv)
      }
    })
  )

  test(
    "is the only thing that ends a key",
    Effect.fnUntraced(function*(kv) {
      yield* TestClock.setTime(Date.UTC(2030, 0))
      yield* kv.set("a", "", { ttl: 1 })
      yield* TestClock.withLive(Effect.sleep(250))
      yield* TestClock.setTime(5)
      yield* expectKeys(kv, "a")
      yield* TestClock.setTime(6)
      yield* expectKeys(kv)
    })
  )

  test(
    "lets watches and sleepers see each expiry at its time",
    Effect.fnUntraced(function*(kv) {
      yield* kv.set("a", "", { ttl: 5000 })
      const { revision } = yield* kv.set("b", "", { lease: (yield* kv.leases.grant({ ttl: 9000 })).id })
      const times = yield* kv.watch({ all: true }, { sinceRevision: revision + 1 }).pipe(
        Stream.filter(({ _tag }) => _tag === "Changes"),
        Stream.mapEffect(() => Clock.currentTimeMillis),
        Stream.take(2),
        Stream.runCollect,
        Effect.forkChild
      )
      const sleeper = yield* Effect.forkChild(Effect.delay(expectKeys(kv, "b"), 7000))
      yield* TestClock.adjust("1 hour")
      yield* Fiber.join(sleeper)
      assert.deepStrictEqual(yield* Fiber.join(times), [5000, 9000])
    })
  )

  test(
    "keeps held locks and leases, and ends the wait for a lock",
    Effect.fnUntraced(function*(kv) {
      const lock = yield* kv.lock("lock")
      const lease = yield* kv.lease({ ttl: "5s" })
      yield* kv.set("a", "", { lease: lease.id })
      const lost = yield* Effect.forkChild(Effect.raceFirst(lock.lost, lease.lost))
      const waiter = yield* Effect.forkChild(Effect.flip(kv.lock("lock", { wait: "10m" })))
      yield* TestClock.adjust("365 days")
      assert.strictEqual((yield* Fiber.join(waiter))._tag, "LockTimeout")
      assert.isUndefined(lost.pollUnsafe())
      yield* expectKeys(kv, "a", lock.key)
    })
  )

  test(
    "ends more keys than one log entry may delete",
    Effect.fnUntraced(function*(kv) {
      const keys = Array.from({ length: 5000 }, (_, n) => `k${n}`)
      yield* Effect.forEach(keys, (key) => kv.set(key, "", { ttl: 1000 }), { concurrency: 500 })
      yield* TestClock.adjust(1000)
      yield* expectKeys(kv)
    })
  )

  it.effect("reaches all stores, and leaves the clock as it was when they have closed", () =>
    Effect.gen(function*() {
      const readAdjust = TestClock.testClockWith((clock) => Effect.succeed(Reflect.get(clock, "adjust")))
      const before = yield* readAdjust
      yield* Effect.scoped(Effect.gen(function*() {
        const build = Effect.map(Layer.build(Layer.fresh(DistKvLayer.memory)), Context.get(DistKv))
        const stores = [yield* build, yield* build]
        yield* Effect.scoped(build)
        for (const kv of stores) yield* kv.set("a", "", { ttl: 1000 })
        yield* TestClock.adjust(1000)
        for (const kv of stores) yield* expectKeys(kv)
      }))
      assert.strictEqual(yield* readAdjust, before)
    }))
})
