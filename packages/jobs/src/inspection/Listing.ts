/** Lists the jobs of one state. A page is read at one revision, with a bounded amount of work. */
import type { Entry, ServiceError } from "@distkv/core/internal/contract"
import { findPlace, idIn, maxWholeBytes, readyOf, tooLongToList } from "@distkv/core/internal/jobs"
import { Array as Arr, Effect } from "effect"
import type { StoredQueue } from "../Layout.ts"
import {
  describeFailed,
  describeKept,
  describeRunning,
  describeUnclaimed,
  readKeyTime,
  type StoredJob,
  toFailedPrefix
} from "./Describing.ts"
import { toNamedKey } from "./Lookup.ts"
import type { JobState } from "./ManagementCalls.ts"
import { readRanges, type ReadyRanges, toRange } from "./ReadyRanges.ts"

interface PageQuery {
  readonly after?: string | undefined
  /** Infinity for all jobs. */
  readonly limit: number
}

interface StoredPage {
  readonly jobs: ReadonlyArray<StoredJob>
  readonly next: string | null
}

/** The states whose order is kept in small entries: `ready`, `claim` or `keptAt`. */
type IndexedState = Exclude<JobState, "failed">

/** Each payload may have 1 MiB, and the answer to a read is limited. */
const payloadsPerRead = 4
const keysPerRead = 128
/** A page ends after so many keys or bytes, including those of the jobs that it passes over. */
const mostPerPage = { keys: 4096, bytes: 16 * 1024 * 1024 }

const mostOfAll = { jobs: 10_000, keys: Infinity, bytes: maxWholeBytes }

const listFailed = Effect.fnUntraced(function*(
  queue: StoredQueue,
  { after, limit }: PageQuery
): Effect.fn.Return<StoredPage, ServiceError> {
  const prefix = toFailedPrefix(queue)
  const page = limit === Infinity ? {} : { after: after && prefix + after, limit }
  const { entries, more } = yield* queue.kv.list({ prefix, ...page, reverse: true })
  const jobs = entries.map((entry) => describeFailed(queue, entry))
  return { jobs, next: more ? entries.at(-1)!.key.slice(prefix.length) : null }
})

const dropClaimed = Effect.fnUntraced(function*(
  queue: StoredQueue,
  page: ReadonlyArray<Entry>,
  atRevision: number
): Effect.fn.Return<ReadonlyArray<Entry>, ServiceError> {
  const ready = page.filter(({ key }) => findPlace(queue, key) !== null)
  if (ready.length === 0) return ready
  const { entries } = yield* queue.kv.getMany(ready.map(({ key }) => queue.claim + idIn(key)), { atRevision })
  return ready.filter((_, index) => entries[index] === null)
})

interface Loaded {
  readonly key: string
  /** Null for a `keptAt` entry whose id has completed again. */
  readonly stored: StoredJob | null
  readonly bytes: number
}

/** Reads the jobs that some entries of an index stand for. */
const loadJobs = Effect.fnUntraced(function*(
  queue: StoredQueue,
  state: IndexedState,
  index: ReadonlyArray<Entry>,
  { atRevision, now }: ReadyRanges
): Effect.fn.Return<ReadonlyArray<Loaded>, ServiceError> {
  const keys = index.map(({ key }) => (state === "completed" ? queue.kept : queue.element) + idIn(key))
  const { entries } = yield* queue.kv.getMany(keys, { atRevision })
  const payloads = keys.map((key, at) => entries[at] ?? { key, value: new Uint8Array() })
  const { entries: readyEntries } = state === "running"
    ? yield* queue.kv.getMany(payloads.map((payload) => toNamedKey(queue, payload)), { atRevision })
    : { entries: index }
  const describe = (entry: Entry, at: number): StoredJob | null => {
    const [payload, readyEntry = null] = [payloads[at]!, readyEntries[at]]
    if (state === "completed") {
      const kept = describeKept(payload)
      return kept?.job.times.finishedAt === readKeyTime(queue.keptAt, entry.key) ? kept : null
    }
    const ready = readyEntry && readyOf(queue, readyEntry)
    return state === "running"
      ? describeRunning(payload, ready, entry)
      : ready && describeUnclaimed(payload, ready, now)
  }
  return index.map((entry, at) => ({ key: entry.key, stored: describe(entry, at), bytes: payloads[at]!.value.length }))
})

/** Reads many at once, which is faster, unless their payloads are too large for that. */
const loadMany: typeof loadJobs = (queue, state, index, ranges) =>
  Effect.catchIf(
    loadJobs(queue, state, index, ranges),
    (error) => error._tag === "InvalidRequest" && error.tooLarge === true,
    () =>
      Effect.map(
        Effect.forEach(Arr.chunksOf(index, payloadsPerRead), (some) => loadJobs(queue, state, some, ranges)),
        Arr.flatten
      )
  )

const listIndexed = Effect.fnUntraced(function*(
  queue: StoredQueue,
  state: IndexedState,
  query: PageQuery
): Effect.fn.Return<StoredPage, ServiceError> {
  const prefix = state === "running" ? queue.claim : state === "completed" ? queue.keptAt : queue.ready
  /** The last key that was listed or passed over. */
  let last = query.after ? prefix + query.after : undefined
  const ranges = yield* readRanges(queue, last)
  const { atRevision } = ranges
  const jobs: Array<StoredJob> = []
  const isWhole = query.limit === Infinity
  const left = isWhole ? { ...mostOfAll } : { ...mostPerPage, jobs: query.limit }
  const endPage = (): StoredPage => ({ jobs, next: last!.slice(prefix.length) })
  for (const range of state === "waiting" ? ranges.due : state === "delayed" ? ranges.later : [toRange(prefix)]) {
    // A priority is the first digit of its keys. These sort in another order, so a cursor holds only within its own.
    const common = range.from.slice(0, prefix.length + 1)
    for (let more = true; more;) {
      if (left.keys <= 0) return endPage()
      const after = last?.startsWith(common) === true ? last : undefined
      const reverse = state === "completed"
      const page = yield* queue.kv.list({ ...range, after, limit: keysPerRead, reverse, atRevision })
      const found = prefix === queue.ready ? yield* dropClaimed(queue, page.entries, atRevision) : page.entries
      for (const some of Arr.chunksOf(found, isWhole ? keysPerRead : payloadsPerRead)) {
        for (const { bytes, key, stored } of yield* loadMany(queue, state, some, ranges)) {
          if (left.bytes <= 0 || (stored !== null && jobs.length === left.jobs)) return endPage()
          if (stored !== null) jobs.push(stored)
          left.bytes -= bytes
          last = key
        }
      }
      left.keys -= page.entries.length
      last = page.entries.at(-1)?.key ?? last
      more = page.more
    }
  }
  return { jobs, next: null }
})

/**
 * Waiting and delayed jobs come by priority and then by due time, and running ones by id. Of the others, the latest
 * come first, so a job that is retried and fails again does not appear on a later page.
 */
export const listJobs = (
  queue: StoredQueue,
  state: JobState,
  query: PageQuery
): Effect.Effect<StoredPage, ServiceError> =>
  state === "failed" ? listFailed(queue, query) : Effect.filterOrFail(
    listIndexed(queue, state, query),
    ({ next }) => next === null || query.limit !== Infinity,
    tooLongToList
  )
