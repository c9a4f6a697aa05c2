/** The rules that all limiters share: floods, resets and outages. */
import { expect, it, onTestFinished, vi } from "vitest"
import { type LimiterOptions, rateLimitStore } from "../../src/adapters/index.ts"
import { Tallies } from "../../src/adapters/limits/Tallies.ts"
import { type DistKv, DistKvError, type IncrementResult } from "../../src/index.ts"
import { rejection } from "../Stores.ts"
import { hour, openMemory, patient, readRevision, replaceCalls } from "./Setup.ts"

const makeLimiter = (kv: DistKv, limit: number, options: LimiterOptions = patient) => {
  const store = rateLimitStore(kv, options)
  store.init({ windowMs: hour, limit })
  return { ...store, hit: async (): Promise<number> => (await store.increment("a")).totalHits }
}

const counting = { ...patient, whenUnavailable: "count" } as const

const noLeader = new DistKvError("no leader", { code: "NoLeader", applied: "no" })

/** A store whose increments the test answers, under fake timers. */
const makeSilent = async (warnings?: Array<string>) => {
  const kv = await openMemory(warnings)
  await kv.close()
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] })
  onTestFinished(() => void vi.useRealTimers())
  const calls: Array<PromiseWithResolvers<IncrementResult>> = []
  const increment = () => calls[calls.push(Promise.withResolvers()) - 1]!.promise
  const answer = async (value: number): Promise<void> => {
    calls.at(-1)!.resolve({ value, endsInMs: hour, revision: 1 })
    await vi.advanceTimersByTimeAsync(0)
  }
  return { answer, calls, kv: replaceCalls(kv, { increment }) }
}

it("lets exactly the limit pass when replicas race", async () => {
  const kv = await openMemory()
  const replicas = [1, 2, 3].map(() => makeLimiter(kv, 20))
  const counts = await Promise.all(Array.from({ length: 90 }, (_, i) => replicas[i % 3]!.hit()))
  expect(counts.filter((count) => count <= 20)).toHaveLength(20)
})

it("commits nothing for a flood on a refused key, until its window ends", async () => {
  const kv = await openMemory()
  const { decrement, hit } = makeLimiter(kv, 2)
  for (let i = 0; i < 3; i++) await hit()
  const before = await readRevision(kv)
  for (let i = 4; i < 200; i++) {
    if (i % 50 === 0) await kv.advanceTime("10m")
    expect(await hit()).toBe(i)
  }
  await decrement("a")
  expect([await hit(), await readRevision(kv)]).toEqual([199, before])
  await kv.advanceTime("30m")
  expect(await hit()).toBe(1)
})

it("forgets a refusal at its own reset, and a second after that of another replica", async () => {
  const kv = await openMemory()
  const [a, b] = [makeLimiter(kv, 2), makeLimiter(kv, 2)]
  for (let i = 0; i < 5; i++) await Promise.all([a.hit(), b.hit()])
  await a.resetKey("a")
  expect(await a.hit()).toBe(1)
  await kv.advanceTime("1s")
  expect(await b.hit()).toBe(2)
})

it("gives no credit for refunds that race", async () => {
  const { decrement, hit } = makeLimiter(await openMemory(), 2)
  await hit()
  await Promise.all([decrement("a"), decrement("a"), decrement("a")])
  expect([await hit(), await hit()]).toEqual([1, 2])
})

it("counts on locally after 250 ms, lets no other request wait, and returns to the store", async () => {
  const warnings: Array<string> = []
  const { answer, calls, kv } = await makeSilent(warnings)
  const { hit } = makeLimiter(kv, 100, { whenUnavailable: "count" })
  const counts: Array<number> = []
  const send = async (waitMs = 0): Promise<void> => {
    void hit().then((count) => counts.push(count))
    await vi.advanceTimersByTimeAsync(waitMs)
  }
  await send()
  await answer(10)
  await send(249)
  expect(counts).toEqual([10])
  await vi.advanceTimersByTimeAsync(1)
  await send()
  expect([counts, calls.length]).toEqual([[10, 11, 12], 2])
  calls[1]!.reject(noLeader)
  await vi.advanceTimersByTimeAsync(0)
  await send(250)
  // This hit reaches the store late, and must not count twice. The two before it never do.
  await answer(11)
  await send()
  await answer(12)
  expect(counts).toEqual([10, 11, 12, 13, 14])
  expect(warnings.filter((line) => line.includes("this process alone"))).toHaveLength(1)
})

// fails-with: limiter-counts-alone
it.each([[undefined, 5000], [250, 250]])(
  "fails by default: timeout %s waits %d ms",
  async (timeout, ms) => {
    const { answer, kv } = await makeSilent()
    const { hit } = makeLimiter(kv, 100, { timeout })
    const [hits] = await Promise.all([hit(), vi.advanceTimersByTimeAsync(ms - 1).then(() => answer(1))])
    expect(hits).toBe(1)
    const [error] = await Promise.all([rejection("DeadlineExceeded", hit()), vi.advanceTimersByTimeAsync(ms)])
    expect(error.message).toContain(`${ms} ms`)
  }
)

it("ends a window during an outage too", async () => {
  const kv = await openMemory()
  const fail = () => Promise.reject(noLeader)
  const { hit } = makeLimiter(replaceCalls(kv, { increment: fail, get: fail }), 1, counting)
  expect([await hit(), await hit(), await hit()]).toEqual([1, 2, 3])
  await kv.advanceTime("1h")
  expect(await hit()).toBe(1)
})

it("does not hide a mistake by counting locally", async () => {
  const kv = await openMemory()
  await kv.set("limit/a", "text")
  await rejection("InvalidRequest", makeLimiter(kv, 1, counting).hit())
  expect((await rejection("InvalidRequest", makeLimiter(kv, 1, counting).get("a"))).message).toContain("limit/a")
})

it("remembers a bounded number of keys, and keeps those in use", () => {
  const tallies = new Tallies()
  for (let i = 0; i < 20_010; i++) {
    tallies.keep(`k${i}`, { stored: i, unwritten: 0, endsAt: 1, askedAt: 0 })
    tallies.find("k0", 0)
  }
  expect(["k0", "k1", "k15000"].map((key) => tallies.find(key, 0)?.stored)).toEqual([0, undefined, 15_000])
})
