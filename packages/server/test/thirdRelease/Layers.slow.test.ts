/** A program of the third release that uses the services, Layers and options that it added to the Effect API. */
import * as Core from "@distkv/core"
import { DistKvCircuitBreaker, DistKvConfigProvider, DistKvRetention } from "@distkv/effect"
import { assert, it } from "@effect/vitest"
import { Config, Effect, Layer, Logger, Option, Schedule, Schema, type Scope, Stream } from "effect"
import { CircuitBreaker } from "effect/persistence"
import { assertMatches } from "../secondRelease/assertMatches.ts"

const onNode = (
  name: string,
  use: (
    kv: Core.DistKv["Service"]
  ) => Generator<Effect.Effect<unknown, unknown, Core.DistKv | Scope.Scope>, void, never>
): void =>
  it.live(name, () =>
    Effect.flatMap(Core.DistKv, Effect.fnUntraced(use)).pipe(
      Effect.scoped,
      Effect.provide(Layer.provideMerge(Core.DistKvLayer.memory, Logger.layer([])))
    ))

onNode("a collection stores typed values", function*(kv) {
  const counts = yield* Core.Collection.make("n/", Schema.FiniteFromString, { format: "text" })
  yield* counts.set("a", 1, { ttl: "1h" })
  assertMatches(yield* counts.update("b", (count) => count + 1, { initial: 1 }), { value: 2 })
  assert.deepStrictEqual(yield* counts.get("a"), Option.some(1))
  const entry = Option.getOrThrow(yield* counts.getEntry("b"))
  const result = yield* kv.txn({
    if: [counts.present("a"), counts.absent("c"), counts.unchanged(entry)],
    then: [counts.op.set("c", 3), counts.op.delete("a"), counts.op.get("b"), counts.op.list()]
  })
  assert.isTrue(result.succeeded)
  assertMatches(yield* counts.list({ limit: 1, count: true }), { entries: [{ value: 2 }], count: 2, next: "b" })
  yield* kv.set(counts.key("d"), yield* counts.encode("d", 4))
  assertMatches(yield* counts.decode(yield* kv.get("n/d")), { key: "d", value: 4 })
  assertMatches(yield* Stream.runCollect(counts.entries({ after: "c" })), [{ value: 4 }])
  const present = yield* Stream.runCollect(Stream.take(counts.watch({ key: "d", initial: true }), 1))
  assertMatches(present, [{ entries: [{ value: 4 }] }])
  assert.deepStrictEqual(yield* (yield* counts.live("b", { awaitReady: true })).get, Option.some(2))
  assert.deepStrictEqual(yield* (yield* counts.liveMap()).get("c"), Option.some(3))
  yield* kv.set(`${counts.prefix}e`, "wrong")
  assert.instanceOf(yield* Effect.flip(counts.get("e")), Core.DecodeFailed)
  assertMatches(yield* counts.delete("e"), { deleted: true })
})

onNode("leases are granted once, by transactions too, and listed in pages", function*(kv) {
  const { session } = yield* kv.openSession()
  const grant = kv.leases.grant({ id: 7, ttl: "1h" }, { idempotencyKey: { session, sequence: 1 } })
  assert.deepStrictEqual(yield* grant, yield* grant)
  yield* kv.txn({ grant: { id: 8, ttl: "1h" }, then: [Core.Op.set("a", "1", { lease: 8 })] })
  assertMatches(yield* kv.leases.list({ after: 7, limit: 1 }), [{ id: 8 }])
  assertMatches(yield* kv.leases.revoke(8, { idempotencyKey: { session, sequence: 2 } }), { deleted: 1 })
})

onNode("a lock names its holder", function*(kv) {
  const lock = yield* Effect.provideService(kv.lock("job"), Core.LockHolder, { host: "shop", pid: 7 })
  assertMatches(JSON.parse(new TextDecoder().decode((yield* kv.get(lock.key)).value)), { host: "shop", pid: 7 })
})

onNode("a configuration waits for the store", function*(kv) {
  yield* kv.set("app/colour", "red")
  const layer = DistKvConfigProvider.layer({ prefix: "app/", awaitReady: true })
  assert.strictEqual(yield* Effect.provide(Config.String("colour"), layer), "red")
})

onNode("a circuit that one breaker has opened is open for another", function*() {
  const options = { prefix: "circuits/", probeLease: "5 seconds", idleTimeToLive: "2 hours" } as const
  const rule = { tripPolicy: CircuitBreaker.consecutive(1), openDuration: "1 hour" } as const
  const call = Effect.flip(CircuitBreaker.CircuitBreaker.use((one) => one.execute(Effect.fail("down"), { key: "k" })))
  assert.strictEqual(yield* Effect.provide(call, DistKvCircuitBreaker.layer({ ...options, ...rule })), "down")
  const other = Layer.provide(CircuitBreaker.layer(rule), DistKvCircuitBreaker.layerStore(options))
  assertMatches(yield* Effect.provide(call, other), { reason: { _tag: "CircuitOpen" } })
})

onNode("retention takes up its work below each prefix alone", function*(kv) {
  const times = { keep: "1d", keepFailedElements: "7 days", interval: 20 } as const
  for (const [clusterPrefix, queuePrefix] of [["runs/", null], [null, "jobs/"]] as const) {
    const { entries } = yield* kv.list({ prefix: clusterPrefix ?? queuePrefix }).pipe(
      Effect.repeat({ until: ({ entries }) => entries.length > 0, times: 3000, schedule: Schedule.spaced(20) }),
      Effect.provide(DistKvRetention.layer({ ...times, clusterPrefix, queuePrefix }))
    )
    assert.isNotEmpty(entries)
  }
})
