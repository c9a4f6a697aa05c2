/**
 * The entries of a schedule. Its jobs are in the queue `cron/<name>`, and have their instants as ids and payloads.
 *
 *     cron/<name>                             the declaration that holds, and the instants that are closed
 *     cron/<name>/declared/<lease>-<random>   the `Presence` of one declaration, on the lease of its process
 *     cron/<name>/declared/<lease>            an empty entry, which stored data may hold until its lease ends
 *     cron/<name>/succeeded                   the id of the last job that succeeded, stored with its completion
 */
import type { DistKv } from "@distkv/core/internal/contract"
import { textOf } from "@distkv/core/internal/jobs"
import { Option, Schema } from "effect"
import { queueAt, type StoredQueue } from "../Layout.ts"
import { segment } from "../Segments.ts"

export interface StoredSchedule {
  readonly name: string
  readonly key: string
  readonly declared: string
  readonly succeeded: string
  readonly queue: StoredQueue
}

/** Schedules lie beside their queues: `shop/cron/` for `shop/queue/`. No queue has the name `%%cron`. */
export const toCronPrefix = (queuePrefix: string): string =>
  /(^|\/)queue\/$/.test(queuePrefix) ? `${queuePrefix.slice(0, -"queue/".length)}cron/` : `${queuePrefix}%%cron/`

/** The prefix of the queues beside a schedule's record. Undefined for a key of another form. */
export const findQueuePrefix = (key: string): string | undefined => {
  const start = /^(|.*\/|.*%%)cron\/[^/]+$/s.exec(key)?.[1]
  if (start === undefined) return undefined
  return start.endsWith("%%") ? start.slice(0, -2) : `${start}queue/`
}

export const locateSchedule = (kv: DistKv["Service"], queuePrefix: string, name: string): StoredSchedule => {
  const key = toCronPrefix(queuePrefix) + segment(name)
  const queue = queueAt(kv, queuePrefix + segment(`cron/${name}`))
  return { name, key, declared: `${key}/declared/`, succeeded: `${key}/succeeded`, queue }
}

/** Within the range of a `Date`. */
const Time = Schema.Int.check(Schema.isBetween({ minimum: -8e15, maximum: 8e15 }))

const Declaration = Schema.Struct({
  /** A long name is hashed in the key. */
  name: Schema.String,
  pattern: Schema.String,
  timeZone: Schema.String,
  missed: Schema.Literals(["run", "skip"])
})
export type Declaration = typeof Declaration.Type

const ScheduleRecord = Schema.Struct({
  ...Declaration.fields,
  /** The last instant that was taken, or the time of the declaration. */
  last: Time,
  /** Times before `last` in which no instant was taken, without their ends. See `Timing.ts`. */
  gaps: Schema.Array(Schema.Struct({ from: Time, to: Time })),
  /** The last instant that was taken, and the zone's offset then by the rules of the process that took it. */
  taken: Schema.optional(Schema.Struct({ instant: Time, offset: Schema.Int }))
})
export type ScheduleRecord = typeof ScheduleRecord.Type

const decodeRecord = Schema.decodeOption(Schema.fromJsonString(ScheduleRecord))

export const readSchedule = (value: Uint8Array): Option.Option<ScheduleRecord> => decodeRecord(textOf(value))

const Presence = Schema.Struct({
  declaration: Declaration,
  /** The revision that created its first entry, if this is a later one. */
  order: Schema.optional(Schema.Int)
})
export type Presence = typeof Presence.Type

const decodePresence = Schema.decodeOption(Schema.fromJsonString(Presence))

/** Null for a value that holds no declaration, such as an empty one. */
export const readPresence = (value: Uint8Array): Presence | null => Option.getOrNull(decodePresence(textOf(value)))
