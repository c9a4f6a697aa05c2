import { NoLeader } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Array as Arr, Deferred, Duration, Effect, Fiber, Layer, Random, Result } from "effect"
import { CircuitBreaker } from "effect/persistence"
import { TestClock } from "effect/testing"
import { DistKvCircuitBreaker } from "../src/index.ts"
import { awkwardNames, build, connect, type Kv, over } from "./Processes.ts"
import { freshPrefix, stores } from "./Stores.ts"

const all = stores()
const [memory] = all

type Options = Partial<Parameters<typeof DistKvCircuitBreaker.layer>[0]>

const makeBreaker = Effect.fnUntraced(function*(kv: Kv, options: Options) {
  const layer = DistKvCircuitBreaker.layer({
    tripPolicy: CircuitBreaker.consecutive(2),
    openDuration: 1000,
    ...options
  })
  const breaker = yield* build(CircuitBreaker.CircuitBreaker, over(kv, layer))
  /** Returns "ran", or the reason of the rejection. */
  const call = <E>(body: Effect.Effect<unknown, E>, key = "k") =>
    breaker.execute(Effect.as(body, "ran"), { key }).pipe(
      Effect.catch((error) =>
        Effect.succeed(error instanceof CircuitBreaker.CircuitBreakerError ? error.reason._tag : "ran")
      )
    )
  return {
    call,
    succeed: call(Effect.void),
    fail: call(Effect.fail("down")),
    state: Effect.map(breaker.state("k"), ({ _tag }) => _tag),
    /** Starts a call, and returns the effect that lets it fail. */
    hold: Effect.gen(function*() {
      const [started, done] = [yield* Deferred.make<void>(), yield* Deferred.make<void, string>()]
      const fiber = yield* Effect.forkChild(
        call(Effect.andThen(Deferred.succeed(started, undefined), Deferred.await(done)))
      )
      yield* Deferred.await(started)
      return { fail: Effect.andThen(Deferred.fail(done, "down"), Fiber.join(fiber)) }
    })
  }
})

describe.each(all)("a circuit that two processes share on $name", (store) => {
  it.effect("opens for both, admits one probe, and closes for both", () =>
    Effect.gen(function*() {
      const prefix = freshPrefix()
      const [kv, other] = yield* connect(store)
      const [a, b] = [yield* makeBreaker(kv, { prefix }), yield* makeBreaker(other, { prefix })]
      assert.deepStrictEqual(yield* Effect.all([a.fail, b.fail, a.succeed]), ["ran", "ran", "CircuitOpen"])
      yield* TestClock.adjust(1000)
      let left = 20
      const allAnswered = yield* Deferred.make<void>()
      const answered = Effect.suspend(() => --left === 0 ? Deferred.succeed(allAnswered, undefined) : Effect.void)
      const calls = Arr.makeBy(left, (i) =>
        (i % 2 === 0 ? a : b).call(Effect.andThen(answered, Deferred.await(allAnswered))).pipe(Effect.tap(answered)))
      const results = yield* Effect.all(calls, { concurrency: "unbounded" })
      assert.deepStrictEqual(results.toSorted(), [...Arr.replicate("CircuitHalfOpen", 19), "ran"])
      assert.deepStrictEqual([yield* a.state, yield* b.state], ["Closed", "Closed"])
    }))
})

describe("a circuit", () => {
  const policies = [CircuitBreaker.consecutive(2), CircuitBreaker.rate({ threshold: 0.5, size: 4, minimumCalls: 3 })]

  // All times are multiples of 100 ms, so the store's slack of 50 ms makes no difference.
  it.effect.each(policies)(
    "answers random calls like Effect's store in memory ($_tag)",
    (tripPolicy) =>
      Effect.gen(function*() {
        const options = { prefix: freshPrefix(), idleTimeToLive: 750, probeLease: "1 day" } as const
        const [kv] = yield* connect(memory)
        const layers = [over(kv, DistKvCircuitBreaker.layerStore(options)), CircuitBreaker.layerStoreMemory(options)]
        const both = yield* Effect.forEach(layers, (layer) => build(CircuitBreaker.CircuitBreakerStore, layer))
        const running: Array<ReadonlyArray<number>> = []
        const seen = new Set<string>()
        const expectSame = ([own, expected]: ReadonlyArray<unknown>) => {
          assert.deepStrictEqual(own, expected)
          seen.add(JSON.stringify(own, ["_tag", "from", "to", "probing", "transition"]))
        }
        for (let step = 0; step < 800; step++) {
          const dice = yield* Random.next
          if (dice < 0.25) yield* TestClock.adjust(yield* Random.choice([100, 100, 200, 300, 700, 800]))
          else if (dice < 0.6 || running.length === 0) {
            const results = yield* Effect.forEach(both, (store) => Effect.result(Effect.scoped(store.admit("k"))))
            expectSame(results.map(Result.match({
              onSuccess: (admission) => ({ ...admission, generation: 0 }),
              onFailure: ({ reason }) => JSON.parse(JSON.stringify(reason))
            })))
            if (results.every(Result.isSuccess)) running.push(results.map(({ success }) => success.generation))
          } else {
            const [generations] = running.splice(-Math.min(running.length, dice < 0.9 ? 1 : 2), 1)
            const outcome = yield* Random.choice(["Success", "Success", "Failure", "Failure", "Ignored"] as const)
            const call = { key: "k", outcome, tripPolicy, openFor: Duration.millis(yield* Random.choice([100, 900])) }
            expectSame(
              yield* Effect.forEach(both, (store, i) => store.record({ ...call, generation: generations![i]! }))
            )
          }
          expectSame(yield* Effect.forEach(both, (store) => store.state("k")))
        }
        assert.isAtLeast(seen.size, 11)
      }).pipe(Random.withSeed(1))
  )

  it.effect("keeps a slow probe, and replaces one whose process is cut off", () =>
    Effect.gen(function*() {
      const [kv] = yield* connect(memory)
      const options = { prefix: freshPrefix(), probeLease: 3000 }
      let renewed = yield* Deferred.make<void>()
      let isCutOff = false
      const modify: Kv["modify"] = (key, f) =>
        isCutOff ? Effect.never : Effect.tap(kv.modify(key, f), () => Deferred.succeed(renewed, undefined))
      const [a, b] = [yield* makeBreaker({ ...kv, modify }, options), yield* makeBreaker(kv, options)]
      yield* Effect.all([a.fail, a.fail, TestClock.adjust(1000)])
      const probe = yield* a.hold
      for (let second = 0; second < 5; second++) {
        renewed = yield* Deferred.make<void>()
        yield* Effect.all([TestClock.adjust(1000), Deferred.await(renewed)])
        assert.strictEqual(yield* b.succeed, "CircuitHalfOpen")
      }
      isCutOff = true
      yield* TestClock.adjust(3000)
      assert.strictEqual(yield* b.succeed, "ran")
      isCutOff = false
      yield* Effect.all([probe.fail, b.fail])
      assert.strictEqual(yield* b.state, "Closed")
    }))

  it.effect.each(policies)("writes nothing while it is healthy ($_tag)", (tripPolicy) =>
    Effect.gen(function*() {
      const [kv] = yield* connect(memory)
      const prefix = freshPrefix()
      const { succeed } = yield* makeBreaker(kv, { prefix, tripPolicy })
      const run = Effect.andThen(Effect.replicateEffect(Effect.delay(succeed, 0), 5), kv.get(`${prefix}k`))
      const { modRevision, ttl } = yield* run
      yield* TestClock.adjust("1 minute")
      assert.deepStrictEqual([(yield* run).modRevision, ttl! > 3_600_000], [modRevision, true])
    }))

  it.effect("keeps any keys apart, and can stay open for ever", () =>
    Effect.gen(function*() {
      const [kv] = yield* connect(memory)
      const { call } = yield* makeBreaker(kv, { prefix: freshPrefix(), openDuration: Duration.infinity })
      for (const key of awkwardNames) {
        const results = yield* Effect.replicateEffect(call(Effect.fail("down"), key), 3)
        assert.deepStrictEqual(results, ["ran", "ran", "CircuitOpen"])
      }
    }))

  it.effect("reports an outage and a foreign entry, with their causes", () =>
    Effect.gen(function*() {
      const [kv] = yield* connect(memory)
      const prefix = freshPrefix()
      const outage = new NoLeader({ message: "no leader" })
      const admitOn = (view: Kv) =>
        CircuitBreaker.CircuitBreakerStore.use((store) => Effect.flip(store.admit("k"))).pipe(
          Effect.provide(Layer.fresh(over(view, DistKvCircuitBreaker.layerStore({ prefix }))))
        )
      assert.propertyVal((yield* admitOn({ ...kv, modify: () => Effect.fail(outage) })).reason, "cause", outage)
      yield* kv.set(`${prefix}k`, "foreign")
      assert.include((yield* admitOn(kv)).message, `"${prefix}k" is not a circuit`)
    }))
})
