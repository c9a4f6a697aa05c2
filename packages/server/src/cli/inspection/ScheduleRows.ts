/** The table of schedules that `queues` prints. */
import type { ScheduleReport } from "@distkv/jobs/internal/reports"
import { type Cell, formatAge, formatTime } from "./Listing.ts"

export const scheduleHeading: ReadonlyArray<string> = ["SCHEDULE", "PATTERN", "ZONE", "NEXT", "LAST", "OUTCOME"]

/** The present state comes first, so that an earlier success does not hide it. */
const describeOutcome = ({ cause, lateMs, outcome, startedAt, state }: ScheduleReport): Cell => {
  const last = cause === null ? outcome : `${outcome}: ${cause.split("\n")[0]}`
  if (state === "idle" || state === "undeclared") return last
  return [
    state === "late" ? `late by ${formatAge(lateMs)}` : state,
    startedAt !== null && `its job began at ${formatTime(startedAt)}`,
    outcome === "failed" && `the last one ${last}`
  ].filter(Boolean).join("; ")
}

export const toScheduleRow = (schedule: ScheduleReport): ReadonlyArray<Cell> => {
  const { declared, lastAt, name, nextAt, pattern, paused, timeZone } = schedule
  const next = declared ? formatTime(paused ? null : nextAt) : "no process declares it"
  return [name, pattern, timeZone, next, formatTime(lastAt), describeOutcome(schedule)]
}
