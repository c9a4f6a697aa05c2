/** A program of the fifth release that looks up and manages jobs and schedules. */
import {
  type CronSchedule,
  type FailedAttempt,
  type JobDetails,
  JobFailed,
  type JobManagement,
  type JobState,
  Permanent
} from "@distkv/promises"
import { once } from "node:events"
import { hostname } from "node:os"
import { assert, expect, it } from "vitest"
import { eventually, openStore, signal } from "./Store.ts"

/** Reads pages of one job, so that it needs `after`. */
const listIds = async (queue: JobManagement, state: JobState, after?: string): Promise<Array<string>> => {
  const { jobs, next } = await queue.list({ state, limit: 1, after, signal })
  assert.isAtMost(jobs.length, 1)
  return [...jobs.map(({ id }) => id), ...next === null ? [] : await listIds(queue, state, next)]
}

it("a delayed job runs now, and its result is kept for a time", async () => {
  await using kv = await openStore()
  const queue = kv.queue<number>("reports", { keepCompleted: "1h" })
  await queue.add(6, { id: "annual", delay: "6h", priority: 2 })
  const { addedAt, dueAt } = (await queue.get("annual", { signal }))!.times
  assert.closeTo(dueAt! - addedAt!, 6 * 3_600_000, 60_000)
  assert.deepStrictEqual(await listIds(queue, "delayed"), ["annual"])
  await using _ = queue.work(({ data }) => ({ pages: data * 2 }))
  assert.deepStrictEqual([await queue.runNow("annual", { signal }), await queue.runNow("none")], [true, false])
  assert.deepStrictEqual(await queue.result("annual", { signal }), { pages: 12 })
  const time = expect.any(Number)
  const expected: Omit<JobDetails, "times"> = {
    ...{ id: "annual", state: "completed", data: 6, priority: 2, attempts: 1, cause: null },
    ...{ result: { pages: 12 }, host: hostname(), pid: process.pid }
  }
  expect(await queue.get("annual")).toMatchObject({ ...expected, times: { startedAt: time, finishedAt: time } })
  assert.deepStrictEqual(await listIds(queue, "completed"), ["annual"])
  await kv.advanceTime("2h")
  await eventually(() => queue.get("annual")).toBeNull()
  await expect(queue.result("annual")).rejects.toMatchObject({ code: "NotFound" })
  await expect(kv.queue("others").result("annual")).rejects.toMatchObject({ code: "InvalidRequest" })
})

it("a paused queue starts no job, and then runs them by priority", async () => {
  await using kv = await openStore()
  const queue = kv.queue<string>("q")
  await queue.pause({ signal })
  const ran: Array<string> = []
  await using _ = queue.work(({ data }) => ran.push(data), { concurrency: 1 })
  await queue.add("last", { priority: 5 })
  await queue.add("usual", { delay: -1000 })
  await queue.addMany([{ data: "second", priority: 2 }])
  await kv.txn({ then: await queue.ops("first", { priority: 1 }) })
  await kv.advanceTime("1s")
  assert.deepStrictEqual([ran, (await listIds(queue, "waiting")).length], [[], 4])
  await queue.resume({ signal })
  await eventually(() => ran).toEqual(["first", "second", "usual", "last"])
})

it("a job has its own attempts, and its failures reach onError and result", async () => {
  await using kv = await openStore()
  const queue = kv.queue<string>("q", { attempts: 9, backoff: 10, keepCompleted: "1h" })
  const failures: Array<FailedAttempt & { readonly error: unknown }> = []
  await using _ = queue.work(({ data }) => {
    throw data === "never" ? new Permanent(data) : new Error(data)
  }, { onError: (error, attempt) => failures.push({ ...attempt, error }) })
  await queue.add("twice", { id: "a", attempts: 2 })
  const error = await queue.result("a").catch((thrown: unknown) => thrown)
  assert.instanceOf(error, JobFailed)
  expect(error).toMatchObject({ name: "JobFailed", code: "JobFailed", id: "a", reason: expect.stringMatching(/twice/) })
  await eventually(() => failures).toMatchObject([
    { id: "a", data: "twice", attempt: 1, willRetry: true, error: { message: "twice" } },
    { id: "a", data: "twice", attempt: 2, willRetry: false }
  ])
  await kv.txn({ then: await queue.ops("once", { attempts: 1 }) })
  await queue.add("never")
  await eventually(() => listIds(queue, "failed")).toHaveLength(3)
  const { jobs } = await queue.list({ state: "failed" })
  expect(Object.fromEntries(jobs.map(({ attempts, data }) => [data, attempts]))).toEqual({
    twice: 2,
    once: 1,
    never: 1
  })
  // Users make such errors for their own tests.
  expect(new JobFailed({ id: "b", message: "no", reason: null })).toMatchObject({
    id: "b",
    message: "no",
    reason: null
  })
})

it("maxRunning holds for all workers, and cancelling a running job frees its place", async () => {
  await using kv = await openStore()
  const queue = kv.queue<number>("q")
  await queue.addMany([{ id: "a", data: 1, priority: 1 }, { id: "b", data: 2 }])
  const aborted: Array<string> = []
  for (const concurrency of [2, 3]) {
    queue.work((job) => once(job.signal, "abort").then(() => aborted.push(job.id)), { concurrency, maxRunning: 1 })
  }
  await eventually(() => listIds(queue, "running")).toEqual(["a"])
  await kv.advanceTime("1s")
  assert.deepStrictEqual(await listIds(queue, "waiting"), ["b"])
  assert.deepStrictEqual([await queue.cancel("a"), await queue.cancel("a", { running: true, signal })], [false, true])
  await eventually(() => aborted).toEqual(["a"])
  await eventually(() => listIds(queue, "running")).toEqual(["b"])
  assert.isNull(await queue.get("a"))
  await queue.clear()
  await eventually(() => aborted).toEqual(["a", "b"])
})

it("a worker replaces the earlier ones, as after a hot reload", async () => {
  await using kv = await openStore()
  const queue = kv.queue<number>("q", { keepCompleted: "1h" })
  queue.work(() => "old", { replace: true })
  assert.strictEqual(await queue.result((await queue.add(0)).id), "old")
  queue.work(() => "new", { replace: true })
  await kv.advanceTime("1s")
  const added = await queue.addMany([1, 2, 3, 4].map((data) => ({ data })))
  assert.deepStrictEqual(await Promise.all(added.map(({ id }) => queue.result(id))), ["new", "new", "new", "new"])
})

it("a schedule runs now unless it is paused", async () => {
  await using kv = await openStore()
  const attempts: Array<number> = []
  const schedule: CronSchedule = kv.cron("report", "@yearly", ({ attempt }) => attempts.push(attempt))
  await schedule.pause({ signal })
  assert.isFalse(await schedule.runNow())
  await schedule.resume({ signal })
  assert.isTrue(await schedule.runNow({ signal }))
  await eventually(() => attempts[0]).toBe(1)
  await schedule.close({ timeout: "1s" })
})

it.each([["@daily", 86_400_000], ["0/15 * * * *", 900_000]])("%s is a pattern", async (pattern, period) => {
  await using kv = await openStore()
  const instants: Array<number> = []
  kv.cron("report", pattern, ({ scheduledAt }) => instants.push(+scheduledAt), { timeZone: "UTC" })
  await eventually(async () => (await kv.list({ prefix: "cron/" })).entries).not.toEqual([])
  await kv.advanceTime(period)
  await eventually(() => instants).not.toEqual([])
  assert.strictEqual(instants[0]! % period, 0)
})
