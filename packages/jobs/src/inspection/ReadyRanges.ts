/** Divides the unfinished jobs of a queue into those that are due and the others. Counts and lists both use this. */
import { Op, type ServiceError } from "@distkv/core/internal/contract"
import { findReadyRange, priorities, sortable } from "@distkv/core/internal/jobs"
import { Effect } from "effect"
import { type StoredQueue, wallTime } from "../Layout.ts"

export interface KeyRange {
  readonly from: string
  readonly to: string
}

/** The keys below a prefix that ends with a slash. */
export const toRange = (prefix: string): KeyRange => ({ from: prefix, to: `${prefix.slice(0, -1)}0` })

export interface ReadyRanges {
  readonly atRevision: number
  /** Taken after that revision, so that a job which was just added is due. */
  readonly now: number
  /** The ranges of `ready` keys for each priority that has jobs, the first priority first. */
  readonly due: ReadonlyArray<KeyRange>
  readonly later: ReadonlyArray<KeyRange>
}

/** The last range has the jobs whose delay is endless. */
const listRanges = (queue: StoredQueue, now: number): ReadonlyArray<ReturnType<typeof findReadyRange>> => {
  const never = queue.ready + sortable(Infinity)
  const endless = { from: never, border: never, to: `${never}0` }
  return [...priorities.map((priority) => findReadyRange(queue, priority, now)), endless]
}

/** With `start`, which is a `ready` key, the priorities before its own are left out. */
export const readRanges = Effect.fnUntraced(function*(
  queue: StoredQueue,
  start = ""
): Effect.fn.Return<ReadyRanges, ServiceError> {
  const { responses, revision: atRevision } = yield* queue.kv.txn({
    then: listRanges(queue, 0).map(({ from, to }) => Op.list({ from, to, limit: 1, keysOnly: true }))
  })
  const now = yield* wallTime
  const all = listRanges(queue, now)
  const first = all.findIndex(({ from, to }) => from <= start && start < to)
  const used = all.filter((_, index) => index >= first && responses[index]!.entries.length > 0)
  return {
    atRevision,
    now,
    due: used.flatMap(({ border, from }) => from < border ? { from, to: border } : []),
    later: used.map(({ border, to }) => ({ from: border, to }))
  }
})
