import { assert, describe, expect, it, vi } from "vitest"
import { type CronOptions, DistKvError, open } from "../src/index.ts"
import { aborted } from "./Stores.ts"

const hourMs = 3_600_000

/** Each hour, half an hour from now, so that real time brings no instant. */
const chooseHourly = (): string => `${(new Date().getUTCMinutes() + 30) % 60} * * * *`

describe("kv.cron", () => {
  // fails-with: cron-is-skipped-over
  it("runs at each instant that advanceTime passes, and misses none", async () => {
    await using kv = await open({ memory: true })
    const times: Array<number> = []
    const schedule = kv.cron("tick", chooseHourly(), async ({ id, scheduledAt }) => {
      for (let i = 0; i < 20; i++) await kv.set("last", id)
      times.push(scheduledAt.getTime())
    }, { missed: "skip" })
    await kv.advanceTime("1d")
    assert.deepStrictEqual(times, Array.from({ length: 24 }, (_, i) => times[0]! + i * hourMs))
    await schedule.close()
    await kv.advanceTime("2h")
    assert.lengthOf(times, 24)
    assert.isEmpty((await kv.list({ prefix: "queue/" })).entries)
  })

  it("aborts a run at its timeout, keeps its cause, and goes on", async () => {
    await using kv = await open({ memory: true, logLevel: "none" })
    kv.cron("slow", chooseHourly(), ({ signal }) => aborted(signal), { timeout: "1m" })
    await kv.advanceTime("2h")
    const failure = { attempts: 1, cause: expect.stringContaining("timeout") }
    expect((await kv.queue("cron/slow").failed()).jobs).toMatchObject([failure, failure])
  })

  it("runs now, pauses and resumes, also right after its declaration", async () => {
    await using kv = await open({ memory: true })
    let runs = 0
    const schedule = kv.cron("tick", chooseHourly(), () => void runs++)
    assert.isTrue(await schedule.runNow())
    await vi.waitUntil(() => kv.get("cron/tick/succeeded"), 60_000)
    await schedule.pause()
    await kv.advanceTime("3h")
    await schedule.resume()
    await kv.advanceTime("2h")
    assert.strictEqual(runs, 3)
    await expect(schedule.pause({ signal: AbortSignal.abort() })).rejects.toMatchObject({ applied: "no" })
  })

  // fails-with: cron-reads-the-signal
  it("completes a run that ends after its close, if it has not read its signal", async () => {
    await using kv = await open({ memory: true, logLevel: "none" })
    const [started, mayEnd] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    const schedule = kv.cron("tick", chooseHourly(), () => {
      started.resolve()
      return mayEnd.promise
    })
    await schedule.runNow()
    await started.promise
    await Promise.all([schedule.close({ timeout: 0 }), kv.advanceTime("5s")])
    mayEnd.resolve()
    await vi.waitUntil(() => kv.get("cron/tick/succeeded"), 30_000)
    assert.isEmpty((await kv.list({ prefix: "queue/" })).entries)
  })

  it("refuses bad arguments when they are given", async () => {
    await using kv = await open({ memory: true })
    const refuses = (cause: RegExp, options: unknown, pattern = "* * * * *", name = "a", f = () => {}) =>
      assert.throws(() => kv.cron(name, pattern, f, options as CronOptions), DistKvError as never, cause)
    refuses(/"0 25 \* \* \*" is invalid: .*25/, {}, "0 25 * * *")
    refuses(/"Berlin" is unknown/, { timeZone: "Berlin" })
    refuses(/unknown option "timezone".*timeZone/, { timezone: "UTC" })
    refuses(/missed must be/, { missed: true })
    refuses(/attempts must be/, { attempts: 0 })
    refuses(/timeout/, { timeout: "soon" })
    refuses(/prefix must be/, { prefix: 1 })
    refuses(/options must be/, null)
    refuses(/name must be/, {}, undefined, "")
    refuses(/handler must be/, {}, undefined, undefined, null as never)
  })
})
