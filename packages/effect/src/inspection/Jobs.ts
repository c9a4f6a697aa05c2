/** Shapes the unfinished jobs of a queue for the command line and the dashboard. */
import type { ServiceError } from "@distkv/core"
import { listJobs as listStored, type StoredJob, type StoredQueue } from "@distkv/core/internal"
import { Effect } from "effect"
import { type FailedQuery, shortenTexts } from "./FailedElements.ts"
import type { JobReport, OpenState, Page } from "./Reports.ts"

const toReport = (stored: StoredJob, length: number): JobReport => {
  const { attempts, pid, priority, state, times: { dueAt, startedAt } } = stored.job
  const { cause, host, id, payload } = shortenTexts(stored, length)
  const progress = state === "running" ? { dueAt: null, attempts: null, cause: null } : { dueAt, attempts, cause }
  return { id, payload, priority, ...progress, startedAt, host, pid }
}

export const listJobs = (
  queue: StoredQueue,
  state: OpenState,
  query: FailedQuery
): Effect.Effect<Page<JobReport>, ServiceError> =>
  Effect.map(
    listStored(queue, state, query),
    ({ jobs, next }) => ({ items: jobs.map((job) => toReport(job, query.textLength)), next })
  )
