import { NoLeader } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect, Layer, Random } from "effect"
import { RateLimiter } from "effect/persistence"
import { TestClock } from "effect/testing"
import { DistKvRateLimiter } from "../src/index.ts"
import { awkwardNames, build, connect, keysBelow, type Kv, over } from "./Processes.ts"
import { freshPrefix, stores } from "./Stores.ts"

type Store = RateLimiter.RateLimiterStore["Service"]

const all = stores()
const refillRate = Duration.millis(100)

/** The store's operations on one key, with a token every 100 ms. */
const callsOf = (store: Store, key = "k") => ({
  window: (tokens: number, limit?: number) => store.fixedWindow({ key, tokens, limit, refillRate }),
  bucket: (tokens: number, allowOverflow = false) =>
    store.tokenBucket({ key, tokens, limit: 5, refillRate, allowOverflow }),
  adaptive: Effect.map(
    store.adaptiveConsume({ key, tokens: 1, fallbackLimit: 5, fallbackWindow: Duration.seconds(1) }),
    ({ delay, epoch, phase }) => [phase, epoch, Math.round(Duration.toMillis(delay) * 100) / 100] as const
  ),
  feedback: (epoch: number, ms: number | undefined, status = 429) =>
    store.adaptiveFeedback({ key, epoch, tokens: 1, status, retryAfter: ms === undefined ? ms : Duration.millis(ms) })
})

const laws = (layer: Layer.Layer<RateLimiter.RateLimiterStore>): void => {
  const store = build(RateLimiter.RateLimiterStore, layer)
  const calls = Effect.map(store, (store) => callsOf(store))

  it.effect("opens a window at the first admission, and changes nothing for a refusal", () =>
    Effect.gen(function*() {
      const { window } = yield* calls
      assert.deepStrictEqual(yield* Effect.all([window(0, 5), window(6, 5), window(1, 0)]), [[0, 0], [6, 0], [1, 0]])
      yield* TestClock.adjust(50)
      assert.deepStrictEqual(yield* window(3, 5), [3, 500])
      yield* TestClock.adjust(499)
      assert.deepStrictEqual(yield* Effect.all([window(3, 5), window(2, 5), window(1, 5)]), [[6, 1], [5, 1], [6, 1]])
      yield* TestClock.adjust(1)
      assert.deepStrictEqual(yield* window(1, 5), [1, 500])
    }))

  it.effect("extends a window without a limit for each token", () =>
    Effect.gen(function*() {
      const { window } = yield* calls
      assert.deepStrictEqual(yield* window(2), [2, 200])
      yield* TestClock.adjust(150)
      assert.deepStrictEqual(yield* window(7.5), [9.5, 800])
    }))

  it.effect("refills a bucket by whole intervals, and keeps fractions of tokens", () =>
    Effect.gen(function*() {
      const { bucket } = yield* calls
      assert.deepStrictEqual(yield* bucket(4.5), [0.5, 0])
      yield* TestClock.adjust(230)
      assert.deepStrictEqual(yield* bucket(1), [1.5, 30])
      yield* TestClock.adjust(70)
      assert.deepStrictEqual(yield* bucket(0), [2.5, 0])
      yield* TestClock.adjust(1234)
      assert.deepStrictEqual(yield* bucket(1), [4, 0])
    }))

  it.effect("stores a bucket's debt only if overflow is allowed", () =>
    Effect.gen(function*() {
      const { bucket } = yield* calls
      assert.deepStrictEqual(yield* Effect.all([bucket(7), bucket(7, true), bucket(1), bucket(1)]), [[-2, 0], [-2, 0], [
        -3,
        0
      ], [-3, 0]])
    }))

  it.effect("counts only a 429 with Retry-After and the current epoch", () =>
    Effect.gen(function*() {
      const { adaptive, feedback } = yield* calls
      yield* Effect.all([feedback(0, 100, 503), feedback(0, undefined), feedback(1, 100)])
      assert.deepStrictEqual(yield* adaptive, ["inactive", 0, 0])
      yield* Effect.all([feedback(0, 300), feedback(0, 100), feedback(1, 900)])
      assert.deepStrictEqual(yield* adaptive, ["cooldown", 0, 300])
      yield* feedback(0, Infinity)
      assert.deepStrictEqual(yield* adaptive, ["cooldown", 0, 3_600_000])
    }))

  it.effect("learns a server's rate, paces calls by it, and forgets it", () =>
    Effect.gen(function*() {
      const { adaptive, feedback } = yield* calls
      yield* Effect.andThen(feedback(0, 100), TestClock.adjust(100))
      for (let call = 0; call < 3; call++) assert.deepStrictEqual(yield* adaptive, ["learning", 1, 0])
      yield* Effect.andThen(TestClock.adjust(400), feedback(1, 600))
      for (const delay of [600, 600, 1600]) assert.deepStrictEqual(yield* adaptive, ["learned", 2, delay])
      yield* feedback(2, 50)
      assert.deepStrictEqual(yield* adaptive, ["cooldown", 2, 50])
      yield* TestClock.adjust(60_050)
      assert.deepStrictEqual(yield* adaptive, ["inactive", 0, 0])
    }))

  it.effect("keeps keys and algorithms apart", () =>
    Effect.gen(function*() {
      const shared = yield* store
      for (const key of awkwardNames) {
        const { bucket, window } = callsOf(shared, key)
        assert.deepStrictEqual(yield* Effect.all([window(1, 5), bucket(1)]), [[1, 500], [4, 0]])
      }
    }))
}

const limiterOn = (kv: Kv, prefix: string) =>
  build(RateLimiter.RateLimiter, over(kv, DistKvRateLimiter.layer({ prefix })))
const freshStore = Layer.suspend(() => DistKvRateLimiter.layerStore({ prefix: freshPrefix() }))
const algorithms = ["fixed-window", "token-bucket"] as const

describe("Effect's rate limiter in memory", () => {
  laws(RateLimiter.layerStoreMemory)
})

describe.each(all)("the rate limiter on $name", (store) => {
  laws(Layer.provide(freshStore, store.layer))

  it.effect.each(algorithms)(
    "admits exactly the limit from two processes, in shared commits: %s",
    (algorithm) =>
      Effect.gen(function*() {
        const [kv, other] = yield* connect(store)
        const prefix = freshPrefix()
        const limiters = [yield* limiterOn(kv, prefix), yield* limiterOn(other, prefix)]
        const calls = limiters.map(({ consume }) => consume({ algorithm, key: "k", limit: 150, window: "15 minutes" }))
        const outcomes = yield* Effect.forEach(
          calls.flatMap((call) => Effect.replicate(call, 100)),
          (call) => Effect.match(call, { onSuccess: () => "admitted", onFailure: ({ reason }) => reason._tag }),
          { concurrency: "unbounded" }
        )
        assert.deepStrictEqual(outcomes.toSorted(), [
          ...Array(50).fill("RateLimitExceeded"),
          ...Array(150).fill("admitted")
        ])
        const before = (yield* kv.list({ prefix })).entries[0]!
        assert.isBelow(before.version, 50)
        yield* Effect.forEach(calls, (call) => Effect.flip(call))
        const after = yield* kv.get(before.key)
        assert.deepStrictEqual([after.version, after.ttl], [before.version, 16 * 60_000])
      })
  )
})

describe("the rate limiter", () => {
  const request = { key: "k", limit: 1, window: "1 second" } as const

  it.effect.each([1, 2, 3])(
    "answers random calls as Effect's own store does (seed %i)",
    (seed) =>
      Effect.gen(function*() {
        const ours = callsOf(yield* build(RateLimiter.RateLimiterStore, Layer.provide(freshStore, all[0].layer)))
        const model = callsOf(yield* build(RateLimiter.RateLimiterStore, RateLimiter.layerStoreMemory))
        for (let step = 0; step < 150; step++) {
          yield* TestClock.adjust(yield* Random.choice([0, 0, 7, 31, 100, 457, step % 5 === 0 ? 60_300 : 0]))
          const tokens = yield* Random.choice([0, 0.25, 1, 1, 2, 6, -1])
          const waits = yield* Random.nextBoolean
          const retryAfter = yield* Random.choice([undefined, undefined, undefined, undefined, 0, 211])
          const run = ({ adaptive, bucket, feedback, window }: typeof ours) =>
            Effect.all([
              window(tokens, waits ? undefined : 5),
              bucket(tokens, waits),
              Effect.tap(adaptive, ([, epoch]) => feedback(epoch, retryAfter))
            ])
          assert.deepStrictEqual(yield* run(ours), yield* run(model), `step ${step}`)
        }
      }).pipe(Random.withSeed(seed))
  )

  it.effect.each(algorithms)(
    "takes an infinite limit or window, and refuses NaN tokens: %s",
    (algorithm) =>
      Effect.gen(function*() {
        const [kv] = yield* connect(all[0])
        const prefix = freshPrefix()
        const { consume } = yield* limiterOn(kv, prefix)
        yield* consume({ ...request, algorithm, limit: Infinity })
        assert.include((yield* Effect.flip(consume({ ...request, algorithm, tokens: NaN }))).message, "finite")
        assert.deepStrictEqual(yield* keysBelow(kv, prefix), [])
        const once = consume({ ...request, algorithm, window: Duration.infinity })
        yield* Effect.andThen(once, TestClock.adjust("1000 days"))
        assert.deepStrictEqual((yield* Effect.flip(once)).reason._tag, "RateLimitExceeded")
      })
  )

  it.effect("fails with the store's error as cause, and names an entry that it cannot read", () =>
    Effect.gen(function*() {
      const [kv] = yield* connect(all[0])
      const cause = new NoLeader({ message: "no leader" })
      const cutOff = yield* limiterOn({ ...kv, modify: () => Effect.fail(cause) }, "foreign/")
      assert.strictEqual((yield* Effect.flip(cutOff.consume(request))).reason.cause, cause)
      yield* kv.set("foreign/window/k", "text")
      const { consume } = yield* limiterOn(kv, "foreign/")
      assert.include((yield* Effect.flip(consume(request))).message, '"foreign/window/k" is not a rate limit')
    }))
})
