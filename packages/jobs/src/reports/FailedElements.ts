/** Shapes the failed jobs of a queue for the command line and the dashboard. */
import type { Entry, ServiceError } from "@distkv/core/internal/contract"
import { idIn } from "@distkv/core/internal/jobs"
import { Effect } from "effect"
import { shorten } from "../Failure.ts"
import { describeFailed, type StoredJob, toFailedPrefix } from "../inspection/Describing.ts"
import { listJobs } from "../inspection/Listing.ts"
import type { StoredQueue } from "../Layout.ts"
import { unescape } from "../Segments.ts"
import type { FailedElement, JobReport, Page } from "./Reports.ts"
import { toText } from "./toText.ts"

/** An id that is too long is shown as it is in the key, so that it still finds its job. */
export const shortenTexts = (
  { damaged, job: { cause, data, host, id }, key }: StoredJob,
  length: number
): Pick<JobReport, "id" | "payload" | "cause" | "host"> => ({
  id: id.length > length ? unescape(idIn(key)) : id,
  payload: toText(damaged ?? data, length),
  cause: cause && shorten(cause, length),
  host: host && shorten(host, length)
})

const toReport = (queue: StoredQueue, stored: StoredJob, length: number): FailedElement => {
  const { job: { attempts, times }, key } = stored
  const { cause, id, payload } = shortenTexts(stored, length)
  return { handle: key.slice(toFailedPrefix(queue).length), id, failedAt: times.finishedAt, attempts, cause, payload }
}

export const describeElement = (queue: StoredQueue, entry: Entry, length: number): FailedElement =>
  toReport(queue, describeFailed(queue, entry), length)

export interface FailedQuery {
  readonly after?: string | undefined
  readonly limit: number
  /** The most characters of a payload or cause. */
  readonly textLength: number
}

export const listFailed = (queue: StoredQueue, query: FailedQuery): Effect.Effect<Page<FailedElement>, ServiceError> =>
  Effect.map(
    listJobs(queue, "failed", query),
    ({ jobs, next }) => ({ items: jobs.map((job) => toReport(queue, job, query.textLength)), next })
  )
