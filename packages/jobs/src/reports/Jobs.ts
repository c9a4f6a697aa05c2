/** Shapes the jobs of a queue for the command line and the dashboard. */
import type { DistKv, ServiceError } from "@distkv/core/internal/contract"
import { Effect } from "effect"
import type { StoredJob } from "../inspection/Describing.ts"
import { listJobs as listStored } from "../inspection/Listing.ts"
import { readDetails, readEntries } from "../inspection/Lookup.ts"
import type { JobState } from "../inspection/ManagementCalls.ts"
import { readClaimant, type StoredQueue } from "../Layout.ts"
import { unescape } from "../Segments.ts"
import { type FailedQuery, shortenTexts } from "./FailedElements.ts"
import { type NamedQueue, toSegment, visitQueues } from "./Queues.ts"
import type { FullJobReport, HungHandler, JobReport, OpenState, Page } from "./Reports.ts"
import { toText } from "./toText.ts"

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

const toFullReport = ({ name }: NamedQueue, stored: StoredJob, length: number): FullJobReport => {
  const { attempts, pid, priority, result, state, times } = stored.job
  const { cause, host, id, payload } = shortenTexts(stored, length)
  const text = result === undefined ? null : toText(result, length)
  return { queue: name, id, state, priority, attempts, ...times, host, pid, payload, result: text, cause }
}

export const listFullJobs = (
  queue: NamedQueue,
  state: JobState,
  query: FailedQuery
): Effect.Effect<Page<FullJobReport>, ServiceError> =>
  Effect.map(
    listStored(queue, state, query),
    ({ jobs, next }) => ({ items: jobs.map((job) => toFullReport(queue, job, query.textLength)), next })
  )

export const findJob = Effect.fnUntraced(function*(
  queue: NamedQueue,
  id: string,
  textLength: number
): Effect.fn.Return<FullJobReport | null, ServiceError> {
  const job = yield* readDetails(queue, yield* readEntries(queue, toSegment(id)))
  return job && toFullReport(queue, { job, key: toSegment(id), damaged: null }, textLength)
})

/** Looks for an id in one page of the queues. */
export const searchQueues = (
  kv: DistKv["Service"],
  prefix: string,
  id: string,
  query: FailedQuery
): Effect.Effect<Page<FullJobReport>, ServiceError> =>
  visitQueues(kv, prefix, query, (queue) => findJob(queue, id, query.textLength))

export const listHung = (
  { hung, kv }: StoredQueue,
  limit: number
): Effect.Effect<ReadonlyArray<HungHandler>, ServiceError> =>
  Effect.map(kv.list({ prefix: hung, limit }), ({ entries }) =>
    entries.map(({ key, value }) => {
      const { host = null, pid = null, start: startedAt = null } = readClaimant(value)
      return { id: unescape(key.slice(hung.length, key.lastIndexOf("/"))), startedAt, host, pid }
    }))
