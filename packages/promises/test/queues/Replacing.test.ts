/** Workers and schedules that are declared twice on one handle. */
import { until } from "@distkv/harness"
import { assert, expect, it } from "vitest"
import { open } from "../../src/index.ts"

/** Each hour, this many minutes from now, so that real time brings no instant. */
const chooseHourly = (minutes: number): string => `${(new Date().getUTCMinutes() + minutes) % 60} * * * *`

// fails-with: keeps-the-older-schedule
it("a later schedule replaces its namesake for good, and no other", async () => {
  await using kv = await open({ memory: true })
  const runs: Array<string> = []
  const old = kv.cron("report", chooseHourly(10), () => runs.push("old"))
  kv.cron("report", chooseHourly(20), () => runs.push("other"), { prefix: "shop/queue/" })
  const edited = kv.cron("report", chooseHourly(30), () => runs.push("new"))
  assert.throws(() => kv.cron("report", "no pattern", () => runs.push("refused")))
  await kv.advanceTime("2h")
  await edited.close()
  await kv.advanceTime("1h")
  await old.close()
  assert.deepStrictEqual(runs, ["other", "new", "other", "new", "other"])
})

// fails-with: aborts-the-jobs-of-a-replaced-worker
it("replace gives all further jobs to the new handler, and lets the running one finish", async () => {
  await using kv = await open({ memory: true })
  const mails = kv.queue<number>("mails")
  const [began, mayEnd] = [Promise.withResolvers<AbortSignal>(), Promise.withResolvers<void>()]
  const runs: Array<number> = []
  const old = mails.work(({ signal }) => (began.resolve(signal), mayEnd.promise), { concurrency: 5 })
  await mails.add(0)
  const signal = await began.promise
  mails.work(() => {})
  kv.queue<number>("mails").work(({ data }) => runs.push(data), { replace: true })
  await kv.advanceTime("10m")
  await mails.addMany([1, 2, 3].map((data) => ({ data })))
  await until("the new handler has run", 20_000, () => runs.length >= 3 || undefined)
  assert.isFalse(signal.aborted)
  mayEnd.resolve()
  await old.close()
  await expect.poll(() => mails.counts()).toMatchObject({ waiting: 0, running: 0 })
  assert.deepStrictEqual(runs, [1, 2, 3])
})

it("replace must be true or false", async () => {
  await using kv = await open({ memory: true })
  assert.throws(() => kv.queue("mails").work(() => {}, { replace: "yes" as never }), /replace must be true or false/)
})
