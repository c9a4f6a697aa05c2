/** Counts, lists and removes the jobs of a queue. Removing only deletes, so it also works on a full disk. */
import { Effect, Option, Result, Stream } from "effect"
import type { ServiceError } from "../../DistKvError.ts"
import { maxTxnOperations } from "../../domain/Command.ts"
import type { Entry } from "../../domain/Entry.ts"
import { idIn, sortable, textOf } from "../../formats/JobRecord.ts"
import { checkOptions, refuse } from "../../recipes/Arguments.ts"
import { Guard, Op } from "../../Txn.ts"
import { readFailure } from "../Failure.ts"
import type { FailedJob, FailedJobs, FailedJobsOptions, JobCounts } from "../JobQueueCalls.ts"
import { decodeElement, isStamp, readPlace, type StoredQueue, timeIn, wallTime } from "../Layout.ts"
import { segment, unescape } from "../Segments.ts"
import { forget, resolveFailed } from "./Settled.ts"

/** An element names its place, unless Effect's `PersistedQueue` has offered it, or an older version has moved it. */
export const findReady = Effect.fnUntraced(function*({ kv, ready }: StoredQueue, element: Entry, atRevision: number) {
  const id = idIn(element.key)
  const { entries: [named] } = yield* kv.getMany([`${ready}${readPlace(element.value)}/${id}`], { atRevision })
  return named ?? Option.getOrNull(
    yield* Stream.runHead(Stream.filter(kv.entries({ prefix: ready, atRevision }), ({ key }) => idIn(key) === id))
  )
})

export const cancelJob = Effect.fnUntraced(function*(
  queue: StoredQueue,
  id: string
): Effect.fn.Return<boolean, ServiceError> {
  const keys = [queue.element + segment(id), queue.claim + segment(id)]
  while (true) {
    const { entries: [element, claim], revision } = yield* queue.kv.getMany(keys)
    if (element == null || claim != null || isStamp(textOf(element.value))) return false
    const entries = [element, yield* findReady(queue, element, revision)].filter((entry) => entry !== null)
    // A claim would have rewritten the `ready` entry.
    const { succeeded } = yield* queue.kv.txn({
      if: entries.map(({ key, modRevision }) => Guard.modRevision(key, "=", modRevision)),
      then: entries.map(({ key }) => Op.delete(key))
    })
    if (succeeded) return true
  }
})

/** Each job vanishes as a whole. It ends even if jobs keep coming, which may stay. */
export const clearQueue = Effect.fnUntraced(function*(queue: StoredQueue): Effect.fn.Return<void, ServiceError> {
  const { kv } = queue
  const sweep = Effect.fnUntraced(function*(prefix: string, chooseKeys: (entry: Entry) => ReadonlyArray<string>) {
    for (let after: string | undefined;;) {
      const { entries } = yield* kv.list({ prefix, after, reverse: true, limit: Math.floor(maxTxnOperations / 3) })
      if (entries.length === 0) return
      const chosen = entries.filter((entry) => chooseKeys(entry).length > 0)
      const { succeeded } = yield* kv.txn({
        if: chosen.map(({ key, modRevision }) => Guard.modRevision(key, "=", modRevision)),
        then: chosen.flatMap(chooseKeys).map((key) => Op.delete(key))
      })
      if (succeeded) after = entries.at(-1)!.key
    }
  })
  yield* sweep(queue.ready, ({ key }) => [key, queue.element + idIn(key), queue.claim + idIn(key)])
  yield* forget(queue, "failed", Infinity)
  yield* forget(queue, "completed", Infinity)
  yield* sweep(queue.element, ({ key, ttl }) => ttl == null ? [] : [key])
})

export const countJobs = Effect.fnUntraced(function*(
  { claim, kv, ready, settled }: StoredQueue
): Effect.fn.Return<JobCounts, ServiceError> {
  const counting = { limit: 1, keysOnly: true, count: true }
  const { count: running = 0, revision: atRevision } = yield* kv.list({ ...counting, prefix: claim })
  const border = ready + sortable((yield* wallTime) + 1)
  const [due = 0, later = 0, failed = 0] = yield* Effect.forEach(
    [{ from: ready, to: border }, { from: border, to: `${ready}:` }, { prefix: `${settled}failed/` }],
    (range) => Effect.map(kv.list({ ...counting, ...range, atRevision }), ({ count }) => count),
    { concurrency: "unbounded" }
  )
  // A worker whose clock is ahead runs jobs that are not yet due here.
  const early = Math.max(0, running - due)
  return { waiting: due - running + early, delayed: Math.max(0, later - early), running, failed }
})

export const listFailedJobs = Effect.fnUntraced(function*(
  { kv, settled }: StoredQueue,
  options: FailedJobsOptions | undefined
): Effect.fn.Return<FailedJobs, ServiceError> {
  yield* checkOptions(options, ["limit", "after"])
  const { after, limit = 100 } = options ?? {}
  if (after !== undefined && !/^\d{16}\//.test(after)) return yield* refuse("after must be the next of an earlier page")
  const prefix = `${settled}failed/`
  const { entries, more } = yield* kv.list({ prefix, after: after && prefix + after, limit, reverse: true })
  const jobs = entries.map(({ key, value }): FailedJob => {
    const text = textOf(value)
    const stored = Result.getOrUndefined(decodeElement(text))
    const { attempts = null, cause = null } = readFailure(text) ?? {}
    const failedAt = timeIn(key.slice(settled.length))
    return { id: stored?.id ?? unescape(idIn(key)), data: stored?.element, failedAt, attempts, cause }
  })
  return { jobs, next: more ? entries.at(-1)!.key.slice(prefix.length) : null }
})

export const resolveJob = Effect.fnUntraced(function*(
  queue: StoredQueue,
  id: string,
  action: "retry" | "drop"
): Effect.fn.Return<boolean, ServiceError> {
  const { entries: [entry] } = yield* queue.kv.getMany([queue.element + segment(id)])
  const stamp = entry == null ? "" : textOf(entry.value)
  if (!isStamp(stamp) || !stamp.startsWith("failed/")) return false
  const resolution = yield* resolveFailed(queue, `${stamp.slice("failed/".length)}/${segment(id)}`, action)
  if (resolution === "damaged") return yield* refuse(`the stored job ${JSON.stringify(id)} is damaged: drop it`)
  return resolution === "done"
})
