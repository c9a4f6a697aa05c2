/** What Effect's key-value store, cache and rate limiter keep. */
import { DistKvKeyValueStore, DistKvPersistence, DistKvRateLimiter } from "@distkv/effect"
import { Duration, Effect, Layer } from "effect"
import { KeyValueStore, Persistence, RateLimiter } from "effect/persistence"
import assert from "node:assert/strict"
import { farMs, type Part, type Subject } from "../Subject.ts"

const layer = Layer.mergeAll(DistKvKeyValueStore.layer(), DistKvPersistence.layerBacking(), DistKvRateLimiter.layer())

const withStores = <E, R>(effect: Effect.Effect<void, E, R>) => Effect.scoped(Effect.provide(effect, layer))

const makeCache = Persistence.BackingPersistence.use((backing) => backing.make("cache"))

/** Takes all tokens of the longest window. */
const consume = (part: Part) =>
  RateLimiter.RateLimiter.use((limiter) => limiter.consume({ key: part, limit: 2, window: farMs, tokens: 2 }))

export const subject: Subject = {
  write: ({ run }, part) =>
    run(withStores(Effect.gen(function*() {
      yield* (yield* KeyValueStore.KeyValueStore).set(part, "stored")
      yield* (yield* makeCache).set(part, { n: 1 }, Duration.millis(farMs))
      yield* consume(part)
    }))),

  check: ({ run }, part) =>
    run(withStores(Effect.gen(function*() {
      assert.equal(yield* (yield* KeyValueStore.KeyValueStore).get(part), "stored")
      assert.deepEqual(yield* (yield* makeCache).get(part), { n: 1 })
      assert.equal((yield* Effect.flip(consume(part))).reason._tag, "RateLimitExceeded")
    })))
}
