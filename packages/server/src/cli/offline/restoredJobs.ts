/** Finds the jobs in a restored state, and pauses them. Any worker that opens a copy would otherwise run them. */
import { type Key, type LogIndex, LogStore, StateStore, type StorageFailed } from "@distkv/core"
import { encodeCommand, makeQueueKeys, splitReadyKey, stamp } from "@distkv/core/internal"
import { findQueuePrefix, readSchedule, segment } from "@distkv/jobs/internal"
import { Effect, Option } from "effect"

export interface RestoredJobs {
  /** It includes those that are delayed, or were running. */
  readonly waitingJobs: number
  readonly schedules: number
  /** The `paused` keys of their queues. */
  readonly pauseKeys: ReadonlySet<string>
}

const keysPerTurn = 4096

const findScheduleQueue = (state: StateStore["Service"], key: Key): string | undefined => {
  const prefix = findQueuePrefix(key)
  if (prefix === undefined) return undefined
  const schedule = Option.getOrUndefined(readSchedule(state.getUnsafe(key)!.value))
  return schedule && prefix + segment(`cron/${schedule.name}`)
}

/** It reads all keys, since a queue can have any prefix. */
export const findJobs: Effect.Effect<RestoredJobs, never, StateStore> = Effect.gen(function*() {
  const state = yield* StateStore
  const found = { waitingJobs: 0, schedules: 0, pauseKeys: new Set<string>() }
  let from: Key | null = null
  while (true) {
    const keys: Array<Key> = []
    for (const { key } of state.scanUnsafe({ from, to: null, prefix: null, reverse: false, keysOnly: true })) {
      if (key !== from && keys.push(key) === keysPerTurn) break
    }
    if (keys.length === 0) return found
    for (const key of keys) {
      const queueOfJob = splitReadyKey(key)?.base
      const base = queueOfJob ?? findScheduleQueue(state, key)
      if (base === undefined) continue
      found[queueOfJob === undefined ? "schedules" : "waitingJobs"]++
      found.pauseKeys.add(makeQueueKeys(base).paused)
    }
    from = keys.at(-1)!
    yield* Effect.yieldNow
  }
})

/** Puts the pauses into the log of the only voter, which commits them before any other write. */
export const pauseJobs = Effect.fnUntraced(function*(
  { pauseKeys }: RestoredJobs
): Effect.fn.Return<void, StorageFailed, LogStore> {
  const log = yield* LogStore
  const { base: { term }, last } = yield* log.recover
  const put = { _tag: "Put", value: new Uint8Array(), ifRevision: null, previous: false, leaseId: null } as const
  const entries = Array.from(
    pauseKeys,
    (key, i) => stamp(encodeCommand({ ...put, key: key as Key }), term, last + 1 + i as LogIndex)
  )
  if (entries.length > 0) yield* log.write({ hardState: null, entries })
})

export const describeJobs = ({ schedules, waitingJobs }: RestoredJobs, arePaused: boolean): string =>
  `${waitingJobs} ${waitingJobs === 1 ? "job waits" : "jobs wait"}, and the backup has ${schedules} ` +
  `${schedules === 1 ? "schedule" : "schedules"}. ` +
  (arePaused
    ? "They are paused until you call resume() on each queue and schedule."
    : "A service that opens this store runs them: for a copy or a drill, restore with --pause-queues instead.")
