/**
 * The entries of a schedule. Its jobs are in the queue `cron/<name>`, and have their instants as ids and payloads.
 *
 *     cron/<name>                    the declaration, and the instants that are closed
 *     cron/<name>/declared/<lease>   empty, on the lease of a process that declares it
 *     cron/<name>/succeeded          the id of the last job that succeeded, stored with its completion
 */
import { type Option, Schema } from "effect"
import type { DistKv } from "../../DistKv.ts"
import { textOf } from "../../formats/JobRecord.ts"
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

export const locateSchedule = (kv: DistKv["Service"], queuePrefix: string, name: string): StoredSchedule => {
  const key = toCronPrefix(queuePrefix) + segment(name)
  const queue = queueAt(kv, queuePrefix + segment(`cron/${name}`))
  return { name, key, declared: `${key}/declared/`, succeeded: `${key}/succeeded`, queue }
}

/** Within the range of a `Date`. */
const Time = Schema.Int.check(Schema.isBetween({ minimum: -8e15, maximum: 8e15 }))

const ScheduleRecord = Schema.Struct({
  /** A long name is hashed in the key. */
  name: Schema.String,
  pattern: Schema.String,
  timeZone: Schema.String,
  missed: Schema.Literals(["run", "skip"]),
  /** The last instant that was taken, or the time of the declaration. */
  last: Time,
  /** Times before `last` in which no instant was taken, without their ends. See `Timing.ts`. */
  gaps: Schema.Array(Schema.Struct({ from: Time, to: Time }))
})
export type ScheduleRecord = typeof ScheduleRecord.Type
export type Declaration = Omit<ScheduleRecord, "last" | "gaps">

const decodeRecord = Schema.decodeOption(Schema.fromJsonString(ScheduleRecord))

export const readSchedule = (value: Uint8Array): Option.Option<ScheduleRecord> => decodeRecord(textOf(value))
