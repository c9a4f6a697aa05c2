/**
 * The entries of a queue, below `<prefix><name>/`:
 *
 *     element/<id>                   the element; once it is settled, `<outcome>/<at>`
 *     ready/<visible at>/<turn>/<id> its attempts, size, last cause and losses; exists until the element is settled
 *     claim/<id>                     host, pid and start, on the lease of the worker's process
 *     settled/<outcome>/<at>/<id>    for `cleanup`; a failed element is kept here, with its `failure`
 *
 * An element can be taken if it is ready and not claimed. Each claim rewrites the `ready` entry. `turn` orders the
 * elements that a process offers within one millisecond.
 */
import { Clock, Effect, Option, Schema } from "effect"
import type { DistKv } from "../DistKv.ts"
import type { Entry } from "../domain/Entry.ts"
import { sortable } from "./Segments.ts"

export const defaultQueuePrefix = "queue/"

/** Stored times are compared between processes, so they are those of the wall clock, in whole milliseconds. */
export const wallTime: Effect.Effect<number> = Effect.map(Clock.currentTimeMillis, Math.floor)

export interface StoredQueue {
  readonly kv: DistKv["Service"]
  readonly element: string
  readonly ready: string
  readonly claim: string
  readonly settled: string
}

/** The prefixes of a queue's entries. `base` is `<prefix><name>`. */
export const queueAt = (kv: DistKv["Service"], base: string): StoredQueue => ({
  kv,
  element: `${base}/element/`,
  ready: `${base}/ready/`,
  claim: `${base}/claim/`,
  settled: `${base}/settled/`
})

export type Outcome = "completed" | "failed"

/** The value of a settled `element` entry. */
export const stampOf = (outcome: Outcome, at: number): string => `${outcome}/${sortable(Math.floor(at))}`

export const isStamp = (text: string): boolean => /^(completed|failed)\/\d{16}$/.test(text)

export const timeIn = (stamp: string): number => Number(stamp.split("/")[1])

/** The last segment of a key: the element's id, escaped or hashed. */
export const idIn = (key: string): string => key.slice(key.lastIndexOf("/") + 1)

const decoder = new TextDecoder()

export const textOf = (value: Uint8Array): string => decoder.decode(value)

/** It has the id as it was offered, since a hashed one cannot be read from the key. */
const Element = Schema.fromJsonString(
  Schema.Struct({
    id: Schema.String,
    isCustomId: Schema.Boolean,
    /** After the completion, the stamp is kept with this ttl, and without a `settled` entry. */
    remember: Schema.optional(Schema.Int),
    element: Schema.optional(Schema.Unknown)
  })
)
export type Element = typeof Element.Type

export const encodeElement = Schema.encodeEffect(Element)
export const decodeElement = Schema.decodeResult(Element)

export interface Ready {
  /** A segment of keys. */
  readonly id: string
  readonly visibleAt: number
  readonly turn: number
  readonly attempts: number
  /** The size of the `element` entry. */
  readonly bytes: number
  /** The cause of the last attempt that failed. */
  readonly cause?: string | undefined
  /** Set by a claim, and cleared by its end. Without a `claim` entry, the element was lost with its process. */
  readonly claimed?: boolean | undefined
  /** How often in a row that had happened before. */
  readonly losses?: number | undefined
  /** The lost runs that do not count among `attempts`. */
  readonly excused?: number | undefined
  /** With `claimed`: it went to the only taker of a `PersistedQueue` store, so no neighbour can be at fault. */
  readonly sole?: boolean | undefined
}

type Place = Pick<Ready, "turn" | "visibleAt">

export const placeOf = ({ turn, visibleAt }: Place): string => `${sortable(visibleAt)}/${sortable(turn)}`

export const readyKey = (queue: StoredQueue, ready: Ready): string => `${queue.ready}${placeOf(ready)}/${ready.id}`

/** The element of a job begins with the place of its `ready` key, so that `cancel` finds that. Empty if it does not. */
export const readPlace = (stored: Uint8Array): string =>
  /^\{"place":"(\d{16}\/\d{16})"/.exec(textOf(stored.subarray(0, 64)))?.[1] ?? ""

export const readyValue = ({ attempts, bytes, cause, claimed, excused, losses, sole }: Ready): string =>
  JSON.stringify({ attempts, bytes, cause, claimed, excused, losses, sole })

const decodeCounts = Schema.decodeOption(
  Schema.fromJsonString(
    Schema.Struct({
      attempts: Schema.Int,
      bytes: Schema.Int,
      cause: Schema.optional(Schema.String),
      claimed: Schema.optional(Schema.Boolean),
      losses: Schema.optional(Schema.Int),
      excused: Schema.optional(Schema.Int),
      sole: Schema.optional(Schema.Boolean)
    })
  )
)

/** Returns null for a key of another form. If only the value is damaged, the element starts over. */
export const readyOf = (queue: StoredQueue, { key, value }: Entry): Ready | null => {
  const [visibleAt, turn] = key.slice(queue.ready.length).split("/")
  const counts = Option.getOrElse(decodeCounts(textOf(value)), () => ({ attempts: 0, bytes: 1024 * 1024 }))
  const ready = { id: idIn(key), visibleAt: Number(visibleAt), turn: Number(turn), ...counts }
  return readyKey(queue, ready) === key ? ready : null
}

const Claimant = Schema.Struct({
  host: Schema.optional(Schema.String),
  pid: Schema.optional(Schema.Int),
  /** When the attempt began, in milliseconds since 1970. */
  start: Schema.optional(Schema.Int)
})
export type Claimant = typeof Claimant.Type

const decodeClaimant = Schema.decodeOption(Schema.fromJsonString(Claimant))

/** The value of a `claim` entry. That of an older worker has no fields. */
export const readClaimant = (value: Uint8Array): Claimant => Option.getOrElse(decodeClaimant(textOf(value)), () => ({}))
