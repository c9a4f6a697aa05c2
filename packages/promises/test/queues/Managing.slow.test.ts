/** Looking up, listing, awaiting and cancelling jobs, with real workers. */
import { assert, describe, expect, it, onTestFinished, vi } from "vitest"
import { z } from "zod"
import { JobFailed, type JobState, Op, open, Permanent, type QueueOptions } from "../../src/index.ts"
import { closeAtEnd, countEntries, openForTest, rejection } from "../Stores.ts"

const setUp = async (options?: QueueOptions) => {
  const kv = await open({ memory: true, logLevel: "none", holder: { host: "shop-2", pid: 41 } })
  closeAtEnd(kv)
  const queue = kv.queue("q", z.string(), { keepCompleted: "1d", backoff: "1h", ...options })
  const listPages = async (state: JobState, limit = 100, after?: string): Promise<Array<Array<string>>> => {
    const { jobs, next } = await queue.list({ state, limit, after })
    return [jobs.map(({ id }) => id), ...next === null ? [] : await listPages(state, limit, next)]
  }
  // A producer without `keepCompleted` leaves the kept completion of an id that it uses again.
  const producer = kv.queue("q", z.string())
  return { kv, queue, producer, listPages, settle: () => kv.advanceTime("1s") }
}

const hang = (): Promise<never> => new Promise(() => {})

describe("get and list", { timeout: 120_000 }, () => {
  it.each(["a/é%", "long".repeat(200)])("follow a job through its states (%#)", async (id) => {
    const { kv, queue, settle } = await setUp()
    const time = expect.any(Number)
    const expectJob = async (state: JobState, fields: object) => {
      const job = await queue.get(id)
      expect(job).toMatchObject({ id, state, data: "x", priority: 2, ...fields })
      for (const other of ["waiting", "delayed", "running", "completed", "failed"] as const) {
        expect(await queue.list({ state: other })).toEqual({ jobs: other === state ? [job] : [], next: null })
      }
    }
    await queue.add("x", { id, delay: "1h", priority: 2 })
    await expectJob("delayed", { attempts: 0, times: { addedAt: time, dueAt: time, startedAt: null } })
    assert.deepStrictEqual([await queue.runNow(id), await queue.runNow(id)], [true, false])
    await expectJob("waiting", { attempts: 0, cause: null, host: null })
    const end = Promise.withResolvers<object>()
    queue.work(({ attempt }) => attempt === 1 ? Promise.reject(new AggregateError([{ code: "EPIPE" }])) : end.promise)
    await settle()
    const cause = expect.stringContaining("EPIPE")
    await expectJob("delayed", { attempts: 1, cause })
    await queue.runNow(id)
    await settle()
    await expectJob("running", { attempts: 2, cause, host: "shop-2", pid: 41, times: { startedAt: time } })
    end.resolve({ pages: 3 })
    await settle()
    await expectJob("completed", { attempts: 2, result: { pages: 3 }, host: "shop-2", times: { finishedAt: time } })
    await kv.advanceTime("25h")
    assert.isNull(await queue.get(id))
  })

  // fails-with: list-cursor-hides-other-priorities
  it("page through all priorities, and agree with counts", async () => {
    const { kv, listPages, queue } = await setUp()
    const ids = ["1a", "1b", "2a", "3a", "3b", "3c", "4a", "5a"]
    await queue.addMany(ids.map((id) => ({ data: id, id, priority: Number(id[0]), delay: "1h" })))
    const { next } = await queue.list({ state: "delayed", limit: 4 })
    for (const state of ["delayed", "waiting"] as const) {
      assert.deepStrictEqual(await queue.counts(), { waiting: 0, delayed: 0, running: 0, failed: 0, [state]: 8 })
      assert.deepStrictEqual(await listPages(state, 1), ids.map((id) => [id]))
      assert.deepStrictEqual(await listPages(state, 4), [ids.slice(0, 4), ids.slice(4)])
      await kv.advanceTime("2h")
    }
    assert.deepStrictEqual(await listPages("delayed", 4, next!), [[]])
  })

  it("end a page of large jobs early", async () => {
    const { listPages, queue } = await setUp()
    await queue.addMany(Array.from({ length: 18 }, () => ({ data: "x".repeat(1_000_000) })))
    assert.deepStrictEqual((await listPages("waiting")).map((page) => page.length), [17, 1])
  })

  // fails-with: list-repeats-a-reused-id
  it("show the latest job of an id", async () => {
    const { listPages, producer, queue, settle } = await setUp()
    queue.work(({ data }) => data === "good" || Promise.reject(new Permanent("never")))
    for (const id of ["a", "b", "a"]) await queue.add("good", { id }).then(settle)
    assert.deepStrictEqual(await listPages("completed", 1), [["a"], ["b"]])
    await producer.addMany([{ data: "bad", id: "a" }, { data: "good", id: "b", delay: "1h" }]).then(settle)
    expect([await queue.get("a"), await queue.get("b")]).toMatchObject([{ state: "failed" }, { state: "delayed" }])
  })
})

describe("result", { timeout: 120_000 }, () => {
  it("gives each waiter its job's value after retries, and afterwards at once", async () => {
    const { queue } = await setUp({ backoff: 1 })
    const ids = Array.from({ length: 100 }, (_, n) => `job/${n}`)
    await queue.addMany(ids.map((id) => ({ data: id, id })))
    const results = Promise.all([...ids, ...ids].map((id) => queue.result(id)))
    queue.work(({ attempt, data }) => attempt === 1 ? assert.fail("once more") : data, { concurrency: 16 })
    assert.deepStrictEqual(await results, [...ids, ...ids])
    assert.strictEqual(await queue.result("job/7"), "job/7")
  })

  // fails-with: lost-result-is-undefined
  it("fails for a value that could not be kept, although the job has completed", async () => {
    const { queue } = await setUp()
    queue.work(({ data }) => data === "large" ? "x".repeat(2 ** 21) : { rows: 12n })
    for (const [id, reason] of [["large", "it is too large"], ["other", "rows"]] as const) {
      await queue.add(id, { id })
      assert.match(
        (await rejection("NotFound", queue.result(id))).message,
        new RegExp(`could not be kept: .*${reason}`)
      )
      assert.include(await queue.get(id), { state: "completed", result: undefined })
    }
  })

  // fails-with: result-of-an-earlier-job
  it("fails for a job that fails or is cancelled, although its id has completed before", async () => {
    const { producer, queue, settle } = await setUp()
    queue.work(({ data }) => data === "good" ? undefined : Promise.reject(new Permanent("never")))
    await queue.add("good", { id: "a" })
    assert.isUndefined(await queue.result("a"))
    await producer.add("bad", { id: "a" })
    const error = await queue.result("a").catch((error: unknown) => error)
    assert.instanceOf(error, JobFailed)
    assert.include(error, { code: "JobFailed", id: "a", message: 'the job "a" has failed: Permanent: never' })
    await producer.add("good", { id: "a", delay: "1h" })
    const cancelled = rejection("NotFound", queue.result("a"))
    await settle()
    await queue.cancel("a")
    assert.include((await cancelled).message, "no result: it was cancelled")
    assert.include((await rejection("NotFound", queue.result("b"))).message, "unknown")
  })

  it("ends with its signal, and with the store", async () => {
    const { kv, queue, settle } = await setUp()
    await queue.add("x", { id: "a" })
    const controller = new AbortController()
    const waits = [
      rejection("Aborted", queue.result("a", { signal: controller.signal })),
      rejection("Shutdown", queue.result("a"))
    ]
    await settle()
    controller.abort()
    await kv.close()
    expect(await Promise.all(waits)).toMatchObject([{ name: "AbortError" }, { message: "the store is being closed" }])
  })
})

describe("managing", { timeout: 120_000 }, () => {
  it("cancels a running job only if asked to, and ignores its commit", async () => {
    const { kv, queue, settle } = await setUp()
    const signals: Array<AbortSignal> = []
    const end = Promise.withResolvers<void>()
    queue.work(({ commit, signal }) => {
      signals.push(signal)
      commit(Op.set("done", ""))
      return end.promise
    })
    await queue.add("x", { id: "a" }).then(settle)
    assert.deepStrictEqual([await queue.cancel("a"), await queue.cancel("a", { running: true })], [false, true])
    await settle()
    expect(signals).toMatchObject([{ aborted: true }])
    end.resolve()
    await settle()
    assert.strictEqual(await countEntries(kv, ""), 0)
  })

  // fails-with: cancel-leaves-a-hung-handler
  it.each([[1, "failed"], [2, undefined]])(
    "frees the slot of a hung handler (%i attempts)",
    async (attempts, state) => {
      const { kv, queue } = await setUp({ attempts })
      await queue.addMany(["a", "b"].map((id) => ({ data: id, id })))
      queue.work(({ id }) => id === "b" || hang(), { timeout: "1m" })
      await kv.advanceTime("2m")
      assert.strictEqual((await queue.get("b"))?.state, "waiting")
      for (const expected of [true, false]) assert.strictEqual(await queue.cancel("a", { running: true }), expected)
      await kv.advanceTime("3s")
      assert.deepStrictEqual([(await queue.get("a"))?.state, (await queue.get("b"))?.state], [state, "completed"])
    }
  )

  // fails-with: retry-loses-the-priority
  it("retries a job with its own priority and attempts", async () => {
    const { queue, settle } = await setUp({ backoff: 0 })
    queue.work(() => assert.fail("no answer"))
    await queue.add("x", { id: "a", priority: 1, attempts: 2 }).then(settle)
    assert.isTrue(await queue.retry("a"))
    await settle()
    expect(await queue.get("a")).toMatchObject({ state: "failed", priority: 1, attempts: 2 })
  })

  it("clears kept completions and hung handlers, and leaves a pause", async () => {
    const { kv, queue } = await setUp()
    await queue.addMany([1, 3, 5].map((priority) => ({ data: String(priority), priority })))
    queue.work(({ data }) => data === "1" || hang(), { timeout: "1m" })
    await kv.advanceTime("2m")
    await queue.pause()
    await queue.clear()
    await kv.advanceTime("3s")
    assert.deepStrictEqual((await kv.list({ prefix: "queue/" })).entries.map(({ key }) => key), ["queue/q/paused"])
  })

  it("refuses bad arguments with their cause", async () => {
    const { kv, queue } = await setUp()
    const refusals = [
      [kv.queue("q").result("a"), /keepCompleted/],
      [queue.result("a", { timeout: 1 } as never), /unknown option "timeout"/],
      [queue.get(7 as never), /id must be a string, but is a number/],
      [queue.runNow(""), /id must be a string/],
      [queue.list(undefined as never), /state must be one of: waiting/],
      [queue.list({ state: "active" as never }), /state must be/],
      [queue.list({ state: "waiting", limit: 0 }), /limit must be/],
      [queue.list({ state: "running", after: null as never }), /after must be/],
      [queue.cancel("a", { running: "yes" as never }), /true or false/],
      [queue.cancel("a", { force: true } as never), /the options are: running/]
    ] as const
    await Promise.all(
      refusals.map(async ([call, cause]) => assert.match((await rejection("InvalidRequest", call)).message, cause))
    )
  })

  it("a logger of the application gets causes without control characters", async () => {
    const lines: Array<string> = []
    const kv = await openForTest({ memory: true, logLevel: "warn", log: ({ message }) => void lines.push(message) })
    const queue = kv.queue("q", z.string(), { attempts: 2, backoff: 0 })
    queue.work(({ data }) => assert.fail(data))
    await queue.add("\u001b[2J")
    await vi.waitFor(() => expect(lines).toHaveLength(2), { timeout: 60_000 })
    for (const line of lines) assert.include(line, "\\x1b[2J")
  })

  it("the default log cuts and escapes a cause", async () => {
    const printed = vi.spyOn(console, "error").mockImplementation(() => {})
    onTestFinished(() => printed.mockRestore())
    const queue = (await openForTest({ memory: true })).queue("q", z.string(), { attempts: 1 })
    queue.work(({ data }) => assert.fail(data))
    await queue.add("\u001b[2J\r\u009b\ndistkv error: forged".repeat(1000))
    await vi.waitFor(() => expect(printed).toHaveBeenCalled(), { timeout: 60_000 })
    const text = String(printed.mock.calls[0])
    assert.include(text, "\\x1b[2J")
    assert.notMatch(text, /[^\P{Cc}\n]|\ndistkv/u)
    assert.isBelow(text.length, 4100)
  })
})
