/** A program of the third release with locks, elections, live values and collections. */
import type { DecodeFailed } from "@distkv/promises"
import { expect, it } from "vitest"
import { z } from "zod"
import { call, collect, findFirst, openStore, signal } from "./Store.ts"

const hold = { ttl: "60s", timeout: "30s" } as const
const Cart = z.object({ items: z.number(), note: z.string().default("none") })

it("a lock excludes others, and fences writes", async () => {
  await using kv = await openStore()
  const options = { ...hold, signal, permits: 1 }
  const lock = await kv.lock("job", { ...options, wait: "60s" })
  expect((await kv.get(lock.key))?.json()).toMatchObject({ host: "shop", pid: 7 })
  expect(await kv.tryLock("job", options)).toBeNull()
  await expect(kv.lock("job", { wait: 10 })).rejects.toMatchObject({ code: "LockTimeout" })
  await lock.release()
  const seen = await kv.withLock("job", async ({ guard, signal, token, ttl }) => {
    const results = await Promise.all([guard, lock.guard].map((one) => kv.txn({ if: [one] })))
    return [token > lock.token, ttl, signal.aborted, ...results.map(({ succeeded }) => succeeded)]
  }, options)
  expect(seen).toEqual([true, 60_000, false, true, false])
})

it("an election has one leader, and a leader's error reaches its caller", async () => {
  await using kv = await openStore()
  const election = kv.election("boss", hold)
  const leadership = await election.campaign("ada", { wait: "60s", signal })
  await leadership.proclaim("bob", { signal })
  expect((await findFirst(election.observe({ signal })))?.text()).toBe("bob")
  await leadership.resign()
  await election.campaign("eve")
  await election.resign()
  const leader = await kv.whileLeader("boss", () => election.leader({ signal }), { ...hold, signal, value: "me" })
  expect(leader?.text()).toBe("me")
  await expect(kv.whileLeader("boss", () => Promise.reject(new Error("failed")))).rejects.toThrow("failed")
})

it("live values follow the store", async () => {
  await using kv = await openStore()
  await kv.set("n/a", "1")
  await using value = await kv.live("n/a", z.number(), { format: "json", staleAfter: "60s", awaitReady: true, signal })
  const map = await kv.liveMap("n/", undefined, { format: "text" })
  expect([value.get(), map.get("n/a"), map.state().values.size]).toEqual([1, "1", 1])
  await map.close()
  const { revision } = await kv.set("n/a", "wrong")
  expect(await findFirst(value.changes({ signal }), ({ invalid }) => invalid !== null))
    .toMatchObject({ value: 1, hasLeader: true, invalid: { revision } })
})

it("a collection stores typed values", async () => {
  await using kv = await openStore()
  const carts = kv.collection("carts/", Cart, { format: "json" })
  await carts.set("a", { items: 1 }, { ...call, ifRevision: 0, ttl: "1h" })
  expect(await carts.get("a", call)).toEqual({ items: 1, note: "none" })
  const initial = { items: 1, note: "new" }
  const updated = await carts.update("b", (cart) => ({ ...cart, items: cart.items + 1 }), {
    ...call,
    initial,
    ttl: "1h"
  })
  expect(await carts.getEntry("b")).toMatchObject({ key: "b", value: updated.value, modRevision: updated.revision })
  await kv.set(`${carts.prefix}c`, "wrong")
  await expect(carts.get("c")).rejects.toMatchObject({ code: "DecodeFailed", prefix: "carts/", key: "c" })
  expect(await carts.list({ limit: 1, count: true })).toMatchObject({ entries: [{ key: "a" }], count: 3, next: "a" })
  const invalid: Array<DecodeFailed> = []
  const entries = await collect(carts.entries({ after: "a", onInvalid: (error) => invalid.push(error) }))
  expect([entries, invalid]).toMatchObject([[{ value: { items: 2 } }], [{ key: "c" }]])
  expect(await findFirst(carts.watch({ key: "c", initial: true }))).toMatchObject({ invalid: [{ key: "c" }] })
  expect([(await carts.live("a")).get()?.items, (await carts.liveMap()).get("b")?.items]).toEqual([1, 2])
  expect(await carts.delete("c", call)).toMatchObject({ deleted: true })
})

it("a collection has guards and operations for transactions", async () => {
  await using kv = await openStore()
  const carts = kv.collection("carts/", Cart)
  const { revision } = await kv.set(carts.key("a"), await carts.encode("a", { items: 1 }))
  const result = await kv.txn({
    if: [carts.present("a"), carts.absent("b"), carts.unchanged({ key: "a", modRevision: revision })],
    then: [carts.op.set("b", { items: 2 }, { ttl: "1h" }), carts.op.delete("a"), carts.op.get("b"), carts.op.list()]
  })
  expect(result.succeeded && await carts.decode(result.responses[2]!)).toMatchObject({ key: "b", value: { items: 2 } })
})

it("a collection stores text, bytes, and JSON without a schema", async () => {
  await using kv = await openStore()
  await kv.collection("t/", z.string(), { format: "text" }).set("a", "x")
  const bytes = await kv.collection<Uint8Array>("t/", undefined, { format: "bytes" }).get("a")
  expect([...bytes ?? []]).toEqual([120])
  await kv.collection("j/").set("a", { at: new Date(0), left: undefined, list: [null] })
  expect(await kv.collection("j/").get("a")).toEqual({ at: "1970-01-01T00:00:00.000Z", list: [null] })
})
