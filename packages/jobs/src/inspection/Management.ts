/** Checks the arguments of the calls that look at jobs and manage them. */
import { capture, InvalidRequest, type ServiceError } from "@distkv/core/internal/contract"
import { asksForAll, checkOptions, refuse, withSeveralCommits } from "@distkv/core/internal/jobs"
import { Effect } from "effect"
import type { StoredQueue } from "../Layout.ts"
import { checkName, type QueueTerms } from "../Options.ts"
import { segment } from "../Segments.ts"
import { cancelJob, clearQueue, endDelay } from "./Changing.ts"
import { countJobs } from "./Counting.ts"
import { listJobs } from "./Listing.ts"
import { readDetails, readEntries } from "./Lookup.ts"
import type {
  CancelJobOptions,
  FailedJobs,
  FailedJobsOptions,
  JobPage,
  JobState,
  ListJobsOptions,
  ManagementCalls
} from "./ManagementCalls.ts"
import { awaitResult } from "./Results.ts"
import { resolveFailed } from "./Settled.ts"

const maxLimit = 10_000

/** The form of `next` in each state. */
const cursors: Readonly<Record<JobState, RegExp>> = {
  waiting: /^\d{16}\/\d{16}\//,
  delayed: /^\d{16}\/\d{16}\//,
  running: /^[^/]+$/,
  completed: /^\d{16}\//,
  failed: /^\d{16}\//
}

const list = Effect.fnUntraced(function*(
  queue: StoredQueue,
  options: ListJobsOptions | undefined
): Effect.fn.Return<JobPage, ServiceError> {
  yield* checkOptions(options, ["state", "limit", "after"])
  const { after, state } = options ?? {}
  const limit = options?.limit ?? 100
  if (typeof state !== "string" || !Object.hasOwn(cursors, state)) {
    return yield* refuse(`state must be one of: ${Object.keys(cursors).join(", ")}`)
  }
  if (!Number.isInteger(limit) || limit < 1 || limit > maxLimit) {
    return yield* refuse(`limit must be a whole number from 1 to ${maxLimit}`)
  }
  if (after !== undefined && (typeof after !== "string" || !cursors[state].test(after))) {
    return yield* refuse("after must be the next of an earlier page")
  }
  const { jobs, next } = yield* listJobs(queue, state, { after, limit: asksForAll(options) ? Infinity : limit })
  return { jobs: jobs.map(({ job }) => job), next }
})

const listFailed = Effect.fnUntraced(function*(
  queue: StoredQueue,
  options: FailedJobsOptions | undefined
): Effect.fn.Return<FailedJobs, ServiceError> {
  yield* checkOptions(options, ["limit", "after"])
  const page = yield* list(queue, { ...options, state: "failed" })
  const jobs = page.jobs.map(({ attempts, cause, data, id, times }) => (
    { id, data, failedAt: times.finishedAt ?? 0, attempts, cause }
  ))
  return { jobs, next: page.next }
})

const cancel = Effect.fnUntraced(function*(
  queue: StoredQueue,
  id: string,
  options: CancelJobOptions | undefined
): Effect.fn.Return<boolean, ServiceError> {
  // `Effect.forEach(ids, queue.cancel)` and `ids.map(queue.cancel)` pass an index.
  if (typeof options !== "number") yield* checkOptions(options ?? undefined, ["running"])
  const running = options?.running ?? false
  if (typeof running !== "boolean") return yield* refuse("running must be true or false")
  return yield* cancelJob(queue, segment(id), running)
})

const resolve = Effect.fnUntraced(function*(
  queue: StoredQueue,
  id: string,
  action: "retry" | "drop"
): Effect.fn.Return<boolean, ServiceError> {
  const { handle } = yield* readEntries(queue, segment(id))
  const resolution = handle === null ? "gone" : yield* resolveFailed(queue, handle, action)
  if (resolution === "damaged") return yield* refuse(`the stored job ${JSON.stringify(id)} is damaged: drop it`)
  return resolution === "done"
})

const withId = <A, E>(id: string, call: () => Effect.Effect<A, E>): Effect.Effect<A, E | InvalidRequest> => {
  const checked = checkName("a job's id", id)
  return checked instanceof InvalidRequest ? Effect.fail(checked) : call()
}

export const makeManagementCalls = (queue: StoredQueue, terms: QueueTerms): ManagementCalls => ({
  get: (id) => withId(id, () => Effect.flatMap(readEntries(queue, segment(id)), (found) => readDetails(queue, found))),
  list: (options) => list(queue, capture(options)),
  result: (id) =>
    terms.keepCompleted > 0
      ? withId(id, () => awaitResult(queue, id))
      : refuse('result needs the queue\'s option keepCompleted, such as "1h", here and in the workers'),
  runNow: (id) => withId(id, () => endDelay(queue, segment(id))),
  cancel: (id: string, options?: CancelJobOptions) => withId(id, () => cancel(queue, id, capture(options))),
  counts: countJobs(queue),
  failed: (options) => listFailed(queue, capture(options)),
  retry: (id) => withId(id, () => resolve(queue, id, "retry")),
  drop: (id) => withId(id, () => resolve(queue, id, "drop")),
  clear: withSeveralCommits(queue.kv, (kv) => clearQueue({ ...queue, kv }))
})
