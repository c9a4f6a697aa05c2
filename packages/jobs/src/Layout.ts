/** A queue in a store, and the values that only its users read. `formats/JobRecord.ts` lists the keys. */
import type { DistKv } from "@distkv/core/internal/contract"
import { makeQueueKeys, type QueueKeys, sortable, textOf } from "@distkv/core/internal/jobs"
import { Clock, Effect, Option, Schema } from "effect"

export const defaultQueuePrefix = "queue/"

/** Stored times are compared between processes, so they are those of the wall clock, in whole milliseconds. */
export const wallTime: Effect.Effect<number> = Effect.map(Clock.currentTimeMillis, Math.floor)

export const readWallTime = (clock: Clock.Clock): number => Math.floor(clock.currentTimeMillisUnsafe())

export interface StoredQueue extends QueueKeys {
  readonly kv: DistKv["Service"]
}

/** `base` is `<prefix><name>`. */
export const queueAt = (kv: DistKv["Service"], base: string): StoredQueue => ({ kv, ...makeQueueKeys(base) })

export type Outcome = "completed" | "failed"

/** The value of a settled `element` entry. */
export const stampOf = (outcome: Outcome, at: number): string => `${outcome}/${sortable(Math.floor(at))}`

export const isStamp = (text: string): boolean => /^(completed|failed)\/\d{16}$/.test(text)

export const timeIn = (stamp: string): number => Number(stamp.split("/")[1])

/** It has the id as it was offered, since a hashed one cannot be read from the key. */
const Element = Schema.fromJsonString(
  Schema.Struct({
    id: Schema.String,
    isCustomId: Schema.Boolean,
    /** After the completion, the stamp is kept with this ttl, and without a `settled` entry. */
    remember: Schema.optional(Schema.Int),
    /** Replaces the `attempts` of the worker's queue. */
    attempts: Schema.optional(Schema.Int),
    addedAt: Schema.optional(Schema.Int),
    /** The span that added the job. A value that is no W3C `traceparent` is ignored. */
    traceparent: Schema.optional(Schema.Unknown),
    element: Schema.optional(Schema.Unknown)
  })
)
export type Element = typeof Element.Type

export const encodeElement = Schema.encodeEffect(Element)
export const decodeElement = Schema.decodeResult(Element)

/** The element of a job begins with the place of its `ready` key, so that `cancel` finds that. Empty if it does not. */
export const readPlace = (stored: Uint8Array): string =>
  /^\{"place":"(\d{16}\/\d{16})"/.exec(textOf(stored.subarray(0, 64)))?.[1] ?? ""

const Claimant = Schema.Struct({
  host: Schema.optional(Schema.String),
  pid: Schema.optional(Schema.Int),
  /** When the attempt began, in milliseconds since 1970. */
  start: Schema.optional(Schema.Int)
})
export type Claimant = typeof Claimant.Type

const decodeClaimant = Schema.decodeOption(Schema.fromJsonString(Claimant))

/** The value of a `claim` or `hung` entry. A stored one may be empty, and then has no fields. */
export const readClaimant = (value: Uint8Array): Claimant => Option.getOrElse(decodeClaimant(textOf(value)), () => ({}))

/** The value of a `settled/kept` entry. The result, and then the payload, are left out if they do not fit. */
const Completion = Schema.Struct({
  ...Claimant.fields,
  id: Schema.String,
  priority: Schema.Int,
  attempts: Schema.Int,
  /** The cause of the last attempt that failed. */
  cause: Schema.optional(Schema.String),
  addedAt: Schema.optional(Schema.Int),
  dueAt: Schema.Int,
  completedAt: Schema.Int,
  element: Schema.optional(Schema.Unknown),
  result: Schema.optional(Schema.Unknown),
  /** Why the handler's value is not in `result`. */
  lostResult: Schema.optional(Schema.String)
})
export type Completion = typeof Completion.Type

export const decodeCompletion = Schema.decodeOption(Schema.fromJsonString(Completion))
