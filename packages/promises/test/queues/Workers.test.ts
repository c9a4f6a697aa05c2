/** Handlers that cannot be interrupted, their failures, and the options of single jobs. */
import { assert, describe, expect, it, vi } from "vitest"
import { z } from "zod"
import { DistKvError, type FailedAttempt, type Job, Op, open, type QueueOptions } from "../../src/index.ts"
import { closeAtEnd, countEntries } from "../Stores.ts"

const setUp = async (options?: QueueOptions) => {
  const warnings: Array<string> = []
  const kv = await open({ memory: true, logLevel: "warn", log: ({ message }) => void warnings.push(message) })
  closeAtEnd(kv)
  return { kv, warnings, queue: kv.queue("q", options) }
}

type World = Awaited<ReturnType<typeof setUp>> & { readonly job: Job<unknown> }

describe("a handler that returns after its lease has ended", () => {
  const meanwhile: Readonly<Record<string, (world: World) => unknown>> = {
    "nothing": () => undefined,
    "a read of its signal": ({ job }) => assert.strictEqual(job.signal.reason.code, "LockLost"),
    "its timeout": ({ kv }) => kv.advanceTime("2h"),
    "a cancel": ({ queue }) => queue.cancel("a"),
    "a clear": ({ queue }) => queue.clear(),
    "a new use of its id": ({ queue }) => queue.cancel("a").then(() => queue.add(null, { id: "a" })),
    "another claim, which has ended too": async ({ kv, queue }) => {
      const other = queue.work(({ signal }) => new Promise((resolve) => signal.addEventListener("abort", resolve)))
      await kv.advanceTime("1s")
      await other.close({ timeout: 0 })
    }
  }
  const cases = Object.keys(meanwhile).flatMap((event) => [[event, false], [event, true]] as const)

  // fails-with: queue-accepts-late-result, queue-late-result-ignores-signal, queue-refuses-late-result
  it.each(cases)("completes its job only if nothing has happened: %s (closing: %s)", async (event, isClosing) => {
    const { kv, queue, warnings } = await setUp()
    const [started, gate] = [Promise.withResolvers<Job<unknown>>(), Promise.withResolvers<void>()]
    await queue.add(null, { id: "a" })
    let runs = 0
    const worker = queue.work(async (job) => {
      if (runs++ > 0) return
      started.resolve(job)
      await gate.promise
      job.commit(Op.set("done", ""))
    }, { timeout: "1h" })
    const job = await started.promise
    const closing = isClosing ? worker.close({ timeout: "1d" }) : null
    await kv.advanceTime("1s")
    await kv.leases.revoke((await kv.get("queue/q/claim/a"))!.leaseId!)
    await kv.advanceTime("1s")
    await meanwhile[event]!({ kv, queue, warnings, job })
    gate.resolve()
    await Promise.all([kv.advanceTime("1m"), closing])
    assert.strictEqual(await kv.get("done") !== null, event === "nothing")
    if (event === "nothing") assert.deepStrictEqual([runs, await countEntries(kv, "queue/")], [1, 0])
  })
})

describe("a failed attempt", () => {
  // fails-with: queue-retries-silently
  it("is logged at once, and further ones sparingly", async () => {
    const { kv, queue, warnings } = await setUp({ backoff: "1h" })
    await queue.addMany(Array.from({ length: 20 }, (_, data) => ({ data })))
    queue.work(() => Promise.reject(new Error("a typo")), { concurrency: 20 })
    await kv.advanceTime("1s")
    expect(warnings).toEqual(Array(3).fill(expect.stringMatching(/attempt 1 at "queue\/q\/.*a typo/)))
  })

  it("goes to onError whatever its cause, also if that throws", async () => {
    const { kv, queue, warnings } = await setUp()
    const seen: Array<readonly [unknown, FailedAttempt]> = []
    const mine = new Error("mine")
    await queue.add("throws", { id: "a", attempts: 2 })
    await queue.addMany(["slow", "commits", 7].map((data) => ({ data, attempts: 1 })))
    const handle = async ({ commit, data, signal }: Job<string>) => {
      if (data === "throws") throw mine
      if (data === "slow") await new Promise((resolve) => signal.addEventListener("abort", resolve))
      else commit(Op.set("k", "", { lease: 7 }))
    }
    kv.queue("q", z.string(), { backoff: "1h" }).work(handle, {
      timeout: "1m",
      onError: (error, attempt) => Promise.reject(seen.push([error, attempt]))
    })
    await kv.advanceTime("2h")
    assert.deepStrictEqual(seen[0]![1], { id: "a", data: "throws", attempt: 1, willRetry: true })
    assert.deepStrictEqual(
      seen.slice(1).map(([error, { willRetry }]) => [error instanceof DistKvError ? error.code : error, willRetry]),
      ["DeadlineExceeded", "LeaseNotFound", "InvalidRequest", mine].map((error) => [error, false])
    )
    assert.lengthOf(warnings.filter((line) => line.includes("onError has failed")), 5)
    assert.strictEqual(await countEntries(kv, "queue/q/hung/"), 0)
  })

  // fails-with: queue-hangs-silently
  it("is logged and shown for as long as its handler outlives the timeout", async () => {
    const { kv, queue, warnings } = await setUp({ attempts: 1 })
    const gate = Promise.withResolvers<void>()
    await queue.add(undefined)
    queue.work(() => gate.promise, { timeout: "1m" })
    await kv.advanceTime("2m")
    assert.include(warnings.at(-1), "goes on after its timeout")
    assert.strictEqual(await countEntries(kv, "queue/q/hung/"), 1)
    gate.resolve()
    await kv.advanceTime("1s")
    assert.strictEqual(await countEntries(kv, "queue/q/hung/"), 0)
  })
})

describe("a job", () => {
  it("may have no data, and a delay that has passed", async () => {
    const { kv, queue } = await setUp()
    const handler = vi.fn<(data: unknown) => void>()
    const typed = kv.queue("typed", z.string().default("all"))
    await Promise.all([
      kv.queue<void>("q").add(),
      queue.add(null, { delay: -5000 }),
      queue.addMany([{} as never]),
      typed.add(undefined)
    ])
    queue.work(({ data }) => handler(data))
    await kv.advanceTime("1s")
    typed.work(({ data }) => handler(data))
    await kv.advanceTime("1s")
    assert.deepStrictEqual(handler.mock.calls.flat(), [undefined, null, undefined, "all"])
  })

  it("waits through a pause, and starts by its priority once it is due, also after a retry", async () => {
    const { kv, queue } = await setUp({ backoff: 0 })
    const seen: Array<unknown> = []
    await queue.pause()
    queue.work(({ attempt, data }) => seen.push(data) && data === 2 && attempt === 1 && Promise.reject(new Error("no")))
    await queue.add("later", { priority: 1, delay: "1h" })
    for (const priority of [5, 3, 4, 1, 2]) await queue.add(priority, { priority })
    await kv.advanceTime("1m")
    assert.isEmpty(seen)
    await queue.resume()
    await kv.advanceTime("1h")
    assert.deepStrictEqual(seen, [1, 2, 2, 3, 4, 5, "later"])
  })

  it("starts after its add has resolved, although both share a txn", async () => {
    const { kv, queue } = await setUp()
    const order: Array<string> = []
    queue.work(() => order.push("run"))
    await kv.advanceTime("1s")
    await queue.add(undefined).then(() => order.push("added"))
    await kv.advanceTime("1s")
    assert.deepStrictEqual(order, ["added", "run"])
  })
})
