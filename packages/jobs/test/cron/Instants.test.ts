import { Cron } from "croner"
import { Result } from "effect"
import { assert, describe, it } from "vitest"
import { findLatest, parseInstants } from "../../src/cron/Instants.ts"
import { checkSchedule } from "../../src/cron/Options.ts"

const toTime = (minute: string): number => Date.parse(`2026-${minute}Z`)

describe("the instants of a cron pattern", () => {
  // Each row has the start and the instants after it, in UTC.
  const rows = [
    ["30 2 * * *", "UTC", "03-28T12:00 03-29T02:30 03-30T02:30"],
    ["30 2 * * *", "Europe/Berlin", "03-28T12:00 03-29T01:00 03-30T00:30"],
    ["30 2 * * *", "Europe/Berlin", "10-24T12:00 10-25T00:30 10-26T01:30"],
    ["30 2,14 * * *", "Europe/Berlin", "10-24T22:00 10-25T00:30 10-25T13:30"],
    ["30 2,14 * * *", "Europe/Berlin", "03-28T22:00 03-29T01:00 03-29T12:30"],
    [
      "*/15 * * * *",
      "Europe/Berlin",
      "10-25T00:30 10-25T00:45 10-25T01:00 10-25T01:15 10-25T01:30 10-25T01:45 10-25T02:00"
    ],
    ["*/15 * * * *", "Europe/Berlin", "03-29T00:30 03-29T00:45 03-29T01:00 03-29T01:15"],
    ["0 * * * *", "America/New_York", "11-01T04:30 11-01T05:00 11-01T06:00 11-01T07:00"],
    ["0 0 * * *", "America/Havana", "03-07T12:00 03-08T05:00 03-09T04:00"],
    ["45 1 * * *", "Australia/Lord_Howe", "04-04T12:00 04-04T14:45 04-05T15:15"],
    ["0 9 1 * MON", "UTC", "03-30T08:00 03-30T09:00 04-01T09:00"],
    ["0 0 L * *", "UTC", "02-27T12:00 02-28T00:00"]
  ] as const

  // fails-with: cron-repeats-listed-times
  it("are right on the days when clocks change", () => {
    for (const [pattern, zone, times] of rows) {
      const instants = Result.getOrThrow(parseInstants(pattern, zone))
      const [start = 0, ...expected] = times.split(" ").map(toTime)
      // Replicas ask at different times, also within a repeated hour, and must agree.
      const asked = expected.flatMap((at) => [-1, 0, 1, 20 * 60_000, 45 * 60_000, 70 * 60_000].map((ms) => at + ms))
      for (const now of [start, ...asked].filter((at) => at < expected.at(-1)!)) {
        const { findNext } = Result.getOrThrow(parseInstants(pattern, zone))
        assert.strictEqual(findNext(now), expected.find((at) => at > now), `${pattern} in ${zone}`)
        assert.strictEqual(findLatest(instants, start, now), expected.findLast((at) => at <= now) ?? null, times)
      }
    }
  })

  it("finds the latest of a billion in few steps", () => {
    const { findNext } = Result.getOrThrow(parseInstants("* * * * * *", "UTC"))
    const asked: Array<number> = []
    const counted = { findNext: (after: number) => findNext(asked[asked.push(after) - 1]!) }
    assert.strictEqual(findLatest(counted, 0, 1e12 + 999), 1e12)
    assert.isBelow(asked.length, 100)
  })

  // fails-with: cron-stores-short-forms
  it("are stored in their long form", () => {
    const forms = {
      "@daily": "0 0 * * *",
      " @Weekly ": "0 0 * * 0",
      "@hourly": "0 * * * *",
      "@monthly": "0 0 1 * *",
      "@annually": "0 0 1 1 *",
      "0/15 * * * *": "0-59/15 * * * *",
      "1,5/20,2-9/3 /6 2/10 feb/3 MON/2": "1,5-59/20,2-9/3 */6 2-31/10 feb-12/3 MON-6/2",
      "7/10 0 7/8 ? * 7/3": "7-59/10 0 7-23/8 ? * 0-6/3",
      " */5  10-20/2 * * MON-FRI/2": " */5  10-20/2 * * MON-FRI/2"
    }
    for (const [given, stored] of Object.entries(forms)) {
      assert.nestedPropertyVal(checkSchedule("a", given), "declaration.pattern", stored)
      assert.isNotNull(new Cron(stored.trim()).nextRun())
    }
  })

  // fails-with: pattern-of-aws-is-taken
  it("refuses to declare a pattern that another dialect reads otherwise", () => {
    for (
      const pattern of ["0 12 * * ? *", "0 18 ? * MON-FRI *", "? 12 * * *", "0 0 * * 0-SUN", "0 0 * * MON,sun-sun"]
    ) {
      assert.match((checkSchedule("a", pattern) as Error).message, /as patterns of AWS|from Sunday to Sunday/, pattern)
    }
    for (const pattern of ["0 12 * * ?", "0 0 12 ? * MON", "0 0 * * FRI-SUN", "0 0 * * 0-7"]) {
      assert.nestedPropertyVal(checkSchedule("a", pattern), "declaration.pattern", pattern)
    }
  })

  it.each([
    ["@reboot", "UTC", /"@reboot" is unknown.*@daily/],
    ["60/5 * * * *", "UTC", /"60\/5 .* is invalid/],
    ["0/0 * * * *", "UTC", /is invalid: .*step/],
    ["* * * *", "UTC", /five fields/],
    ["* * * * * * 2030", "UTC", /five fields/],
    ["Jan 1 2030 10:00 GMT", "UTC", /five fields/],
    ["61 * * * *", "UTC", /is invalid: .*61/],
    ["*/0 * * * *", "UTC", /is invalid: .*step/],
    ["0 0 30 2 *", "UTC", /never comes/],
    [undefined, "UTC", /must be a string/],
    ["* * * * *", "Europe/Berlim", /"Europe\/Berlim" is unknown/],
    ["* * * * *", null, /is unknown/]
  ])("refuses %s in %s", (pattern, zone, cause) => {
    assert.match(Result.getOrThrow(Result.flip(parseInstants(pattern as string, zone as string))).message, cause)
  })
})
