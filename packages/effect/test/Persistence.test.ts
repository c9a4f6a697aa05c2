import { InvalidRequest } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Array as Arr, Duration, Effect, Layer, Schema } from "effect"
import { Persistable, PersistedCache, Persistence } from "effect/persistence"
import { TestClock } from "effect/testing"
import { DistKvPersistence } from "../src/index.ts"
import { awkwardNames, build, connect, keysBelow, type Kv, over } from "./Processes.ts"
import { freshPrefix, stores } from "./Stores.ts"

const all = stores()
const second = Duration.seconds(1)

const laws = (layer: Layer.Layer<Persistence.BackingPersistence>): void => {
  const backing = build(Persistence.BackingPersistence, layer)
  const open = Effect.flatMap(backing, ({ make }) => make("s"))

  it.effect("returns an object until it is removed", () =>
    Effect.gen(function*() {
      const store = yield* open
      const object = { list: [1, null, "\ud800"], nested: { é: true } }
      yield* store.set("a", object, undefined)
      assert.deepStrictEqual(yield* store.get("a"), object)
      yield* Effect.all([store.remove("a"), store.remove("a")])
      assert.deepStrictEqual(yield* store.get("a"), undefined)
    }))

  it.effect("expires each object exactly at the time of its last set", () =>
    Effect.gen(function*() {
      const store = yield* open
      yield* store.setMany([["a", {}, second], ["b", {}, second], ["c", {}, Duration.days(10_000)]])
      yield* Effect.all([store.set("b", {}, undefined), store.set("d", {}, second)])
      yield* TestClock.adjust(999)
      assert.deepStrictEqual(yield* store.getMany(["a", "b", "c", "d"]), [{}, {}, {}, {}])
      yield* TestClock.adjust(1)
      assert.deepStrictEqual(yield* store.getMany(["a", "b", "c"]), [undefined, {}, {}])
      assert.deepStrictEqual(yield* store.get("d"), undefined)
    }))

  it.effect("keeps length and order of many keys, and the last of equal ones", () =>
    Effect.gen(function*() {
      const store = yield* open
      yield* store.setMany([["0", { n: -1 }, second], ...Arr.makeBy(140, (n) => [`${n}`, { n }, second] as const)])
      const asked = Arr.prepend(Arr.makeBy(150, (n) => 149 - n), 130)
      assert.deepStrictEqual<unknown>(
        yield* store.getMany(Arr.map(asked, String)),
        asked.map((n) => n < 140 ? { n } : undefined)
      )
    }))

  it.effect("keeps stores and keys apart, also when it clears one", () =>
    Effect.gen(function*() {
      const { make } = yield* backing
      const keys = Arr.prepend(awkwardNames, "b/a")
      for (const id of awkwardNames) {
        yield* (yield* make(id)).setMany(Arr.map(keys, (key) => [key, { id, key }, second]))
      }
      yield* (yield* make("a")).clear
      for (const id of awkwardNames) {
        assert.deepStrictEqual<unknown>(
          yield* (yield* make(id)).getMany(keys),
          keys.map((key) => id === "a" ? undefined : { id, key })
        )
      }
    }))
}

const openOn = (kv: Kv, prefix: string) =>
  build(Persistence.BackingPersistence, over(kv, DistKvPersistence.layerBacking({ prefix }))).pipe(
    Effect.flatMap(({ make }) => make("s"))
  )

class Price extends Persistable.Class<{ payload: { item: string } }>()("Price", {
  primaryKey: ({ item }) => item,
  success: Schema.Finite
}) {}

describe("Effect's persistence in memory", () => {
  laws(Persistence.layerBackingMemory)
})

describe.each(all)("persistence on $name", (store) => {
  laws(Layer.provide(Layer.suspend(() => DistKvPersistence.layerBacking({ prefix: freshPrefix() })), store.layer))

  it.effect("shares a PersistedCache between processes", () =>
    Effect.gen(function*() {
      const prefix = freshPrefix()
      let lookups = 0
      const priceOn = (kv: Kv) =>
        PersistedCache.make((_: Price) => Effect.sync(() => ++lookups), { storeId: "s", timeToLive: () => second })
          .pipe(
            Effect.flatMap((cache) => cache.get(new Price({ item: "tea" }))),
            Effect.provide(over(kv, DistKvPersistence.layer({ prefix })))
          )
      const [kv, other] = yield* connect(store)
      assert.deepStrictEqual([yield* priceOn(kv), yield* priceOn(other)], [1, 1])
      assert.deepStrictEqual((yield* kv.get(`${prefix}s/tea`)).ttl, 61_000)
      yield* TestClock.adjust(second)
      assert.deepStrictEqual([yield* priceOn(other), yield* priceOn(kv)], [2, 2])
    }))
})

describe("persistence", () => {
  const open = Effect.gen(function*() {
    const [kv] = yield* connect(all[0])
    const prefix = freshPrefix()
    return { kv, prefix, store: yield* openOn(kv, prefix) }
  })

  it.effect("writes and reads more bytes than one call of the store takes", () =>
    Effect.gen(function*() {
      const { store } = yield* open
      const large = { text: "é".repeat(500_000) }
      const keys = Arr.makeBy(18, String)
      yield* store.setMany(Arr.map(keys, (key) => [key, large, undefined]))
      assert.deepStrictEqual<unknown>(yield* store.getMany(keys), keys.map(() => large))
    }))

  it.effect("clears more entries than one commit deletes", () =>
    Effect.gen(function*() {
      const { kv, prefix, store } = yield* open
      yield* store.setMany(Arr.makeBy(10_001, (n) => [`${n}`, {}, undefined]))
      yield* store.clear
      assert.deepStrictEqual(yield* keysBelow(kv, prefix), [])
    }))

  it.effect.each(["", "{", "[null]", "[null,1]", '["soon",{}]'])(
    "fails get for %j, which getMany misses",
    (text) =>
      Effect.gen(function*() {
        const { kv, prefix, store } = yield* open
        yield* Effect.all([kv.set(`${prefix}s/bad`, text), store.set("good", {}, undefined)])
        assert.include((yield* Effect.flip(store.get("bad"))).message, `${prefix}s/bad`)
        assert.deepStrictEqual(yield* store.getMany(["bad", "good"]), [undefined, {}])
      })
  )

  it.effect("drops the values that a refused write should have replaced", () =>
    Effect.gen(function*() {
      const { store } = yield* open
      const large = ["x".repeat(2 ** 20)]
      yield* store.setMany([["a", {}, second], ["b", {}, second], ["c", {}, second], ["d", {}, second]])
      yield* Effect.flip(store.set("a", large, second))
      yield* Effect.flip(store.setMany([["b", large, second], ["c", { n: 1 }, second]]))
      assert.deepStrictEqual(yield* store.getMany(["a", "b", "c", "d"]), [undefined, undefined, undefined, {}])
    }))

  it.effect("refuses an object that is too large or not JSON", () =>
    Effect.gen(function*() {
      const { store } = yield* open
      assert.instanceOf((yield* Effect.flip(store.set("a", ["x".repeat(2 ** 20)], second))).cause, InvalidRequest)
      assert.deepStrictEqual((yield* Effect.flip(store.set("a", [1n], second)))._tag, "PersistenceError")
      assert.include((yield* Effect.flip(store.set("a", { ids: new Set() }, second))).message, "ids: JSON cannot hold")
    }))
})
