/** The states of jobs and queues. This module loads nothing, so the command line and the page share it. */
import type { JobState } from "@distkv/jobs"
import type { QueueReport } from "@distkv/jobs/internal/reports"

export const jobStates: ReadonlyArray<JobState> = ["waiting", "delayed", "running", "completed", "failed"]

/** A job that has run for this long counts as stuck. */
export const defaultStuckAfterMs = 600_000
/** Idle workers write nothing, so a queue counts as having none if nothing runs while a job has been due this long. */
const noWorkerAfterMs = 10_000

export interface Condition {
  readonly kind: "paused" | "hung" | "stuck" | "no worker" | "behind" | "retrying"
  readonly text: string
  readonly tone: "warn" | "bad"
}

/** What keeps a queue's jobs from completing. Empty if nothing is known to. */
export const listConditions = (
  queue: QueueReport,
  stuckAfterMs: number = defaultStuckAfterMs
): ReadonlyArray<Condition> => {
  const { hung, oldestDueMs, oldestRunningMs, paused, retrying, running } = queue
  const dueMs = paused ? 0 : oldestDueMs ?? 0
  const conditions: Array<Condition> = []
  const add = (kind: Condition["kind"], tone: Condition["tone"], text: string = kind) =>
    conditions.push({ kind, text, tone })
  if (paused) add("paused", "warn")
  if (hung > 0) add("hung", "bad", `${hung} hung`)
  if ((oldestRunningMs ?? 0) > stuckAfterMs) add("stuck", "bad")
  else if (running + hung === 0 && dueMs > noWorkerAfterMs) add("no worker", "bad")
  else if (dueMs > Math.max(stuckAfterMs, defaultStuckAfterMs)) add("behind", "warn")
  if (retrying > 0) add("retrying", "warn", `${retrying} retrying`)
  return conditions
}
