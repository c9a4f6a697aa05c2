import { createCache } from "cache-manager"
import express from "express"
import { Keyv } from "keyv"
import { Keyv as Keyv6 } from "keyv6"
import { createServer } from "node:http"
import { describe, expect, it, vi } from "vitest"
import { type KeyvStore, keyvStore } from "../../src/adapters/index.ts"
import { DistKvError } from "../../src/index.ts"
import { rejection } from "../Stores.ts"
import { hour, listen, listKeys, openMemory, readRevision, replaceCalls, withoutExpiry } from "./Setup.ts"

const collect = async (cache: Keyv): Promise<Map<string, unknown>> => {
  const found = new Map<string, unknown>()
  for await (const [key, value] of cache.iterator!(undefined)) found.set(key, value)
  return found
}

describe.each([5, 6])("Keyv %d", (version) => {
  const make = (store: KeyvStore, namespace = "n"): Keyv =>
    version === 5 ? new Keyv(store, { namespace }) : new Keyv6(store, { namespace }) as unknown as Keyv

  it("hides a value after its deadline, although its key is still there", async () => {
    const kv = await openMemory()
    const cache = make(keyvStore(withoutExpiry(kv)))
    await cache.set("a", 1, hour)
    await cache.setMany([{ key: "b", value: 2, ttl: hour }, { key: "c", value: 3, ttl: 3 * hour }])
    await kv.advanceTime("50m")
    expect(await cache.getMany(["a", "b", "c"])).toEqual([1, 2, 3])
    await kv.advanceTime("10m")
    expect(await listKeys(kv)).toHaveLength(3)
    expect(await cache.hasMany(["a", "b", "c"])).toEqual([false, false, true])
    expect([...await collect(cache)]).toEqual([["c", 3]])
    expect(await cache.deleteMany(["a", "c"])).toEqual(version === 5 ? false : [false, true])
    await cache.set("a", 4, hour)
    expect(await cache.get("a")).toBe(4)
  })

  it("keeps an entry without a ttl, unless the store has one", async () => {
    const kv = await openMemory()
    await make(keyvStore(kv)).set("a", 1)
    await make(keyvStore(kv, { ttl: "1.5h" })).set("b", 1)
    await make(keyvStore(kv)).set("c", 1, 1e14)
    expect((await kv.list()).entries.map(({ ttl }) => ttl && ttl / hour)).toEqual([undefined, 1.5, 3650 * 24])
    await kv.advanceTime("3000d")
    await kv.advanceTime("3000d")
    expect(await make(keyvStore(kv)).getMany(["a", "b", "c"])).toEqual([1, undefined, undefined])
  })

  it("keeps long and odd keys apart, and lists them as they were given", async () => {
    const cache = make(keyvStore(await openMemory(), { prefix: "p/".repeat(100) }), "n".repeat(390))
    const keys = ["é".repeat(5000), "é".repeat(5001), "x".repeat(400), "\ud800", "\ud801", "a/b", "a%2Fb", "#"]
    await cache.setMany(keys.map((key, value) => ({ key, value })))
    expect(await collect(cache)).toEqual(new Map(keys.map((key, value) => [key, value])))
  })

  it("lists and clears more than a page, of its own namespace only", async () => {
    const kv = await openMemory()
    const [outer, inner] = [make(keyvStore(kv), "a"), make(keyvStore(kv), "a/b")]
    await inner.set("x", 1)
    await outer.setMany(Array.from({ length: 1010 }, (_, value) => ({ key: `k${value}`, value })))
    expect((await collect(outer)).size).toBe(1010)
    await outer.clear()
    expect(await listKeys(kv)).toHaveLength(1)
    expect(await inner.get("x")).toBe(1)
  })
})

// fails-with: cache-reads-stale
it("reads the latest value, or if it is told to the local copy, no older than its own last write", async () => {
  const kv = await openMemory()
  const get = vi.fn<typeof kv.get>(kv.get)
  await keyvStore(replaceCalls(kv, { get })).get("a")
  expect(get).toHaveBeenLastCalledWith("cache//a", { consistency: "linearizable" })
  const store = keyvStore(replaceCalls(kv, { get }), { consistency: "stale" })
  const set = () => store.set("a", "1")
  for (const write of [set, () => store.delete("a"), set, () => store.clear()]) {
    await write()
    await store.get("a")
    expect(get).toHaveBeenLastCalledWith("cache//a", { consistency: "stale", minRevision: await readRevision(kv) })
  }
})

it("refuses values that are not text, and names a key that it has not written", async () => {
  const kv = await openMemory()
  await rejection("InvalidRequest", keyvStore(kv).set("a", Buffer.of(1)))
  for (const foreign of ["text", "null", "{}"]) {
    await kv.set("cache//a", foreign)
    expect((await rejection("DecodeFailed", keyvStore(kv).get("a"))).key).toBe("cache//a")
  }
})

it("lets two servers share a cache of cache-manager", async () => {
  const kv = await openMemory()
  let computed = 0
  const serve = async () => {
    const cache = createCache({ stores: [new Keyv({ store: keyvStore(kv) })], ttl: hour })
    const app = express().get("/", async (_, response) => response.json(await cache.wrap("n", () => ++computed)))
    const url = await listen(createServer(app))
    return async () => await (await fetch(url)).json()
  }
  const [askA, askB] = [await serve(), await serve()]
  expect([await askA(), await askB()]).toEqual([1, 1])
  await kv.advanceTime("1h")
  expect([await askB(), await askA()]).toEqual([2, 2])
})

it("stores nearly 1 MiB of JSON exactly, with its deadline in `until`, and smaller entries as escaped text", async () => {
  const kv = await openMemory()
  const store = keyvStore(withoutExpiry(kv))
  const key = 'a,"json":'
  const large = ` {"n": 1.0,"json":${JSON.stringify('"\\é'.repeat(174_700))}}\n`
  await store.set(key, large, hour)
  await store.set("b", '"small"', hour)
  expect(await store.get(key) === large).toBe(true)
  const [first, second] = (await kv.list()).entries.map((entry) => entry.json() as { deadline: number })
  expect([first!.deadline, second]).toEqual([0, { key: "b", deadline: expect.any(Number), value: '"small"' }])
  await rejection("InvalidRequest", store.set("c", '"'.repeat(600_000)))
  await kv.advanceTime("1h")
  expect(await store.has(key)).toBe(false)
})

it.each(["5 minutes", "1 minute", "1.5  hours", "2 weeks", "90000 millis", "3 days", "90 seconds"])(
  "reads %j as the store does",
  async (text) => {
    const kv = await openMemory()
    const ttl = text as "1s"
    await Promise.all([keyvStore(kv, { ttl }).set("a", "1"), kv.set("plain", "", { ttl })])
    expect((await kv.get("cache//a"))!.ttl).toBe((await kv.get("plain"))!.ttl)
  }
)

it("clear waits out Overloaded, but not for more than a minute", async () => {
  const kv = await openMemory()
  const pauses = [60_000, 1, 1]
  const cache = keyvStore(replaceCalls(kv, {
    deleteRange: (options) => {
      const retryAfterMs = pauses.shift()
      if (retryAfterMs === undefined) return kv.deleteRange(options)
      return Promise.reject(new DistKvError("busy", { code: "Overloaded", retryAfterMs, applied: "no" }))
    }
  }))
  await cache.set("a", "1")
  await rejection("Overloaded", cache.clear())
  await cache.clear()
  expect(await listKeys(kv)).toEqual([])
})
