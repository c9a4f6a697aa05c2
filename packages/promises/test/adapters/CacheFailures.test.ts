/** A cache never returns a value that a failed write should have replaced. */
import { Keyv } from "keyv"
import { expect, it } from "vitest"
import { keyvStore } from "../../src/adapters/index.ts"
import { DistKvError } from "../../src/index.ts"
import { rejection } from "../Stores.ts"
import { listKeys, openMemory, replaceCalls, waitFor } from "./Setup.ts"

const tooLarge = "x".repeat(2 ** 20)
const keys = Array.from({ length: 60 }, (_, n) => `k${n}`)

/** A cache whose writes fail while `link.isDown`. */
const openUnreliable = async () => {
  const kv = await openMemory()
  const link = { isDown: false, failures: 0 }
  const fail = () => Promise.reject(new DistKvError(`failure ${++link.failures}`, { code: "NoLeader", applied: "no" }))
  const cache = new Keyv(keyvStore(replaceCalls(kv, {
    set: (key, value, options) => link.isDown ? fail() : kv.set(key, value, options),
    delete: (key, options) => link.isDown ? fail() : kv.delete(key, options)
  })))
  await cache.setMany(keys.map((key) => ({ key, value: "old" })))
  link.isDown = true
  return { cache, kv, link }
}

it("deletes the old value of a refused write, and warns once a minute", async () => {
  const warnings: Array<string> = []
  const kv = await openMemory(warnings)
  const store = keyvStore(kv)
  for (const [refused, count] of [[tooLarge, 1], [Buffer.of(1), 1], [tooLarge, 2]] as const) {
    await store.set("a", "old")
    await rejection("InvalidRequest", store.set("a", refused))
    expect(await listKeys(kv)).toEqual([])
    expect(warnings.filter((line) => line.includes("old value is dropped"))).toHaveLength(count)
    await kv.advanceTime("31s")
  }
})

it("writes the other entries of a setMany", async () => {
  const cache = new Keyv(keyvStore(await openMemory()))
  await cache.setMany(keys.map((key) => ({ key, value: "old" })))
  await cache.setMany(keys.map((key, n) => ({ key, value: n === 1 ? tooLarge : "new" })))
  expect(await cache.getMany(keys)).toEqual(keys.map((_, n) => n === 1 ? undefined : "new"))
})

it("hides old values during an outage, and deletes them afterwards unless they were written again", async () => {
  const { cache, kv, link } = await openUnreliable()
  await cache.delete("k0")
  await cache.setMany(keys.slice(1).map((key) => ({ key, value: "new" })))
  expect(link.failures).toBe(25)
  expect(await cache.hasMany(keys)).not.toContain(true)
  expect((await cache.iterator!(undefined).next()).done).toBe(true)
  await waitFor(() => expect(link.failures).toBeGreaterThan(25))
  link.isDown = false
  await cache.set("k7", "newest")
  await waitFor(async () => expect(await listKeys(kv)).toHaveLength(1))
  expect(await cache.get("k7")).toBe("newest")
})
