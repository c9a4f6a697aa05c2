import { DistKv, DistKvLayer, InvalidRequest, Overloaded } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Array as Arr, Effect, Layer } from "effect"
import { KeyValueStore } from "effect/persistence"
import { DistKvKeyValueStore, type PrefixOption } from "../src/index.ts"
import { build, connect, type Kv, over } from "./Processes.ts"
import { freshPrefix, stores } from "./Stores.ts"

const utf8 = (text: string): Uint8Array => new TextEncoder().encode(text)

const laws = (layer: Layer.Layer<KeyValueStore.KeyValueStore>): void => {
  const open = build(KeyValueStore.KeyValueStore, layer)

  it.effect("returns text as it was set, and as UTF-8", () =>
    Effect.gen(function*() {
      const store = yield* open
      for (const text of ["", "AQID", "\ufeffmarked", "ÿ😀\0\r\n"]) {
        yield* store.set("k", text)
        assert.deepStrictEqual([yield* store.get("k"), yield* store.getUint8Array("k")], [text, utf8(text)])
      }
    }))

  it.effect("returns bytes as they were set, and as Base64", () =>
    Effect.gen(function*() {
      const store = yield* open
      for (const [bytes, text] of [[utf8(""), ""], [utf8("hi"), "aGk="], [Uint8Array.of(255, 0), "/wA="]] as const) {
        yield* store.set("k", bytes)
        assert.deepStrictEqual([yield* store.getUint8Array("k"), yield* store.get("k")], [bytes, text])
      }
    }))

  it.effect("modifies only keys that exist", () =>
    Effect.gen(function*() {
      const store = yield* open
      const modify = Effect.all([
        store.modify("text", (text) => `${text}!`),
        store.modifyUint8Array("bytes", (bytes) => bytes.toReversed())
      ])
      assert.deepStrictEqual([yield* modify, yield* store.isEmpty], [[undefined, undefined], true])
      yield* Effect.all([store.set("text", ""), store.set("bytes", Uint8Array.of(1, 2))])
      assert.deepStrictEqual(yield* modify, ["!", Uint8Array.of(2, 1)])
      assert.deepStrictEqual([yield* store.get("text"), yield* store.get("bytes")], ["!", "AgE="])
    }))

  it.effect("lists, counts, removes and clears its keys", () =>
    Effect.gen(function*() {
      const store = yield* open
      const keys = ["", "..", "a", "a%2Fb", "a/b", "a/c", "é ?#"]
      const sorted = Effect.map(store.keys, (keys) => keys.toSorted())
      for (const key of keys) yield* store.set(key, "")
      assert.deepStrictEqual([yield* sorted, yield* store.size, yield* store.isEmpty], [keys, 7, false])
      yield* Effect.all([store.remove("a"), store.remove("absent"), store.clearPrefix("a/")])
      assert.deepStrictEqual(yield* sorted, ["", "..", "a%2Fb", "é ?#"])
      assert.deepStrictEqual([yield* store.has(""), yield* store.has("a"), yield* store.get("a")], [
        true,
        false,
        undefined
      ])
      yield* store.clear
      assert.deepStrictEqual([yield* sorted, yield* store.size, yield* store.isEmpty], [[], 0, true])
    }))
}

const openOn = (kv: Kv, prefix: string) =>
  build(KeyValueStore.KeyValueStore, over(kv, DistKvKeyValueStore.layer({ prefix } satisfies PrefixOption)))

describe("Effect's KeyValueStore in memory", () => {
  laws(KeyValueStore.layerMemory)
})

describe.each(stores())("the KeyValueStore on $name", (nodes) => {
  laws(Layer.provide(Layer.suspend(() => DistKvKeyValueStore.layer({ prefix: freshPrefix() })), nodes.layer))

  it.effect("loses no update of two processes, and stores text as it is", () =>
    Effect.gen(function*() {
      const [kv, other] = yield* connect(nodes)
      const prefix = freshPrefix()
      yield* kv.set(`${prefix}a/n`, "0")
      const increments = [yield* openOn(kv, prefix), yield* openOn(other, prefix)].flatMap((store) =>
        Effect.replicate(store.modify("a/n", (n) => `${Number(n) + 1}`), 25)
      )
      assert.deepStrictEqual(new Set(yield* Effect.all(increments, { concurrency: "unbounded" })).size, 50)
      assert.deepStrictEqual(new TextDecoder().decode((yield* kv.get(`${prefix}a/n`)).value), "50")
    }))

  it.effect("sees more than a page of keys while its clock stands still, and none outside its prefix", () =>
    Effect.gen(function*() {
      const [kv] = yield* connect(nodes)
      const prefix = freshPrefix()
      yield* kv.set(`${prefix}outside`, "")
      const entries = Arr.makeBy(1001, (n) => [`${prefix}in/${n}`, ""] as const)
      for (const chunk of Arr.chunksOf(entries, 128)) yield* kv.setMany(chunk)
      const store = yield* openOn(kv, `${prefix}in/`)
      assert.deepStrictEqual([yield* store.size, (yield* store.keys).length], [1001, 1001])
      yield* store.clear
      assert.deepStrictEqual((yield* kv.list({ prefix })).entries.length, 1)
    }))

  it.effect("refuses keys and text that it could not return", () =>
    Effect.gen(function*() {
      const store = yield* openOn((yield* connect(nodes))[0], freshPrefix())
      for (const [key, value] of [["k".repeat(1024), ""], ["\ud800", ""], ["k", "\ud800"]] as const) {
        const error = yield* Effect.flip(store.set(key, value))
        assert.deepStrictEqual([error.method, error.key], ["set", key])
        assert.instanceOf(error.cause, InvalidRequest)
      }
    }))
})

it.live("clear waits out Overloaded", () =>
  Effect.gen(function*() {
    const kv = yield* DistKv
    const refusals = [Effect.fail(new Overloaded({ message: "busy", retryAfterMs: 1 }))]
    const busy: Kv = { ...kv, deleteRange: (range) => Effect.suspend(() => refusals.pop() ?? kv.deleteRange(range)) }
    const store = yield* openOn(busy, "busy/")
    yield* store.set("k", "")
    yield* store.clear
    assert.deepStrictEqual([yield* store.isEmpty, refusals], [true, []])
  }).pipe(Effect.provide(DistKvLayer.memory)))
