/** Schedules. A stored schedule that has missed an instant runs at once, so no step waits for the clock. */
import { assert, vi } from "vitest"
import type { Steps } from "./Step.ts"

export const cronSteps: Steps = {
  cron: async ({ Op, kv, own, see }) => {
    const countLeases = async () => (await kv.leases.list()).length
    const leases = await countLeases()
    // Once a year, about half a year from now.
    const pattern = `0 0 1 ${(new Date().getUTCMonth() + 6) % 12 + 1} *`
    const stored = { name: "yearly", pattern, timeZone: "Asia/Tokyo", missed: "run", last: 0, gaps: [] }
    await kv.set(`${own}cron/yearly`, JSON.stringify(stored))
    const { promise: ran, resolve } = Promise.withResolvers<unknown>()
    const schedule = kv.cron("yearly", pattern, ({ attempt, commit, id, scheduledAt }) => {
      commit(Op.set(`${own}ran`, ""))
      resolve([attempt, scheduledAt.getUTCHours(), id === scheduledAt.toISOString()])
    }, { timeZone: stored.timeZone, prefix: `${own}queue/`, leaseTtl: "1h" })
    assert.deepStrictEqual(await ran, [1, 15, true])
    await vi.waitUntil(() => kv.get(`${own}ran`), 60_000)
    await schedule.pause()
    await see(schedule.runNow())
    await schedule.resume()
    await see(schedule.runNow())
    await vi.waitUntil(async () => (await kv.get(`${own}ran`))?.version === 2, 60_000)
    await schedule.close()
    await schedule[Symbol.asyncDispose]()
    await see((await kv.get(`${own}ran`))?.version)
    // Other steps list all leases and keys, and these differ between stores.
    await vi.waitUntil(async () => await countLeases() <= leases, 60_000)
    await kv.deleteRange({ prefix: own })
  }
}
