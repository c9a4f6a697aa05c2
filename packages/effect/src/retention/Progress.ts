/** Finds out if a run has finished. */
import { Guard } from "@distkv/core"
import { Effect, Schema } from "effect"
import { ClusterRefused, textOf } from "../cluster/Failures.ts"
import { decodeReply, decodeState, type Records } from "../cluster/Records.ts"
import { type RunName, toRunKey } from "../runs/Run.ts"

/** A run that has finished, or does not exist. */
export interface Ended {
  /** The id of the request `run`, and the time of its result. Null if the run does not exist. */
  readonly result: { readonly id: string; readonly at: number } | null
  /** Holds until the run is deleted or started. */
  readonly guard: Guard
}

/** `Suspended` is a final reply too, so a run that sleeps or waits also lies below `done/`. */
const isResult = Schema.is(Schema.Struct({
  exit: Schema.Union([
    Schema.Struct({ _tag: Schema.Literal("Failure") }),
    Schema.Struct({ _tag: Schema.Literal("Success"), value: Schema.Struct({ _tag: Schema.Literal("Complete") }) })
  ])
}))

export const missingRecord = (key: string): ClusterRefused =>
  new ClusterRefused({
    reason: "Unreadable",
    message: `${JSON.stringify(key)} names a request whose records are missing: restore them, or delete this key`
  })

/** Null if the run is unfinished. A run that has finished never runs again, so an old copy of the store will do. */
export const readEnd = Effect.fnUntraced(function*({ get, keys, read }: Records, run: RunName) {
  const key = toRunKey(keys, run)
  const { entries: [primary], revision } = yield* get([key], "stale")
  if (primary == null) return { result: null, guard: Guard.absent(key) } satisfies Ended
  const id = textOf(primary)
  const [entry] = /^-?\d{1,20}$/.test(id) ? (yield* get([keys.state(id)], revision)).entries : []
  if (entry == null) return yield* missingRecord(key)
  const { done, next } = yield* decodeState(entry)
  if (done === null) return null
  const { values: [reply] } = yield* read([keys.reply(id, next - 1)], revision, decodeReply)
  if (reply == null) return yield* missingRecord(key)
  if (!isResult(reply)) return null
  return { result: { id, at: done.at }, guard: Guard.modRevision(entry.key, "=", entry.modRevision) } satisfies Ended
})
