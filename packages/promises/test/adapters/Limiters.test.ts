/** Each library answers with distkv as it does with its own memory store. */
import fastifyRateLimit, { type RateLimitPluginOptions } from "@fastify/rate-limit"
import express from "express"
import { type Options, rateLimit } from "express-rate-limit"
import fastify from "fastify"
import { createServer } from "node:http"
import flexible from "rate-limiter-flexible"
import { expect, it, onTestFinished } from "vitest"
import { fastifyRateLimitStore, flexibleLimiter, rateLimitStore } from "../../src/adapters/index.ts"
import { rejection } from "../Stores.ts"
import { hour, listen, listKeys, openMemory, patient, waitFor } from "./Setup.ts"

/** Sends the requests to the servers in turn. Times are rounded to hours. */
const visit = async (urls: ReadonlyArray<string>, paths: string): Promise<Array<string>> => {
  const answers: Array<string> = []
  for (const [i, path] of paths.split(" ").entries()) {
    const response = await fetch(`${urls[i % urls.length]}/${path}`)
    const { headers, ok, status } = response
    const text = await response.text()
    const hours = Math.round(Number(headers.get("retry-after")) / 3600)
    answers.push(`${status} ${headers.get("x-ratelimit-remaining")} ${ok ? text : `${hours}h`}`)
  }
  return answers
}

const serveExpress = (options: Partial<Options>): Promise<string> => {
  const limiter = rateLimit({ windowMs: hour, limit: 3, keyGenerator: ({ path }) => path.slice(1), ...options })
  const app = express()
    .get("/peek", async (_, response) => response.json((await limiter.getKey("a"))?.totalHits ?? null))
    .use(limiter, (_, response) => response.send("ok"))
  return listen(createServer(app))
}

it.each([3, () => 3])("express-rate-limit with the limit %s", async (limit) => {
  const kv = await openMemory()
  const urls = await Promise.all([1, 2].map(() => serveExpress({ limit, store: rateLimitStore(kv, patient) })))
  const paths = `peek a a peek b a a a a a b ${"long".repeat(500)}`
  const expected = await visit([await serveExpress({ limit })], paths)
  expect(expected).toContain("429 0 1h")
  expect(await visit(urls, paths)).toEqual(expected)
  await kv.advanceTime("1h")
  expect(await listKeys(kv)).toEqual([])
  expect(await visit(urls, paths)).toEqual(expected)
})

it("express-rate-limit takes back the requests that it skips", async () => {
  const kv = await openMemory()
  const url = await serveExpress({ skipSuccessfulRequests: true, store: rateLimitStore(kv, patient) })
  for (let i = 0; i < 4; i++) {
    expect(await visit([url], "a")).toEqual(["200 2 ok"])
    await waitFor(async () => expect((await kv.get("limit/a"))?.text()).toBe("0"))
  }
})

const serveFastify = async (options: RateLimitPluginOptions): Promise<string> => {
  const app = fastify({ forceCloseConnections: true })
  onTestFinished(() => app.close())
  await app.register(fastifyRateLimit, { max: 2, timeWindow: hour, ...options })
  app.get("/a", () => "a").get("/b", () => "b")
  for (const path of ["/own", "/other"]) app.get(path, { config: { rateLimit: { max: 1 } } }, () => path)
  const check = app.createRateLimit({ max: 5 })
  for (const [path, how] of Object.entries({ use: {}, read: { increment: false }, refund: { refund: true } })) {
    app.get(`/${path}`, { config: { rateLimit: false } }, async (request) => {
      const result = await check(request, how)
      return result.isAllowed ? [] : [result.remaining, Math.round(result.ttl / hour)]
    })
  }
  return await app.listen({ host: "127.0.0.1", port: 0 })
}

it.each([[{}, 2], [{ ban: 1 }, 1], [{ exponentialBackoff: true }, 2]])(
  "@fastify/rate-limit with %j",
  async (options, length) => {
    const kv = await openMemory()
    const serve = () => serveFastify({ ...options, store: fastifyRateLimitStore(kv, patient) })
    const paths = "a b a b a a own own other read refund use use read refund refund refund use"
    const expected = await visit([await serveFastify(options)], paths)
    expect(expected).toContain("429 0 1h")
    expect(await visit(await Promise.all(Array.from({ length }, serve)), paths)).toEqual(expected)
  }
)

it("@fastify/rate-limit renews the window with continueExceeding", async () => {
  const kv = await openMemory()
  const url = await serveFastify({ max: 1, continueExceeding: true, store: fastifyRateLimitStore(kv, patient) })
  for (const [minutes, answer] of [[0, "200 0 a"], [40, "429 0 1h"], [40, "429 0 1h"], [61, "200 0 a"]] as const) {
    await kv.advanceTime(`${minutes}m`)
    expect(await visit([url], "a")).toEqual([answer])
  }
})

const serveFlexible = (limiter: flexible.RateLimiterAbstract): Promise<string> => {
  const calls: Record<string, () => Promise<unknown>> = {
    one: () => limiter.consume("k"),
    two: () => limiter.consume("k", 2),
    get: () => limiter.get("k"),
    delete: () => limiter.delete("k"),
    reward: () => limiter.reward("k", 3),
    penalty: () => limiter.penalty("k"),
    block: () => limiter.block("k", 5 * 3600),
    ban: () => limiter.block("k", 0),
    set: () => limiter.set("k", 1, 7 * 3600).then(() => null)
  }
  const show = (result: unknown): unknown =>
    result instanceof flexible.RateLimiterRes
      ? [
        result.consumedPoints,
        result.remainingPoints,
        result.msBeforeNext === -1 || Math.round(result.msBeforeNext / hour)
      ]
      : result
  return listen(createServer(
    express().get("/:call", async ({ params }, response) => {
      response.json(await calls[params.call]!().then(show, (refusal) => ({ refused: show(refusal) })))
    })
  ))
}

it.each([{}, { duration: 0 }, { blockDuration: 3 * 3600 }])("rate-limiter-flexible with %j", async (more) => {
  const settings = { points: 3, duration: 3600, ...more }
  const limiter = new (flexibleLimiter(await openMemory(), flexible, patient))(settings)
  const paths = "get delete one two one one get reward one penalty get delete reward two block one set one ban one get"
  const expected = await visit([await serveFlexible(new flexible.RateLimiterMemory(settings))], paths)
  expect(await visit([await serveFlexible(limiter)], paths)).toEqual(expected)
  expect((await limiter.consume("new")).isFirstInDuration).toBe(true)
  expect((await limiter.consume("new")).isFirstInDuration).toBe(false)
  await rejection("InvalidRequest", limiter.consume("k", 0.5))
})

it("rate-limiter-flexible shares a penalty on a refused key", async () => {
  const kv = await openMemory()
  const make = () => new (flexibleLimiter(kv, flexible, patient))({ points: 1, duration: 3600 })
  const limiter = make()
  await expect(limiter.consume("k", 2)).rejects.toMatchObject({ consumedPoints: 2 })
  await limiter.penalty("k", 10)
  await limiter.penalty("k")
  expect((await make().get("k"))!.consumedPoints).toBe(13)
})
