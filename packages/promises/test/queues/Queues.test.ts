/** What the Promise API adds to the engine, whose rules are tested in core's simulator. */
import { AsyncLocalStorage } from "node:async_hooks"
import { assert, describe, expect, it, vi } from "vitest"
import { z } from "zod"
import { DistKvError, type Job, type JobCounts, Op, open, Permanent, type QueueOptions } from "../../src/index.ts"
import { aborted, closeAtEnd, countEntries, makeDirectory, openForTest, quick, rejection } from "../Stores.ts"

const eventually = (check: () => unknown) => vi.waitFor(check, { timeout: 60_000, interval: 5 })
const none: JobCounts = { waiting: 0, delayed: 0, running: 0, failed: 0 }

const setUp = async (options?: QueueOptions) => {
  const kv = await open({ memory: true, logLevel: "none" })
  closeAtEnd(kv)
  const queue = kv.queue("q", z.string(), options)
  const reach = (counts: Partial<JobCounts> = {}) =>
    eventually(async () => assert.deepStrictEqual(await queue.counts(), { ...none, ...counts }))
  return { kv, queue, reach }
}

describe("a queue", { timeout: 120_000 }, () => {
  // fails-with: failed-jobs-need-a-worker
  it.each([["1d", 0], [Infinity, 1]] as const)(
    "without a worker keeps its failed jobs for %s, and a retried one for good",
    async (keepFailed, failed) => {
      const { kv, queue, reach } = await setUp({ keepFailed })
      const worker = queue.work(() => Promise.reject(new Permanent("never")))
      await queue.addMany([{ id: "left", data: "private" }, { id: "retried", data: "" }])
      await reach({ failed: 2 })
      await worker.close()
      await queue.retry("retried")
      await kv.advanceTime("23h")
      await reach({ waiting: 1, failed: 1 })
      await kv.advanceTime("2h")
      await reach({ waiting: 1, failed })
      assert.strictEqual((await queue.get("retried"))?.state, "waiting")
      const { entries } = await kv.list({ keysOnly: true })
      assert.lengthOf(entries.filter(({ key }) => key.endsWith("/left")), 2 * failed)
    }
  )

  it("keeps a new job whose id belonged to a failed one that has only half expired", async () => {
    const { kv, queue, reach } = await setUp()
    const worker = queue.work(() => Promise.reject(new Permanent("never")))
    await queue.add("old", { id: "twice" })
    await reach({ failed: 1 })
    await worker.close()
    // If many keys are due, two of them can expire at different revisions.
    const { entries } = await kv.list({ keysOnly: true })
    await kv.delete(entries.find(({ key }) => key.endsWith("/element/twice"))!.key)
    await queue.add("new", { id: "twice", delay: "1h" })
    kv.queue("q", z.string(), { keepFailed: 0 }).work(() => undefined)
    await reach({ delayed: 1 })
    assert.strictEqual((await queue.get("twice"))?.data, "new")
  })

  it("runs jobs in their order and in the context of work's caller, and leaves only the charts' keys", async () => {
    const { kv, queue, reach } = await setUp()
    const context = new AsyncLocalStorage<string>()
    const names = Array.from({ length: 150 }, (_, n) => `job ${n}`)
    await queue.addMany(names.map((data) => ({ data })))
    await kv.txn({ then: await queue.ops("last") })
    const seen: Array<unknown> = []
    context.run("mine", () => queue.work(({ data }) => seen.push([data, context.getStore()])))
    await reach()
    assert.deepStrictEqual(seen, [...names, "last"].map((name) => [name, "mine"]))
    assert.strictEqual(await countEntries(kv, ""), await countEntries(kv, "queue-activity/"))
  })

  it("moves delays, backoff and the cleanup of failed jobs with advanceTime", async () => {
    const { kv, queue } = await setUp({ attempts: 2, backoff: "4h" })
    const handler = vi.fn<() => Promise<void>>(() => Promise.reject(new Error("no answer")))
    await queue.add("a", { id: "a", delay: "2h" })
    queue.work(handler)
    for (const [time, calls] of [["1h", 0], ["61m", 1], ["2h", 1], ["121m", 2], ["29d", 2]] as const) {
      await kv.advanceTime(time)
      expect(handler).toHaveBeenCalledTimes(calls)
    }
    expect((await queue.failed()).jobs).toMatchObject([{
      id: "a",
      data: "a",
      cause: expect.stringContaining("no answer")
    }])
    await kv.advanceTime("26h")
    assert.strictEqual(await countEntries(kv, ""), await countEntries(kv, "queue-activity/"))
  })

  // fails-with: queue-forgets-remembered-ids
  it("blocks an id until its job is settled, or for as long as it is remembered", async () => {
    const { kv, queue, reach } = await setUp({ remember: "7d" })
    const jobs = ["good", "bad"].flatMap((data) => [{ data, id: data, remember: 0 }, { data, id: data.repeat(200) }])
    const addAll = async (...more: typeof jobs) => (await queue.addMany([...jobs, ...more])).map((one) => one.duplicate)
    assert.deepStrictEqual(await addAll(jobs[0]!), [false, false, false, false, true])
    queue.work(({ data }) => data === "good" || Promise.reject(new Permanent("never")))
    for (const isRemembered of [true, false]) {
      await reach({ failed: 2 })
      await kv.advanceTime("4d")
      assert.deepStrictEqual(await addAll(), [false, isRemembered, false, isRemembered])
    }
  })

  it("retries a payload that an older worker's schema rejects", async () => {
    const { kv, queue, reach } = await setUp({ backoff: "1h" })
    const newer = kv.queue("q", z.int())
    await newer.add(7)
    const old = queue.work(() => undefined)
    await reach({ delayed: 1 })
    await old.close()
    await kv.advanceTime("1h")
    assert.include(await new Promise<object>((resolve) => newer.work(resolve)), { data: 7, attempt: 2 })
  })

  it("pages through failed jobs, whatever they threw, and retries or drops them", async () => {
    const { queue, reach } = await setUp({ attempts: 1 })
    const thrown: Record<string, unknown> = { a: undefined, b: Object.create(null), c: 1n }
    await queue.addMany(Object.keys(thrown).map((id) => ({ data: id, id })))
    const worker = queue.work(({ id }) => Promise.reject(thrown[id]))
    await reach({ failed: 3 })
    await worker.close()
    const first = await queue.failed({ limit: 2 })
    const second = await queue.failed({ after: first.next! })
    assert.deepStrictEqual([...[...first.jobs, ...second.jobs].map(({ id }) => id), second.next], ["c", "b", "a", null])
    const answers = [await queue.retry("a"), await queue.drop("a"), await queue.drop("b"), await queue.cancel("c")]
    assert.deepStrictEqual(answers, [true, false, true, false])
    assert.include(await new Promise<object>((resolve) => queue.work(resolve)), { id: "a", attempt: 1 })
  })

  it("refuses bad arguments with their cause, and stores nothing", async () => {
    const { kv, queue } = await setUp()
    const mistakes: ReadonlyArray<readonly [string, () => unknown]> = [
      ["name must be", () => kv.queue("")],
      ["attempts must be", () => kv.queue("q", undefined, { attempts: 0 })],
      ['unknown option "lifo"', () => queue.add("a", { lifo: true } as never)],
      ['unknown option "tries"', () => kv.queue("q", { tries: 1 } as never)],
      ["priority must be", () => queue.add("a", { priority: 6 })],
      ["maxRunning must be", () => queue.work(() => 0, { maxRunning: 0 })],
      ["onError must be", () => queue.work(() => 0, { onError: "log" as never })],
      ["the payload", () => queue.add(undefined as never)],
      ["delay must be", () => queue.add("a", { delay: "9999d" })],
      ["remember needs", () => queue.add("a", { remember: "1h" })],
      ["JSON cannot hold", () => kv.queue("q").add(new Map())],
      ["bytes", () => queue.add("x".repeat(2 ** 20))],
      ["jobs[1]: the payload", () => queue.addMany([{ data: "a" }, { data: 1 as never }])],
      ["jobs[0] must be", () => queue.addMany(["a"] as never)],
      ["takes no id", () => queue.ops("a", { id: "a" } as never)],
      ["id must be", () => queue.drop(undefined as never)],
      ["must be a function", () => queue.work({} as never)],
      ["concurrency must be", () => queue.work(() => 0, { concurrency: Infinity })]
    ]
    for (const [text, call] of mistakes) {
      assert.include((await rejection("InvalidRequest", Promise.resolve().then(call))).message, text)
    }
    assert.strictEqual(await countEntries(kv, ""), await countEntries(kv, "queue-activity/"))
    await kv.close()
    assert.throws(() => queue.work(() => 0), "closed")
  })
})

describe("a worker", { timeout: 120_000 }, () => {
  // fails-with: queue-frees-slot-early
  it("aborts a job at its timeout, refuses its late commit, and keeps its slot until it has ended", async () => {
    const { kv, queue, reach } = await setUp({ attempts: 1 })
    const gate = Promise.withResolvers<void>()
    const jobs: Array<Job<string>> = []
    await queue.addMany([{ data: "slow" }, { data: "next" }])
    queue.work(async (job) => {
      jobs.push(job)
      job.commit(Op.set(job.data, ""))
      await gate.promise
    }, { timeout: "2h" })
    await kv.advanceTime("1h")
    assert.isFalse(jobs[0]!.signal.aborted, "the lease outlasts the skip")
    await kv.advanceTime("2h")
    assert.deepStrictEqual(jobs.map(({ signal }) => signal.reason?.code), ["DeadlineExceeded"])
    await reach({ failed: 1, waiting: 1 })
    gate.resolve()
    await reach({ failed: 1 })
    assert.deepStrictEqual([await kv.get("slow"), (await kv.get("next"))?.version], [null, 1])
    assert.throws(() => jobs[1]!.commit(Op.delete("next")), DistKvError, "after its handler had ended")
  })

  // fails-with: queue-release-uses-attempt
  it("closes by waiting, then aborting, and gives the job back without using an attempt", async () => {
    const { kv, queue, reach } = await setUp()
    const gate = Promise.withResolvers<void>()
    await queue.addMany(["short", "long", "unseen"].map((data) => ({ data, id: data })))
    const worker = queue.work(({ data, signal }) => data === "short" ? gate.promise : aborted(signal), {
      concurrency: 2
    })
    await kv.advanceTime(0)
    assert.isFalse(await queue.cancel("long"))
    const closing = worker.close({ timeout: "1h" })
    await kv.advanceTime("1m")
    gate.resolve()
    await reach({ running: 1, waiting: 1 })
    await Promise.all([kv.advanceTime("1h"), closing])
    assert.deepStrictEqual([await queue.counts(), await kv.leases.list()], [{ ...none, waiting: 2 }, []])
    assert.include(await new Promise<object>((resolve) => queue.work(resolve)), { data: "long", attempt: 1 })
  })

  it("keeps the claim of a handler that ignores close, and counts its late completion", async () => {
    const { kv, queue, reach } = await setUp()
    const gate = Promise.withResolvers<void>()
    await queue.add("deaf")
    const worker = queue.work(() => gate.promise)
    await kv.advanceTime(0)
    await Promise.all([worker.close(), kv.advanceTime("1h")])
    assert.include(await queue.counts(), { running: 1 })
    gate.resolve()
    await reach()
  })

  it("finishes its job when the store is closed", async () => {
    const options = { ...quick, dataDir: makeDirectory() }
    const kv = await openForTest(options)
    await kv.queue("q").add(null)
    await new Promise((resolve) =>
      kv.queue("q").work(async ({ commit }) => {
        resolve(kv.close({ timeout: "60s" }))
        commit(Op.set("done", String((await kv.set("meanwhile", "")).created)))
      })
    )
    assert.strictEqual((await (await openForTest(options)).get("done"))?.text(), "true")
  })
})
