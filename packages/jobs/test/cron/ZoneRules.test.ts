/** Two processes whose time zone data differ, as Phoenix and Los Angeles do in winter, share one record. */
import { Array as Arr, Result } from "effect"
import { assert, it } from "vitest"
import { parseInstants } from "../../src/cron/Instants.ts"
import { applyDeclaration, findDue } from "../../src/cron/Timing.ts"

const start = Date.parse("2031-01-14T12:00:00Z")

/** The hours of the jobs within two days, counted from the first midnight in UTC. `choose` names who is running. */
const listRuns = (pattern: string, choose: (hour: number) => ReadonlyArray<string>): ReadonlyArray<number> => {
  let record = applyDeclaration(null, { name: "n", pattern, timeZone: "America/Phoenix", missed: "run" }, start)
  return Arr.range(13, 59).flatMap((hour) =>
    choose(hour).flatMap((zone) => {
      const instants = Result.getOrThrow(parseInstants(pattern, `America/${zone}`))
      const due = findDue(record, instants, start + (hour - 12) * 3_600_000, start)
      record = due?.record ?? record
      return due === null ? [] : [hour]
    })
  )
}

const both = (): ReadonlyArray<string> => ["Phoenix", "Los_Angeles"]
const replaced = (hour: number): ReadonlyArray<string> => [hour <= 16 ? "Phoenix" : "Los_Angeles"]

// fails-with: cron-repeats-a-local-time
it("one local time gives one job", () => {
  assert.deepStrictEqual(listRuns("0 9 * * *", both), [16, 40])
  assert.deepStrictEqual(listRuns("0 9,10 * * *", both), [16, 17, 40, 41])
  assert.deepStrictEqual(listRuns("0 9 * * *", replaced), [16, 41])
})

it("an hourly schedule does not pause when the rules change", () => {
  assert.deepStrictEqual(listRuns("0 * * * *", replaced), Arr.range(13, 59))
})
