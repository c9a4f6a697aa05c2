/** A program of the fifth release that uses what it added to the adapters. */
import * as Adapters from "@distkv/promises/adapters"
import fastifyCookie from "@fastify/cookie"
import fastifyRateLimit from "@fastify/rate-limit"
import fastifySession from "@fastify/session"
import { rateLimit } from "express-rate-limit"
import fastify from "fastify"
import flexible from "rate-limiter-flexible"
import { assert, describe, expect, it } from "vitest"
import { eventually, openStore } from "./Store.ts"

const limit = 100

it("Fastify keeps a session until it is destroyed", async () => {
  await using kv = await openStore()
  await using app = fastify()
  const store = Adapters.sessionStore(kv, fastifySession, { prefix: "shop/" })
  await app.register(fastifyCookie)
  await app.register(fastifySession, { secret: crypto.randomUUID(), cookie: { secure: false }, store })
  app.get("/", ({ session }) => session.sessionId)
  app.get("/logout", ({ session }) => session.destroy().then(() => "bye"))
  const first = await app.inject("/")
  const cookies = { sessionId: first.cookies[0]!.value }
  assert.lengthOf((await kv.list({ prefix: "shop/" })).entries, 1)
  assert.strictEqual((await app.inject({ url: "/", cookies })).body, first.body)
  await app.inject({ url: "/logout", cookies })
  assert.notStrictEqual((await app.inject({ url: "/", cookies })).body, first.body)
})

describe.each([true, false])("with exact: %s", (exact) => {
  const options: Adapters.LimiterOptions = { exact, timeout: "30s" }

  /** Asks until the first refusal. Only a limiter that is not exact may allow a tenth more, and it writes less. */
  const assertLimits = async (ask: () => Promise<boolean>, readRevision: () => Promise<number>): Promise<void> => {
    const before = await readRevision()
    let allowed = 0
    while (allowed < 2 * limit && await ask()) allowed++
    assert.isAtLeast(allowed, limit)
    assert.isAtMost(allowed, exact ? limit : 1.1 * limit)
    assert.strictEqual(await readRevision() - before < limit, !exact)
  }

  it("a limit holds in Express, and another replica sees the hits", async () => {
    await using kv = await openStore()
    const [store, other] = [Adapters.rateLimitStore(kv, options), Adapters.rateLimitStore(kv, { timeout: "30s" })]
    for (const one of [store, other]) rateLimit({ limit, windowMs: 3_600_000, store: one })
    for (const totalHits of [1, 2, 3]) expect(await store.increment("bob")).toMatchObject({ totalHits })
    await eventually(() => other.get("bob")).toMatchObject({ totalHits: 3 })
    const ask = async () => (await store.increment("ann")).totalHits <= limit
    await assertLimits(ask, async () => (await kv.set("mark", "")).revision)
  })

  it("a limit holds in Fastify", async () => {
    await using kv = await openStore()
    await using app = fastify()
    const store = Adapters.fastifyRateLimitStore(kv, options)
    await app.register(fastifyRateLimit, { max: limit, timeWindow: 3_600_000, store })
    app.get("/", () => "hello")
    const ask = async () => (await app.inject("/")).statusCode === 200
    await assertLimits(ask, async () => (await kv.set("mark", "")).revision)
  })

  it("a limit holds in rate-limiter-flexible", async () => {
    await using kv = await openStore()
    const uploads = new (Adapters.flexibleLimiter(kv, flexible, options))({ points: limit, duration: 3600 })
    const ask = () => uploads.consume("ann").then(() => true, () => false)
    await assertLimits(ask, async () => (await kv.set("mark", "")).revision)
  })
})
