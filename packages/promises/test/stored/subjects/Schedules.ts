/** A schedule whose run has succeeded, and one whose process was killed during its run. Both are yearly. */
import type { CronRun } from "@distkv/promises"
import assert from "node:assert/strict"
import { endLeases, farMs, listNames, readText, type Site, type Subject, waitFor } from "../Subject.ts"

/** The time of the lease differs from that of the queues, so that the two are ended separately. */
const options = { timeZone: "UTC", missed: "run", leaseTtl: farMs - 2000, keepFailed: farMs } as const

const declare = async (site: Site, name: string, instant: Date, handler: (run: CronRun) => unknown) => {
  const time = [instant.getUTCSeconds(), instant.getUTCMinutes(), instant.getUTCHours()]
  const pattern = [...time, instant.getUTCDate(), instant.getUTCMonth() + 1, "*"].join(" ")
  return (await site.connect()).cron(name, pattern, handler, options)
}

/** Declares a schedule again and runs it once by hand. Returns how often the recorded instant has run before that. */
const countRuns = async (site: Site, name: string, instant: Date): Promise<number> => {
  const instants: Array<number> = []
  await using schedule = await declare(site, name, instant, ({ scheduledAt }) => instants.push(scheduledAt.getTime()))
  await waitFor(`a run of ${name} by hand`, () => schedule.runNow())
  await waitFor(`the runs of ${name}`, async () => (await listNames(site, `queue/cron%2F${name}/ready/`)).length === 0)
  assert.notEqual(instants.length, 0)
  return instants.filter((time) => time === instant.getTime()).length
}

export const subject: Subject = {
  write: async (site, part) => {
    const instant = new Date(Math.ceil(Date.now() / 1000 + 2) * 1000)
    await site.run(site.kv.set(`instants/${part}`, instant.toISOString()))
    await declare(site, `succeeded-${part}`, instant, () => undefined)
    await new Promise((taken) => void declare(site, `lost-${part}`, instant, () => new Promise(() => taken(null))))
    await waitFor("a success", async () => (await listNames(site, `cron/succeeded-${part}/succeeded`)).length > 0)
  },

  check: async (site, part) => {
    const instant = new Date(await readText(site, `instants/${part}`))
    await endLeases(site, `cron/lost-${part}/declared/`)
    await endLeases(site, `queue/cron%2Flost-${part}/claim/`)
    assert.equal(await countRuns(site, `lost-${part}`, instant), 1)
    assert.equal(await countRuns(site, `succeeded-${part}`, instant), 0)
  }
}
