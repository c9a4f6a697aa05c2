/** A program of the fourth release that uses each adapter with all its options. */
import type { DistKv } from "@distkv/promises"
import * as Adapters from "@distkv/promises/adapters"
import fastifyRateLimit from "@fastify/rate-limit"
import { rateLimit } from "express-rate-limit"
import session from "express-session"
import fastify from "fastify"
import { Keyv } from "keyv"
import { createServer } from "node:http"
import { promisify } from "node:util"
import flexible from "rate-limiter-flexible"
import { Server } from "socket.io"
import { ClusterAdapterWithHeartbeat } from "socket.io-adapter"
import { assert, describe, expect, it } from "vitest"
import { eventually, openStore } from "./Store.ts"

const prefix = "shop/"

const assertPrefixUsed = async (kv: DistKv): Promise<void> => assert.isNotEmpty((await kv.list({ prefix })).entries)

it("a session lasts for its ttl", async () => {
  await using kv = await openStore()
  const store = Adapters.sessionStore(kv, session, { prefix, ttl: "1h" })
  const data = { cookie: { originalMaxAge: null }, user: "ann" }
  await promisify(store.set.bind(store))("id", data)
  const read = promisify(store.get.bind(store))
  expect(await read("id")).toEqual(data)
  await assertPrefixUsed(kv)
  await kv.advanceTime("2h")
  assert.notExists(await read("id"))
})

it.each(["linearizable", "stale"] as const)("a cache with %s reads keeps entries for its ttl", async (consistency) => {
  await using kv = await openStore()
  const cache = new Keyv({ store: Adapters.keyvStore(kv, { prefix, ttl: "1h", consistency }), namespace: "prices" })
  await Promise.all([cache.set("fig", 3), cache.set("nut", 4), cache.set("yam", 5, 86_400_000)])
  assert.deepStrictEqual([await cache.get("fig"), await cache.delete("nut"), await cache.has("nut")], [3, true, false])
  await assertPrefixUsed(kv)
  await kv.advanceTime("2h")
  assert.deepStrictEqual(await cache.getMany(["fig", "yam"]), [undefined, 5])
  await cache.clear()
  assert.isFalse(await cache.has("yam"))
})

describe.each(["count", "refuse"] as const)("with whenUnavailable: %s, a limit holds", (whenUnavailable) => {
  const options: Adapters.LimiterOptions = { prefix, timeout: "30s", whenUnavailable }

  it("in Express", async () => {
    await using kv = await openStore()
    const store = Adapters.rateLimitStore(kv, options)
    rateLimit({ limit: 5, windowMs: 3_600_000, store })
    for (const totalHits of [1, 2]) expect(await store.increment("ann")).toMatchObject({ totalHits })
    await store.decrement("ann")
    expect(await store.get("ann")).toMatchObject({ totalHits: 1, resetTime: expect.any(Date) })
    await assertPrefixUsed(kv)
    await store.resetKey("ann")
    expect(await store.increment("ann")).toMatchObject({ totalHits: 1 })
  })

  it("in Fastify", async () => {
    await using kv = await openStore()
    await using app = fastify()
    await app.register(fastifyRateLimit, { max: 1, store: Adapters.fastifyRateLimitStore(kv, options) })
    app.get("/", () => "hello")
    for (const status of [200, 429]) assert.strictEqual((await app.inject("/")).statusCode, status)
    await assertPrefixUsed(kv)
  })

  it("in rate-limiter-flexible", async () => {
    await using kv = await openStore()
    const Limiter = Adapters.flexibleLimiter(kv, flexible, options)
    const uploads = new Limiter({ keyPrefix: "uploads", points: 10, duration: 3600 })
    assert.strictEqual((await uploads.consume("ann", 3)).remainingPoints, 7)
    await expect(uploads.consume("ann", 8)).rejects.toBeInstanceOf(flexible.RateLimiterRes)
    await assertPrefixUsed(kv)
  })
})

it("two servers of Socket.IO hear each other", async () => {
  await using kv = await openStore()
  const options = { prefix, heartbeatInterval: 1000, heartbeatTimeout: 60_000 }
  const serve = () =>
    new Server(createServer(), { adapter: Adapters.socketIoAdapter(kv, ClusterAdapterWithHeartbeat, options) })
  const [one, other] = [serve(), serve()]
  try {
    const heard: Array<string> = []
    other.on("news", (text: string) => void heard.push(text))
    await eventually(() => Promise.all([one, other].map((io) => io.sockets.adapter.serverCount()))).toEqual([2, 2])
    one.serverSideEmit("news", "hello")
    await eventually(() => heard).not.toEqual([])
    assert.deepStrictEqual(heard, ["hello"])
    await assertPrefixUsed(kv)
  } finally {
    await Promise.all([one.close(), other.close()])
  }
})
