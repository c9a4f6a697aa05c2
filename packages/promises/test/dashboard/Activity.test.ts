import { assert, expect, it } from "vitest"
import { open } from "../../src/index.ts"
import { ask } from "./Calls.ts"

const patiently = { timeout: 60_000 }
const prefix = "queue-activity/"

it("counts attempts and waits without a write of its own, and deletes old counts with a later job", async () => {
  await using kv = await open({ memory: true, logLevel: "none" })
  const mails = kv.queue("shop/mails", { attempts: 1 })
  for (const isGood of [true, true, false]) await mails.add(isGood)
  await kv.advanceTime("5m")
  mails.work(({ data }) => assert.isTrue(data))
  await expect.poll(() => mails.counts(), patiently).toMatchObject({ failed: 1 })
  const { queues: [sums] } = await ask(kv.dashboard({ authorize: () => true }), "GET dashboard/queues/activity")
  assert.include(sums, { name: "shop/mails", completed: 2, failed: 1 })
  assert.closeTo(sums.waitedMs / 3, 330_000, 30_000)
  assert.include(
    await kv.metrics({ format: "prometheus" }),
    'distkv_queue_recent_failed_attempts{queue="shop/mails"} 1'
  )
  const { entries: [failed] } = await kv.list({ prefix: "queue/shop%2Fmails/settled/" })
  await kv.advanceTime("62m")
  assert.strictEqual((await kv.status()).revision, failed!.modRevision)
  await mails.add(true)
  await expect.poll(async () => (await kv.list({ prefix })).entries.map((entry) => entry.text().slice(0, 3)), patiently)
    .toEqual(["1 0"])
})

it("counts the jobs of many queues in a limited number of entries", async () => {
  await using kv = await open({ memory: true, logLevel: "none" })
  for (let n = 0; n < 140; n++) {
    await kv.queue(`q${n}`).add(null)
    await new Promise((resolve) => kv.queue(`q${n}`).work(resolve))
  }
  const countAll = async () => {
    const minutes: Array<{ completed: number }> =
      (await ask(kv.dashboard({ authorize: () => true }), "GET dashboard/queues/activity")).minutes
    return minutes.reduce((sum, { completed }) => sum + completed, 0)
  }
  await expect.poll(countAll, patiently).toBe(140)
  // The jobs may have ended in two minutes.
  assert.isAtMost((await kv.list({ prefix, limit: 1000 })).entries.length, 2 * 67)
})

it("runs all delayed jobs once, although they fail and are delayed again", async () => {
  await using kv = await open({ memory: true, logLevel: "none" })
  const mails = kv.queue("mails", { backoff: "1h" })
  await Promise.all(Array.from({ length: 120 }, () => mails.add(null, { delay: "10m" })))
  let runs = 0
  mails.work(() => assert.fail(String(runs++)), { concurrency: 50 })
  for (let after: string | null = ""; after !== null && runs <= 120;) {
    after = (await ask(
      kv.dashboard({ authorize: () => true }),
      `POST dashboard/queues/run-now&name=mails&all=delayed${after && `&after=${after}`}`
    ))
      .next
    await expect.poll(() => mails.counts(), patiently).toMatchObject({ delayed: 120 })
  }
  assert.strictEqual(runs, 120)
})
