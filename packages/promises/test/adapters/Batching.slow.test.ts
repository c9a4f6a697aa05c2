/** How limiters save log entries: the hits of a turn share one, and `exact: false` defers hits. */
import flexible from "rate-limiter-flexible"
import { describe, expect, it, vi } from "vitest"
import { flexibleLimiter, type LimiterOptions, rateLimitStore } from "../../src/adapters/index.ts"
import { type DistKv, DistKvError } from "../../src/index.ts"
import { rejection } from "../Stores.ts"
import { hour, openMemory, patient, readRevision, replaceCalls, waitFor } from "./Setup.ts"

const makeLimiter = (kv: DistKv, options: LimiterOptions = {}, limit = 100, windowMs = hour) => {
  const store = rateLimitStore(kv, { ...patient, ...options })
  store.init({ windowMs, limit })
  return { ...store, hit: async (key = "a"): Promise<number> => (await store.increment(key)).totalHits }
}

const inexact = { exact: false }
const readCount = async (kv: DistKv, key = "a"): Promise<number> => Number((await kv.get(`limit/${key}`))?.text() ?? 0)
const range = (length: number): Array<number> => Array.from({ length }, (_, i) => i + 1)
const noLeader = () => Promise.reject(new DistKvError("no leader", { code: "NoLeader", applied: "no" }))

describe("the hits of one turn", () => {
  it("take one write for 128 keys, and each gets its own count", async () => {
    const kv = await openMemory()
    const { hit } = makeLimiter(kv)
    await hit("b")
    const before = await readRevision(kv)
    expect(await Promise.all(["a", "b", "a", "c", "b", "a"].map(hit))).toEqual([1, 2, 2, 1, 3, 3])
    expect(await readRevision(kv)).toBe(before + 1)
    expect(new Set(await Promise.all(range(256).map(String).map(hit)))).toEqual(new Set([1]))
    expect(await readRevision(kv)).toBe(before + 3)
    await kv.advanceTime("61m")
    expect(await hit("c")).toBe(1)
  })

  it("do not fail for another key's mistake", async () => {
    const kv = await openMemory()
    await kv.set("limit/b", "text")
    const { hit } = makeLimiter(kv)
    expect((await Promise.all([rejection("InvalidRequest", hit("b")), hit(), hit()])).slice(1)).toEqual([1, 2])
  })

  it("are not repeated if they may have been written", async () => {
    const txn = () => Promise.reject(new DistKvError("lost", { code: "OutcomeUnknown", applied: "unknown" }))
    const { hit } = makeLimiter(replaceCalls(await openMemory(), { txn }), { whenUnavailable: "refuse" })
    await Promise.all(["a", "b"].map((key) => expect(hit(key)).rejects.toThrow("lost")))
  })
})

describe.each([true, false])("with exact: %s", (exact) => {
  it("a reset and a refund come after earlier hits", async () => {
    const kv = await openMemory()
    const { decrement, get, hit, resetKey } = makeLimiter(kv, { exact })
    await Promise.all([hit(), hit("b"), resetKey("a")])
    await hit("b")
    await decrement("b")
    expect([await get("a"), await readCount(kv, "b")]).toEqual([undefined, 1])
  })

  it("closing writes the hits that wait", async () => {
    const kv = await openMemory()
    const increment = vi.fn<DistKv["increment"]>(kv.increment)
    await Promise.all([makeLimiter(replaceCalls(kv, { increment }), { exact }).hit(), kv.close()])
    expect(increment.mock.settledResults).toMatchObject([{ value: { value: 1 } }])
  })
})

describe("a limiter with exact: false", () => {
  it("writes the sums of all keys at once, later", async () => {
    const kv = await openMemory()
    const [{ hit }, before] = [makeLimiter(kv, inexact), await readRevision(kv)]
    for (const count of range(10)) expect([await hit(), await hit("b")]).toEqual([count, count])
    await waitFor(async () => expect(await readCount(kv)).toBe(10))
    expect([await readCount(kv, "b"), await readRevision(kv), await hit()]).toEqual([10, before + 1, 11])
  })

  it("is exact in one process, and each further one allows a tenth more at worst", async () => {
    const kv = await openMemory()
    const allowed: Array<number> = []
    for (const { hit } of range(3).map(() => makeLimiter(kv, inexact, 40))) {
      let count = 0
      while (await hit() <= 40) count++
      allowed.push(count)
    }
    expect(allowed).toEqual([40, 4, 4])
  })

  it("sees the hits of others at once from half of the limit on", async () => {
    const kv = await openMemory()
    const { hit } = makeLimiter(kv, inexact)
    expect(await Promise.all(range(50).map(() => hit()))).toEqual(range(50))
    await kv.increment("limit/a", { by: 50 })
    expect(await hit()).toBe(101)
  })

  it.each([[9, hour], [Infinity, hour], [100, 250]])("writes each hit for %d in %d ms", async (limit, windowMs) => {
    const kv = await openMemory()
    await kv.increment("limit/a")
    expect(await makeLimiter(kv, inexact, limit, windowMs).hit()).toBe(2)
  })

  it("writes each hit if the library blocks keys, and takes a reward from the stored count", async () => {
    const kv = await openMemory()
    const Limiter = flexibleLimiter(kv, flexible, { ...patient, ...inexact })
    const make = (blockDuration: number) => new Limiter({ points: 100, duration: 3600, blockDuration, keyPrefix: "" })
    await kv.increment("limit/a")
    expect((await make(60).consume("a")).consumedPoints).toBe(2)
    await make(0).consume("b", 5)
    await make(0).reward("b", 2)
    expect(await readCount(kv, "b")).toBe(3)
  })

  it("carries no hits into the next window", async () => {
    const kv = await openMemory()
    const { get, hit } = makeLimiter(kv, inexact)
    await hit()
    await kv.advanceTime("61m")
    expect(await get("a")).toBeUndefined()
    // The process was paused for longer than the window.
    await hit()
    const clock = vi.spyOn(Date, "now").mockReturnValue(Date.now() + 2 * hour)
    const count = get("a")
    clock.mockRestore()
    await count
    expect(await readCount(kv)).toBe(0)
  })

  it("reports an outage once a write has failed, keeps its counts, and defers again afterwards", async () => {
    const warnings: Array<string> = []
    const kv = await openMemory(warnings)
    const increment = vi.fn<DistKv["increment"]>(noLeader)
    const { hit } = makeLimiter(replaceCalls(kv, { increment }), { ...inexact, whenUnavailable: "refuse" })
    await hit()
    await waitFor(() => expect(warnings.join()).toContain("this process alone"))
    await rejection("NoLeader", hit())
    increment.mockClear().mockImplementation(kv.increment)
    expect([await hit(), await hit(), increment.mock.calls.length]).toEqual([2, 3, 1])
  })

  it("defers the hits of at most 10,000 keys", async () => {
    const kv = replaceCalls(await openMemory(), { increment: noLeader, txn: noLeader })
    const { hit } = makeLimiter(kv, { ...inexact, whenUnavailable: "refuse" })
    await Promise.all([...range(10_000).map(String).map(hit), expect(hit()).rejects.toThrow("no leader")])
  })

  it("must be asked for with a boolean", async () => {
    const kv = await openMemory()
    expect(() => rateLimitStore(kv, { exact: "false" as never })).toThrow("exact must be true or false")
  })
})
