/** A program of the fourth release that uses queues, schedules and counters. */
import {
  type CronRun,
  type FailedJob,
  type Job,
  type JobCounts,
  Op,
  Permanent,
  type Queue,
  type Worker
} from "@distkv/promises"
import { once } from "node:events"
import { assert, expect, it } from "vitest"
import { z } from "zod"
import { eventually, openStore, signal } from "./Store.ts"

const Mail = z.object({ to: z.string(), copies: z.int().default(1) })
const none: JobCounts = { waiting: 0, delayed: 0, running: 0, failed: 0 }

it("jobs are added in three ways, and commit their writes", async () => {
  await using kv = await openStore()
  const mails: Queue<z.output<typeof Mail>, z.input<typeof Mail>> = kv.queue("mails", Mail, { remember: "1h" })
  assert.strictEqual(mails.name, "mails")
  assert.deepStrictEqual(await mails.add({ to: "ann" }, { id: "a", signal }), { id: "a", duplicate: false })
  const many = [{ data: { to: "ann" }, id: "a" }, { data: { to: "bob", copies: 2 }, id: "b", remember: "1d" }] as const
  expect(await mails.addMany(many, { signal })).toMatchObject([{ duplicate: true }, { duplicate: false }])
  await kv.txn({ then: await mails.ops({ to: "cy", copies: 4 }, { delay: "2h" }) })
  const { id } = await mails.add({ to: "dan" }, { delay: "1d" })
  assert.deepStrictEqual(await mails.counts({ signal }), { ...none, waiting: 2, delayed: 2 })
  assert.deepStrictEqual([await mails.cancel(id, { signal }), await mails.cancel(id)], [true, false])

  await using _ = mails.work(({ commit, data }) => commit(Op.increment("sent", { by: data.copies })), {
    concurrency: 2
  })
  const countSent = async () => (await kv.get("sent"))?.json()
  await eventually(countSent).toBe(3)
  expect(await mails.addMany(many)).toMatchObject([{ duplicate: true }, { duplicate: true }])
  await kv.advanceTime("2h")
  await eventually(countSent).toBe(7)
  expect(await mails.addMany(many)).toMatchObject([{ duplicate: false }, { duplicate: true }])
})

it("failed jobs are listed, retried, dropped and cleared", async () => {
  await using kv = await openStore()
  const queue = kv.queue<string>("q", undefined, { attempts: 2, backoff: 10, maxBackoff: "1s", keepFailed: "7d" })
  await queue.addMany(["throws", "permanent", "slow"].map((id) => ({ id, data: id })))
  const worker = queue.work(async (job) => {
    if (job.id === "slow") return await once(job.signal, "abort")
    throw job.data === "throws" ? new Error(`attempt ${job.attempt}`) : new Permanent("never", { cause: 7 })
  }, { timeout: "1s", leaseTtl: "1m" })
  await eventually(() => queue.counts()).toEqual({ ...none, failed: 3 })
  await worker.close()
  const page = await queue.failed({ limit: 2, signal })
  const rest = await queue.failed({ after: page.next! })
  assert.isNull(rest.next)
  const expected: Array<FailedJob> = ([["permanent", 1, "never"], ["slow", 2, ""], ["throws", 2, "attempt 2"]] as const)
    .map(([id, attempts, text]) => ({
      id,
      data: id,
      attempts,
      cause: expect.stringContaining(text),
      failedAt: expect.any(Number)
    }))
  expect([...page.jobs, ...rest.jobs].toSorted((a, b) => a.id.localeCompare(b.id))).toMatchObject(expected)
  assert.deepStrictEqual([await queue.retry("slow", { signal }), await queue.drop("throws", { signal })], [true, true])
  assert.deepStrictEqual([await queue.retry("none"), await queue.drop("none")], [false, false])
  assert.deepStrictEqual(await queue.counts(), { ...none, waiting: 1, failed: 1 })
  await queue.clear({ signal })
  assert.deepStrictEqual(await queue.counts(), none)
})

it("a worker that closes aborts its job, and gives it back without using an attempt", async () => {
  await using kv = await openStore()
  const queue = kv.queue<number>("q")
  const { id } = await queue.add(1)
  const attempts: Array<number> = []
  const handle = async (job: Job<number>): Promise<void> => {
    if (attempts.push(job.attempt) === 1) await once(job.signal, "abort")
  }
  const worker: Worker = queue.work(handle)
  await eventually(() => attempts).toEqual([1])
  assert.deepStrictEqual([await queue.cancel(id), await queue.counts()], [false, { ...none, running: 1 }])
  await worker.close({ timeout: 10 })
  queue.work(handle)
  await eventually(() => attempts).toEqual([1, 1])
  // Users test their handlers with jobs of their own.
  await handle({ data: 1, id, attempt: 1, signal, commit: () => undefined })
})

it.each(["run", "skip"] as const)("a schedule runs in its zone, and is retried (missed: %s)", async (missed) => {
  await using kv = await openStore()
  const report = ({ attempt, commit, id, scheduledAt, signal }: CronRun): void => {
    if (attempt === 1) throw new Error("once more")
    commit(Op.set("report", JSON.stringify([scheduledAt.getUTCHours(), Date.parse(id) - +scheduledAt, signal.aborted])))
  }
  const schedule: Worker = kv.cron("report", "0 12 * * *", report, {
    ...{ timeZone: "Asia/Tokyo", missed, prefix: "shop/queue/", timeout: "2d", leaseTtl: "1m" },
    ...{ attempts: 2, backoff: 10, maxBackoff: "1s", keepFailed: "1d" }
  })
  await eventually(async () => (await kv.list({ prefix: "shop/cron/" })).entries).not.toEqual([])
  await kv.advanceTime("1d")
  await eventually(() => kv.get("report")).not.toBeNull()
  assert.deepStrictEqual((await kv.get("report"))?.json(), [3, 0, false])
  await schedule.close({ timeout: "1s" })
})

it("a counter counts each call once, within its window", async () => {
  await using kv = await openStore()
  const idempotencyKey = { ...await kv.openSession(), sequence: 1 }
  const options = { by: 2, window: "1h", idempotencyKey, timeout: "60s", signal } as const
  const { endsInMs, revision } = await kv.increment("n", options)
  assert.closeTo(endsInMs!, 3_600_000, 60_000)
  expect(await kv.increment("n", options)).toMatchObject({ value: 2, revision })
  const { responses } = await kv.txn({ then: [Op.increment("n", { by: 3, window: "1h" })] })
  expect(responses).toMatchObject([{ value: 5, created: false }])
  await kv.advanceTime("2h")
  expect(await kv.increment("n")).toMatchObject({ value: 1, endsInMs: null })
})

it("a leader campaigns again after an error", async () => {
  await using kv = await openStore()
  const errors: Array<unknown> = []
  const lead = () => errors.length === 0 ? Promise.reject(new Error("once")) : Promise.resolve("led")
  assert.strictEqual(await kv.whileLeader("e", lead, { onError: (error) => void errors.push(error) }), "led")
  expect(errors).toMatchObject([{ message: "once" }])
})
