/** The metrics of schedules, which are part of `/metrics/workflows`. */
import type { DistKv, ServiceError } from "@distkv/core"
import { listSchedules, orIfForbidden, type ScheduleReport } from "@distkv/jobs/internal/reports"
import { Effect } from "effect"
import type { Exposition } from "../metrics/Exposition.ts"

const maxMeasuredSchedules = 500

/** The name, the help text and the value of each gauge. */
const gauges: ReadonlyArray<readonly [string, string, (schedule: ScheduleReport) => number]> = [
  ["late_seconds", "Time for which a late schedule should have begun a run, or 0.", ({ lateMs }) => lateMs / 1000],
  [
    "last_success_timestamp_seconds",
    "The scheduled time of the last run that succeeded, in seconds since 1970, or 0.",
    ({ lastSuccessAt }) => (lastSuccessAt ?? 0) / 1000
  ],
  [
    "success_overdue_seconds",
    "Time since the first scheduled time after the last success, or 0.",
    ({ successOverdueMs }) => successOverdueMs / 1000
  ],
  ["hung", "1 while a handler still runs after its timeout.", ({ state }) => Number(state === "hung")],
  ["paused", "1 while the schedule is paused.", ({ paused }) => Number(paused)],
  ["declared", "1 while a process declares the schedule.", ({ declared }) => Number(declared)]
]

const readSchedules = Effect.fnUntraced(function*(
  kv: DistKv["Service"],
  prefix: string
): Effect.fn.Return<ReadonlyArray<ScheduleReport>, ServiceError> {
  const found: Array<ScheduleReport> = []
  let after: string | undefined
  // A page may be short, since each declaring process has a key among the records. Foreign keys must not prolong this.
  for (let pages = 0; pages < 50 && found.length < maxMeasuredSchedules; pages++) {
    const page = yield* listSchedules(kv, prefix, { after, limit: maxMeasuredSchedules - found.length, textLength: 1 })
    found.push(...page.items)
    if (page.next === null) break
    after = page.next
  }
  return found
})

/** A token that covers only the queues gets no series. */
export const measureSchedules = (
  kv: DistKv["Service"],
  queuePrefix: string,
  out: Exposition
): Effect.Effect<void, ServiceError> =>
  readSchedules(kv, queuePrefix).pipe(
    orIfForbidden([]),
    Effect.map((schedules) => {
      for (const [name, help, read] of gauges) {
        out.labelled(`schedule_${name}`, "gauge", help, "schedule", schedules.map((one) => [one.name, read(one)]))
      }
    })
  )
