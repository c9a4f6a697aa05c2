/** `program` with the option `redis`. The catalogue in `examples/partition-test` has whole services. */
import { expect, it } from "vitest"
import {
  type App,
  explore,
  type ExploreOptions,
  type ExploreReport,
  type Moment,
  program,
  type ProgramOptions,
  type Step
} from "../../src/testing/index.ts"
import { call, catchFailure, play } from "./Exploring.ts"
import { type Act, callExport, collect, makeProject } from "./Programs.ts"

const { write, writeModule } = makeProject("bullmq", "ioredis", "redis")

const writeClient = (code: string): string =>
  writeModule(`import { Redis } from "ioredis"\nconst redis = new Redis()\n${code}`)

const run = (entry: string, ...steps: ReadonlyArray<Step>): Promise<ReadonlyArray<unknown>> =>
  collect(entry, callExport, play(...steps), { redis: true })

type Module = Parameters<Act>[0]["module"]

const exploreClient = (code: string, options: ExploreOptions, verify?: (app: App<Module>) => unknown) => {
  const service = program<Module>(writeClient(code), { redis: true })
  return explore(() => ({ service, actions: { act: callExport }, verify }), options) as Promise<ExploreReport>
}

it("gives all nodes one Redis at REDIS_URL, redisUrl and the default address, and each run a new one", async () => {
  const entry = writeClient(`import { createClient } from "redis"
    const others = [new Redis(kv.redisUrl), new Redis("redis://:secret@cache.invalid")]
    const clients = await Promise.all([{}, { url: process.env.REDIS_URL }].map((one) => createClient(one).connect()))
    export const act = async () => {
      for (const client of [...others, ...clients]) await client.incr("sum")
      return await redis.eval("return redis.call('INCR', KEYS[1])", 1, "sum")
    }`)
  expect(await run(entry, call(1000, "n1"), call(1200, "n2"), call(1400, "n3"))).toEqual([5, 10, 15])
  expect(await run(entry, call())).toEqual([5])
})

it.each([2, 3])(
  "lets expiry, pops and subscriptions follow the simulation in RESP %i, and tells them",
  async (resp) => {
    const code = `const [subscriber, popper] = [1, 2].map(() => new Redis({ protocol: ${resp}, password: "secret" }))
    export const act = async () => {
      const began = Date.now()
      await subscriber.subscribe("news", "more")
      const message = new Promise((resolve) => subscriber.once("message", (_, text) => resolve(text)))
      await redis.multi().set("a", "b", "EX", 2).publish("news", "hello").exec()
      const results = [await message, await redis.get("a"), await popper.blpop("none", 3), await redis.get("a")]
      await redis.incr("a", "b").catch(() => {})
      await subscriber.unsubscribe("news")
      return [...results, Math.round((Date.now() - began) / 1000)]
    }`
    const { message } = await catchFailure(exploreClient(code, play(call()), () => false))
    for (
      const line of [
        "SUBSCRIBE news more → [ 'subscribe', 'more', 2 ]",
        "MULTI: SET a b EX 2, PUBLISH news hello → [ 'OK', 1 ]",
        "message on 'news' → 'hello'",
        "GET a → 'b'",
        "BLPOP none 3 → nothing",
        "INCR a b → ERR wrong number of arguments",
        "UNSUBSCRIBE news → [ 'unsubscribe', 'news', 1 ]",
        "act(1) → [ 'hello', 'b', null, null, 3 ]"
      ]
    ) expect(message).toContain(line)
    expect(message).not.toMatch(/secret|HELLO|CLIENT/)
  }
)

it.each<readonly [Moment, string, ReadonlyArray<string | null>]>([
  ["before INCR", "n2", ["1", null, null]],
  ["during INCR", "n2", ["1", "1", null]],
  ["during INCR", "n1", ["1", "1", null]],
  ["after INCR", "n2", ["1", "1", null]]
])("a crash %s on %s ends the program there", async (when, node, expected) => {
  const entry = writeClient(`export const act = async () => {
      if (await redis.set("a", 1, "NX") === null) return await redis.mget("a", "b", "c")
      await redis.incr("b")
      await redis.set("c", 1)
    }`)
  const crash: Step = { at: 1000, fault: "crash", ms: 500, when }
  expect(await run(entry, call(1000, node), crash, call(1100, "n3"))).toEqual([expected])
})

it("a crash after a command comes before the program can act on its reply", async () => {
  const entry = writeClient('export const act = (seen) => redis.incr("sum").then((sum) => seen.push(sum))')
  const seen: Array<number> = []
  const steps = play(call(), { at: 1000, fault: "crash", ms: 500, when: "after INCR" }, call(1100, "n3"))
  await collect(entry, (app) => app.module.act(seen), steps, { redis: true })
  expect(seen).toEqual([2])
})

it.each(["crash", "restart", "freeze", "isolate"] as const)(
  "another node's command counts once across the owner's %s",
  async (fault) => {
    const entry = writeClient('export const act = () => redis.incr("sum")')
    const steps = [call(500), call(), { at: 1002, node: "n1", fault, ms: 8000 }, call(1100), call(10_000, "n1")]
    expect(await run(entry, ...steps)).toEqual([1, 2, 3, 4])
  }
)

it("gives no element to the blocking pop of a process that has shut down", async () => {
  const entry = writeClient(`process.on("SIGTERM", () => process.exit())
    export const act = (n) => n === 1 ? void redis.blpop("jobs", 0) : redis.rpush("jobs", n).then(() => redis.llen("jobs"))`)
  let n = 0
  const steps = play(call(), { at: 1100, node: "n2", fault: "restart", ms: 5000 }, call(1110, "n3"))
  const act: Act = (app) => app.module.act(++n)
  expect(await collect(entry, act, steps, { redis: true })).toEqual([undefined, 1])
})

it("restarts a process that does not catch the loss of its connection in a long outage", async () => {
  const code = `import { createClient } from "redis"
    const client = await createClient().connect()
    export const act = () => client.incr("sum")`
  const steps = play(call(500), { at: 900, node: "n2", fault: "isolate", ms: 40_000 }, call())
  const { message, reason } = await catchFailure(exploreClient(code, steps, () => false))
  expect(reason).toBe("verify")
  expect(message).toMatch(/n2 +\*\* exits, because nothing has caught SocketClosedUnexpectedlyError/)
})

it.each([
  ["Connection is closed", 'redis.quit().then(() => void setTimeout(() => redis.incr("sum"), 100))'],
  ["too slow", 'void Promise.reject(new (class TimeoutError extends Error {})("too slow"))']
])("takes an uncaught error for a defect if no fault explains it: %s", async (text, code) => {
  const { message, reason } = await catchFailure(exploreClient(`export const act = () => ${code}`, play(call())))
  expect([reason, message]).toEqual(["defect", expect.stringContaining(text)])
})

it("waits out the TTL of a Redis key before it calls a service unrecovered", async () => {
  const guard = (expiry: string): string =>
    `export const act = async () => {
      if (await redis.set("busy", 1, ${expiry} "NX") === null) throw new Error("busy")
      await redis.del("busy")
    }`
  const options = { ...play(call(), { at: 0, fault: "crash", ms: 500, when: "after SET" }), recovery: true }
  expect((await exploreClient(guard('"EX", 20,'), options)).warnings).toEqual([])
  expect((await catchFailure(exploreClient(guard(""), options))).reason).toBe("unrecovered")
})

it("waits before verify until BullMQ has run the job of a crashed worker again", async () => {
  const code = `import { Queue, Worker } from "bullmq"
    const queue = new Queue("q", { connection: {} })
    const options = { connection: {}, lockDuration: 6000, stalledInterval: 6000 }
    new Worker("q", () => redis.incr("attempts"), options)
    export const act = (isEnd) => isEnd ? redis.get("attempts") : queue.add("job", {}).then(() => {})`
  const attempts: Array<unknown> = []
  const steps = play(call(), { at: 0, fault: "crash", ms: 500, when: "after INCR" })
  await exploreClient(code, steps, async (app) => attempts.push(await app.module.act(true)))
  expect(attempts).toEqual(["2", "2", "2"])
})

it.each<readonly [RegExp, string, ProgramOptions]>([
  [/\(the Redis protocol\).*program\(entry, \{ redis: true \}\)/, "", {}],
  [/\(a socket\).*WebSockets and other sockets stay outside/, 'new Redis(6380, "127.0.0.1")', { redis: true }],
  [/redis must be true or false/, "", { redis: "yes" as never }]
])("names a mistake: %s", async (message, code, options) => {
  await expect(collect(writeClient(code), callExport, play(call()), options)).rejects.toThrow(message)
})

it("refuses a package that connects to Redis while it loads", async () => {
  // If the refusal were missing, this lookup would keep the socket from reaching any address.
  const client = 'require("node:net").connect({ host: "cache.invalid", port: 6379, lookup: () => {} })'
  const entry = write({ "app.cjs": 'require("cache")', "node_modules/cache/index.js": client })
  await expect(run(entry, call())).rejects.toThrow(/index.js connects to Redis while it loads/)
})
