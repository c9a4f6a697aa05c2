/** Decides whether a schedule that is declared and not paused is late. */
import type { Ready } from "@distkv/core/internal/jobs"
import { DateTime, Option } from "effect"
import type { Instants } from "./Instants.ts"
import type { ScheduleRecord } from "./Layout.ts"
import { graceMs } from "./Timing.ts"

/**
 * The time for which it should have begun a run, or 0. It is late if its unfinished `job` has outlasted the next
 * instant, or if for a minute no process has added a job that was due, or has begun it.
 */
export const measureLateness = (
  { last, missed }: ScheduleRecord,
  { findNext }: Instants,
  job: Pick<Ready, "attempts" | "cause" | "id" | "visibleAt"> | null,
  now: number
): number => {
  const measureWait = (dueAt: number): number => now - dueAt > graceMs ? now - dueAt : 0
  // With "skip", a missed instant stays open on purpose.
  if (job === null) return missed === "skip" ? 0 : measureWait(findNext(last))
  const instant = Option.getOrNull(DateTime.make(job.id))?.epochMilliseconds ?? 0
  // A failed job that was retried by hand counts from then.
  const dueAt = Math.min(now, Math.max(instant, job.cause === undefined ? job.visibleAt : 0))
  return Math.max(0, now - findNext(dueAt), job.attempts === 0 ? measureWait(dueAt) : 0)
}
