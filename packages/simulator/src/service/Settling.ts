/** Waits for the aftermath of faults: leases that nobody renews must end, and jobs must run. */
import { DistKv, type ReadError } from "@distkv/core"
import { parsePlace } from "@distkv/core/internal/simulator"
import { Clock, Effect, Stream } from "effect"
import { isBookkeeping } from "./CallTexts.ts"
import type { RunningJob } from "./Observation.ts"

/** How long a simulation waits for a call, a lease or a job once the faults have ended. */
export const patienceMs = 300_000

/** It is no round number, so that the polls do not keep in step with a schedule. */
const pollMs = 1370

type Service = DistKv["Service"]

/** The time at which each lease ends unless it is renewed. */
const readLeaseEnds = Effect.fnUntraced(function*(
  kv: Service,
  ids: ReadonlyArray<number>
): Effect.fn.Return<ReadonlyMap<number, number>, ReadError> {
  const ends = new Map<number, number>()
  for (const id of ids) {
    const lease = yield* Effect.catchTag(kv.leases.get(id), "LeaseNotFound", () => Effect.succeed(null))
    const now = yield* Clock.currentTimeMillis
    if (lease !== null && lease.remainingMs < patienceMs) ends.set(id, now + lease.remainingMs)
  }
  return ends
})

const awaitLeases = Effect.fnUntraced(function*(kv: Service): Effect.fn.Return<void, ReadError> {
  const first = yield* readLeaseEnds(kv, (yield* kv.leases.list()).map(({ id }) => id))
  let unrenewed = [...first.keys()]
  while (unrenewed.length > 0) {
    yield* Effect.sleep(2 * pollMs)
    const ends = yield* readLeaseEnds(kv, unrenewed)
    unrenewed = unrenewed.filter((id) => (ends.get(id) ?? Infinity) < first.get(id)! + pollMs)
  }
})

const jobKey = /^queue\/(?!cron%2F)[^/]+\/(claim|ready)\/(\d+\/\d+)?/

/** A job that is long overdue while no handler runs has no worker, and schedules have no end. Neither is awaited. */
const hasJobsBefore = Effect.fnUntraced(function*(kv: Service, end: number): Effect.fn.Return<boolean, ReadError> {
  const now = yield* Clock.currentTimeMillis
  const { entries } = yield* kv.list({ prefix: "queue/", keysOnly: true, consistency: "stale", limit: 10_000 })
  return entries.some(({ key }) => {
    const [, part, rest = ""] = jobKey.exec(key) ?? []
    const dueAt = parsePlace(rest)?.visibleAt ?? 0
    return part === "claim" || (dueAt > now - pollMs && dueAt < end)
  })
})

/** Ends after `patienceMs` at the latest, since a service may always have work. */
export const awaitSettled = (
  jobs: ReadonlySet<RunningJob>,
  hasOtherJobs: Effect.Effect<boolean> = Effect.succeed(false)
): Effect.Effect<unknown, never, DistKv> =>
  Effect.gen(function*() {
    const kv = yield* DistKv
    const end = (yield* Clock.currentTimeMillis) + patienceMs
    yield* awaitLeases(kv)
    do yield* Effect.sleep(pollMs)
    while ([...jobs].some(({ host }) => !host.isDead) || (yield* hasJobsBefore(kv, end)) || (yield* hasOtherJobs))
  }).pipe(Effect.tapError(() => Effect.sleep(pollMs)), Effect.eventually, Effect.timeoutOption(patienceMs))

/** Something that the store will do by itself in `ms` milliseconds. */
export interface Expiry {
  readonly ms: number
  readonly text: string
}

/** The remaining TTLs, leases, and delays of jobs. */
export const listExpiries: Effect.Effect<ReadonlyArray<Expiry>, never, DistKv> = Effect.gen(function*() {
  const kv = yield* DistKv
  const now = yield* Clock.currentTimeMillis
  const expiries: Array<Expiry> = []
  for (const { id } of yield* kv.leases.list()) {
    expiries.push({ ms: (yield* kv.leases.get(id)).remainingMs, text: "a lease ends" })
  }
  for (const { expiresInMs, key, ttl } of yield* Stream.runCollect(kv.entries())) {
    const dueAt = parsePlace(jobKey.exec(key)?.[2] ?? "")?.visibleAt
    if (dueAt !== undefined) expiries.push({ ms: dueAt - now, text: "a delayed job runs" })
    if (ttl !== undefined && !isBookkeeping(key)) expiries.push({ ms: expiresInMs ?? ttl, text: `${key} expires` })
  }
  return expiries
}).pipe(Effect.tapError(() => Effect.sleep(pollMs)), Effect.eventually)
