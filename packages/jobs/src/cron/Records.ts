/** Reads the entries of a schedule, and changes its record. */
import { Guard, type Guards, Op, type Ops, type ServiceError } from "@distkv/core/internal/contract"
import { refuse } from "@distkv/core/internal/jobs"
import { DateTime, Effect, Option, Stream } from "effect"
import { makeAddOps } from "../Adding.ts"
import { wallTime } from "../Layout.ts"
import { type Declarer, sortDeclarers } from "./Declarers.ts"
import { readSchedule, type ScheduleRecord, type StoredSchedule } from "./Layout.ts"

/** What one read has found of a schedule. */
export interface ScheduleView {
  readonly record: ScheduleRecord | null
  /** That of the record, or 0. */
  readonly modRevision: number
  readonly declarers: ReadonlyArray<Declarer>
  readonly isPaused: boolean
  readonly hasUnfinishedJob: boolean
  /** The time after the read. */
  readonly now: number
}

export interface GuardedOps {
  readonly if: Guards
  readonly then: Ops
}

export const readView = Effect.fnUntraced(function*(
  { declared, key, queue }: StoredSchedule
): Effect.fn.Return<ScheduleView, ServiceError> {
  const { responses: [entry, page, paused, jobs] } = yield* queue.kv.txn({
    then: [
      Op.get(key),
      Op.list({ prefix: declared, limit: 1000 }),
      Op.get(queue.paused),
      Op.list({ prefix: queue.ready, limit: 1, keysOnly: true })
    ]
  })
  const record = entry && Option.getOrUndefined(readSchedule(entry.value))
  if (record === undefined) {
    return yield* refuse(`the key ${JSON.stringify(key)} holds something else: delete it, or choose another name`)
  }
  const entries = page.more ? yield* Stream.runCollect(queue.kv.entries({ prefix: declared })) : page.entries
  return {
    record,
    modRevision: entry?.modRevision ?? 0,
    declarers: sortDeclarers(entries),
    isPaused: paused !== null,
    hasUnfinishedJob: jobs.entries.length > 0,
    now: yield* wallTime
  }
})

/** Returns the record's new revision, or null if it has changed since the view or another guard has failed. */
export const writeRecord = (
  { key, queue }: StoredSchedule,
  { modRevision }: ScheduleView,
  record: ScheduleRecord,
  also: GuardedOps = { if: [], then: [] }
): Effect.Effect<number | null, ServiceError> =>
  queue.kv.txn({
    if: [Guard.modRevision(key, "=", modRevision), ...also.if],
    then: [Op.set(key, JSON.stringify(record)), ...also.then]
  }).pipe(Effect.map(({ revision, succeeded }) => succeeded ? revision : null))

export const formatInstant = (ms: number): string => DateTime.formatIso(DateTime.makeUnsafe(ms))

/** Adds the job of an instant, unless the schedule is paused or has an unfinished job. */
export const makeJobTxn = (
  { queue }: StoredSchedule,
  instant: number,
  now: number,
  traceparent?: string
): GuardedOps => {
  const id = formatInstant(instant)
  return {
    if: [Guard.absent(queue.paused), Guard.empty({ prefix: queue.ready }), Guard.absent(queue.element + id)],
    // A job that waited for a clock that was ahead would hold up all later ones, so it is due at any time.
    then: makeAddOps(queue, { id, json: JSON.stringify(id), visibleAt: 0, turn: 0, addedAt: now, traceparent })
  }
}
