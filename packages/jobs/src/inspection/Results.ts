/** Waits for the result of a job. Its `ready` entry is deleted when it settles, which the queue's watch reports. */
import { NotFound, type ServiceError } from "@distkv/core/internal/contract"
import { idIn, pauseAfter, PerStore } from "@distkv/core/internal/jobs"
import { Effect, Queue, type Scope, Semaphore } from "effect"
import { causeLength, shorten } from "../Failure.ts"
import { acquireJobWatches, type QueueListener } from "../JobWatches.ts"
import type { StoredQueue } from "../Layout.ts"
import { segment } from "../Segments.ts"
import { describeKept } from "./Describing.ts"
import { JobFailed } from "./JobFailed.ts"
import { readDetails, readEntries } from "./Lookup.ts"
import type { JobDetails } from "./ManagementCalls.ts"

/** Gets the revisions at which its job may have settled, or the error of the watch. */
type Waiter = Queue.Queue<ServiceError | number>

/** The waiters of a queue share one listener, so that an event costs the same however many there are. */
interface Waiters {
  readonly byId: Map<string, Set<Waiter>>
  /** Limits the reads, since all waiters wake when the watch begins again. */
  readonly reads: Semaphore.Semaphore
}

const shared = new PerStore<string, Waiters>()

const makeWaiters = Effect.fnUntraced(function*(queue: StoredQueue): Effect.fn.Return<Waiters, never, Scope.Scope> {
  const byId: Waiters["byId"] = new Map()
  const wake = (ids: Iterable<string>, news: ServiceError | number): void => {
    for (const id of ids) for (const waiter of byId.get(id) ?? []) Queue.offerUnsafe(waiter, news)
  }
  const listener: QueueListener = {
    onChanges: (events, revision) =>
      wake(
        events.flatMap((event) => event._tag !== "Put" && event.key.startsWith(queue.ready) ? idIn(event.key) : []),
        revision
      ),
    onStart: (revision) => wake(byId.keys(), revision),
    onFailure: (error) => wake(byId.keys(), error)
  }
  const unsubscribe = (yield* acquireJobWatches(queue.kv)).subscribe(queue, listener)
  yield* Effect.addFinalizer(() => Effect.sync(unsubscribe))
  return { byId, reads: Semaphore.makeUnsafe(64) }
})

const addWaiter = ({ byId }: Waiters, id: string): Effect.Effect<Waiter, never, Scope.Scope> =>
  Effect.acquireRelease(
    Effect.tap(
      Queue.unbounded<ServiceError | number>(),
      (waiter) => Effect.sync(() => byId.set(id, (byId.get(id) ?? new Set()).add(waiter)))
    ),
    (waiter) => Effect.sync(() => byId.get(id)?.size === 1 ? byId.delete(id) : byId.get(id)?.delete(waiter))
  )

/**
 * The settled job, null if it is gone, or the revision at which it is unfinished. `since` is such a revision from an
 * earlier look. A completion before it is that of an earlier job, and one after it counts even if the id is used again.
 */
const readOutcome = Effect.fnUntraced(function*(
  queue: StoredQueue,
  id: string,
  since: number | null,
  atRevision: number | undefined
): Effect.fn.Return<JobDetails | number | null, ServiceError> {
  const entries = yield* readEntries(queue, id, atRevision)
  const { kept, revision, unfinished } = entries
  if (since !== null && kept !== null && kept.modRevision > since) return describeKept(kept)?.job ?? null
  if (unfinished !== null) return revision
  return yield* readDetails(queue, since === null ? entries : { ...entries, kept: null })
})

const conclude = (
  id: string,
  job: JobDetails | null,
  wasSeen: boolean
): Effect.Effect<unknown, NotFound | JobFailed> => {
  const title = `the job ${JSON.stringify(id)}`
  if (job?.state === "completed") {
    return job.lostResult === undefined ? Effect.succeed(job.result) : Effect.fail(
      new NotFound({
        message: `${title} has completed, but its handler's value could not be kept: ${job.lostResult}. Return a ` +
          "small value that JSON can hold"
      })
    )
  }
  if (job !== null) {
    const summary = shorten(job.cause?.split("\n")[0] ?? "its cause was not stored", causeLength.retried)
    return Effect.fail(new JobFailed({ id, reason: job.cause, message: `${title} has failed: ${summary}` }))
  }
  const message = wasSeen
    ? `${title} has left no result: it was cancelled or cleared, or its worker's queue lacks keepCompleted`
    : `${title} is unknown: it was never added, was cancelled, or was not kept this long by its worker's keepCompleted`
  return Effect.fail(new NotFound({ message }))
}

/** It waits through outages, until the store stops. */
export const awaitResult = Effect.fnUntraced(function*(
  queue: StoredQueue,
  id: string
): Effect.fn.Return<unknown, ServiceError | JobFailed, Scope.Scope> {
  const waiters = yield* shared.acquire(queue.kv, queue.base, makeWaiters(queue))
  const waiter = yield* addWaiter(waiters, segment(id))
  const read = (since: number | null, at?: number): ReturnType<typeof readOutcome> =>
    Effect.catch(
      readOutcome(queue, segment(id), since, at),
      (error) =>
        Effect.flatMap(pauseAfter(queue.kv, error), () => read(since, error._tag === "Compacted" ? undefined : at))
    )
  let outcome = yield* waiters.reads.withPermit(read(null))
  const wasSeen = typeof outcome === "number"
  while (typeof outcome === "number") {
    const news = yield* Queue.take(waiter)
    if (typeof news !== "number") return yield* news
    // It reads at the revision of the change, since a new job with this id may have replaced the result by now.
    if (news > outcome) outcome = yield* waiters.reads.withPermit(read(outcome, news))
  }
  return yield* conclude(id, outcome, wasSeen)
}, Effect.scoped)
