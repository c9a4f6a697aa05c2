/** Counts the jobs of a queue, and measures how it is doing. */
import { type Entry, Op, type ServiceError } from "@distkv/core/internal/contract"
import { findPlace, idIn, readProgress } from "@distkv/core/internal/jobs"
import { Effect, Number as Num } from "effect"
import { readClaimant, type StoredQueue } from "../Layout.ts"
import { readDueTime, toFailedPrefix } from "./Describing.ts"
import type { JobCounts } from "./ManagementCalls.ts"
import { type KeyRange, readRanges, type ReadyRanges, toRange } from "./ReadyRanges.ts"

export interface QueueSummary extends JobCounts {
  /** The unfinished jobs with a failed attempt. In a long queue it is a lower bound. */
  readonly retrying: number
  /** The most failed attempts of one of those. */
  readonly mostFailures: number
  /** The handlers that go on after their timeout. */
  readonly hung: number
  readonly paused: boolean
  /** The time for which the oldest waiting job has been due. */
  readonly oldestDueMs: number | null
  /** The age of the oldest running attempt. */
  readonly oldestRunningMs: number | null
}

/** A summary reads this many jobs at each place where retries gather, and this many claims. */
const sampled = { jobs: 500, claims: 9000 }

const countKeys = (
  { kv }: StoredQueue,
  ranges: ReadonlyArray<KeyRange>,
  atRevision: number
): Effect.Effect<number, ServiceError> =>
  Effect.map(
    Effect.forEach(ranges, (range) => kv.list({ ...range, limit: 1, keysOnly: true, count: true, atRevision })),
    (pages) => Num.sumAll(pages.map(({ count = 0 }) => count))
  )

const countIn = Effect.fnUntraced(function*(
  queue: StoredQueue,
  ranges: ReadyRanges
): Effect.fn.Return<JobCounts, ServiceError> {
  const [due = 0, later = 0, running = 0, failed = 0] = yield* Effect.forEach(
    [ranges.due, ranges.later, [toRange(queue.claim)], [toRange(toFailedPrefix(queue))]],
    (some) => countKeys(queue, some, ranges.atRevision),
    { concurrency: "unbounded" }
  )
  // A worker whose clock is ahead runs jobs that are not yet due here.
  const early = Math.max(0, running - due)
  return { waiting: due - running + early, delayed: Math.max(0, later - early), running, failed }
})

export const countJobs = (queue: StoredQueue): Effect.Effect<JobCounts, ServiceError> =>
  Effect.flatMap(readRanges(queue), (ranges) => countIn(queue, ranges))

/** A queue exists only through its jobs, hung handlers and pause. */
export const isStored = Effect.fnUntraced(function*(
  { element, hung, kv, paused, settled }: StoredQueue
): Effect.fn.Return<boolean, ServiceError> {
  const ranges = [...[element, hung, settled].map(toRange), { from: paused, to: `${paused}\u0001` }]
  const { responses } = yield* kv.txn({ then: ranges.map((range) => Op.list({ ...range, limit: 1, keysOnly: true })) })
  return responses.some(({ entries }) => entries.length > 0)
})

/** For each priority: the first and the last due jobs, and the first delayed ones. A job may come twice. */
const sampleReady = Effect.fnUntraced(function*(
  { kv }: StoredQueue,
  { atRevision, due, later }: ReadyRanges,
  running: number
): Effect.fn.Return<ReadonlyArray<Entry>, ServiceError> {
  const page = { atRevision, limit: sampled.jobs }
  const pages = yield* Effect.forEach(later, (range) => kv.list({ ...range, ...page }))
  for (const range of due) {
    const first = yield* kv.list({ ...range, atRevision, limit: running + sampled.jobs })
    pages.push(first)
    if (first.more) pages.push(yield* kv.list({ ...range, ...page, reverse: true }))
  }
  return pages.flatMap(({ entries }) => entries)
})

export const summarizeQueue = Effect.fnUntraced(function*(
  queue: StoredQueue,
  given?: ReadyRanges
): Effect.fn.Return<QueueSummary, ServiceError> {
  const ranges = given ?? (yield* readRanges(queue))
  const { atRevision, now } = ranges
  const { entries: claims } = yield* queue.kv.list({ prefix: queue.claim, limit: sampled.claims, atRevision })
  const { entries: [pause] } = yield* queue.kv.getMany([queue.paused], { atRevision })
  const claimed = new Set(claims.map(({ key }) => idIn(key)))
  const sample = yield* sampleReady(queue, ranges, claims.length)
  const dueTimes = sample.flatMap(({ key }) => {
    const [id, place] = [idIn(key), findPlace(queue, key)]
    return place === null || place.visibleAt > now || claimed.has(id) ? [] : readDueTime({ ...place, id })
  })
  const failures = new Map(sample.flatMap(({ key, value }) => {
    const { attempts, cause, claimed: isRunning } = readProgress(value)
    return cause === undefined ? [] : [[key, isRunning === true ? attempts - 1 : attempts] as const]
  }))
  const findAge = (times: ReadonlyArray<number>): number | null =>
    times.length === 0 ? null : times.reduce((age, time) => Math.max(age, now - time), 0)
  return {
    ...yield* countIn(queue, ranges),
    retrying: failures.size,
    mostFailures: [...failures.values()].reduce((most, one) => Math.max(most, one), 0),
    hung: yield* countKeys(queue, [toRange(queue.hung)], atRevision),
    paused: pause != null,
    oldestDueMs: findAge(dueTimes),
    oldestRunningMs: findAge(claims.flatMap(({ value }) => readClaimant(value).start ?? []))
  }
})
