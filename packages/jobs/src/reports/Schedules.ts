/** The schedules that belong to the queues below a prefix. */
import { type DistKv, type Entry, Op, type ServiceError } from "@distkv/core/internal/contract"
import { readyOf, textOf } from "@distkv/core/internal/jobs"
import { Effect, Option, Predicate, Result, Schema } from "effect"
import { parseInstants } from "../cron/Instants.ts"
import { measureLateness } from "../cron/Lateness.ts"
import { locateSchedule, readSchedule, toCronPrefix } from "../cron/Layout.ts"
import { findUpcoming } from "../cron/Timing.ts"
import { readClaimant, wallTime } from "../Layout.ts"
import { describeElement, type FailedQuery } from "./FailedElements.ts"
import type { Page, ScheduleReport } from "./Reports.ts"

const orNull = (time: number): number | null => Number.isFinite(time) ? time : null

const decodeDate = Schema.decodeOption(Schema.DateFromString)

/** The id of a schedule's job is its instant. Null for any other text. */
const parseInstant = (id: string): number | null => orNull(Option.getOrNull(decodeDate(id))?.getTime() ?? NaN)

/** Null for an entry that is not the record of a schedule. */
const describeSchedule = Effect.fnUntraced(
  function*(kv: DistKv["Service"], prefix: string, entry: Entry, length: number) {
    const record = Option.getOrNull(readSchedule(entry.value))
    if (record === null) return null
    const { name, pattern, timeZone } = record
    const { declared, key, queue, succeeded } = locateSchedule(kv, prefix, name)
    if (key !== entry.key) return null
    const { responses: [processes, success, { entries: [failure] }, pause, jobs, claims, hung] } = yield* kv.txn({
      then: [
        Op.list({ prefix: declared, limit: 1 }),
        Op.get(succeeded),
        Op.list({ prefix: `${queue.settled}failed/`, reverse: true, limit: 1 }),
        Op.get(queue.paused),
        Op.list({ prefix: queue.ready, limit: 1 }),
        Op.list({ prefix: queue.claim, limit: 1 }),
        Op.list({ prefix: queue.hung, limit: 1 })
      ]
    })
    const failed = failure && failure.modRevision > (success?.modRevision ?? 0)
      ? describeElement(queue, failure, length)
      : null
    const isDeclared = processes.entries.length > 0
    const instants = isDeclared ? Result.getOrNull(parseInstants(pattern, timeZone)) : null
    const [[job], [claim], now] = [jobs.entries, claims.entries, yield* wallTime]
    const lateMs = instants === null || pause !== null
      ? 0
      : measureLateness(record, instants, job === undefined ? null : readyOf(queue, job), now)
    const states: ReadonlyArray<readonly [ScheduleReport["state"], boolean]> = [
      ["hung", hung.entries.length > 0],
      ["paused", pause !== null],
      ["undeclared", !isDeclared],
      ["late", lateMs > 0],
      ["running", claim !== undefined],
      ["waiting", job !== undefined]
    ]
    const lastSuccessAt = success && parseInstant(textOf(success.value))
    return {
      name,
      pattern,
      timeZone,
      declared: isDeclared,
      nextAt: instants && orNull(findUpcoming(record, instants, now)),
      lastAt: failed === null ? lastSuccessAt : parseInstant(failed.id),
      outcome: failed === null ? success && "succeeded" : "failed",
      cause: failed?.cause ?? null,
      state: states.find(([, applies]) => applies)?.[0] ?? "idle",
      paused: pause !== null,
      lateMs,
      startedAt: claim === undefined ? null : readClaimant(claim.value).start ?? null,
      lastSuccessAt,
      successOverdueMs: instants === null || pause !== null || lastSuccessAt === null
        ? 0
        : Math.max(0, now - instants.findNext(lastSuccessAt))
    } satisfies ScheduleReport
  }
)

/** The schedule whose jobs are in the queue of this name, or null. */
export const findSchedule = (
  kv: DistKv["Service"],
  prefix: string,
  queueName: string,
  textLength: number
): Effect.Effect<ScheduleReport | null, ServiceError> =>
  !queueName.startsWith("cron/") ?
    Effect.succeed(null) :
    kv.getMany([locateSchedule(kv, prefix, queueName.slice("cron/".length)).key]).pipe(
      Effect.flatMap(({ entries: [entry] }) =>
        entry == null ? Effect.succeed(null) : describeSchedule(kv, prefix, entry, textLength)
      )
    )

/** Each schedule has a few keys beside its record. */
const keysPerSchedule = 8

export const listSchedules = (
  kv: DistKv["Service"],
  queuePrefix: string,
  { after, limit, textLength }: FailedQuery
): Effect.Effect<Page<ScheduleReport>, ServiceError> =>
  Effect.gen(function*() {
    const prefix = toCronPrefix(queuePrefix)
    const { entries, more } = yield* kv.list({ prefix, after: after && prefix + after, limit: keysPerSchedule * limit })
    const records = entries.filter(({ key }) => !key.includes("/", prefix.length))
    const found = yield* Effect.forEach(
      records.slice(0, limit),
      (entry) => describeSchedule(kv, queuePrefix, entry, textLength),
      { concurrency: 4 }
    )
    const last = records.length > limit ? records[limit - 1] : more ? entries.at(-1) : undefined
    const next = last?.key.slice(prefix.length) ?? null
    return { items: found.filter(Predicate.isNotNull), next }
  })
