import { Result } from "effect"
import { assert, it } from "vitest"
import { parseInstants } from "../../src/cron/Instants.ts"
import { measureLateness } from "../../src/cron/Lateness.ts"

const minuteMs = 60_000
const record = { name: "a", pattern: "0 * * * *", timeZone: "UTC", last: 60 * minuteMs, gaps: [] }
const running = { id: "1970-01-01T01:00:00.000Z", attempts: 1, visibleAt: 0 }

// The last instant was at minute 60. Each row ends with the present minute, and the minutes of lateness.
it.each(
  [
    ["whose instant has just come", "run", null, 120.5, 0],
    ["whose instant nobody takes", "run", null, 125, 5],
    ["that skips a missed instant", "skip", null, 125, 0],
    ["whose job is long", "run", running, 119, 0],
    ["whose job outlasts an instant", "skip", running, 120.5, 0.5],
    ["whose job nobody begins", "run", { ...running, attempts: 0 }, 62, 2],
    ["whose job keeps failing", "run", { ...running, cause: "no", visibleAt: 140 * minuteMs }, 130, 10],
    ["whose old job was retried", "run", { ...running, visibleAt: 125 * minuteMs }, 130, 0],
    ["with a foreign job", "run", { ...running, id: "x", visibleAt: 9e15 }, 70, 0]
  ] as const
)("the lateness of a schedule %s is right", (_, missed, job, now, late) => {
  const instants = Result.getOrThrow(parseInstants(record.pattern, "UTC"))
  assert.strictEqual(measureLateness({ ...record, missed }, instants, job, now * minuteMs), late * minuteMs)
})
