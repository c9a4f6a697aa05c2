/** The part of the load that only sets, gets and deletes. */
import type { DeleteResult, ReadEntry, SetOptions, SetResult } from "distkv"
import { Effect } from "effect"
import type { Counter } from "./Record.ts"
import { check, countWrite, makeCounter, noteWrite, prefix, repeatStep, timeCall } from "./Recorder.ts"

type Result<A> = Effect.Effect<A, { readonly _tag: string; readonly applied?: string | null }>

export interface BasicStore {
  readonly get: (key: string) => Result<ReadEntry>
  readonly set: (key: string, value: string, options?: SetOptions) => Result<SetResult>
  readonly delete: (key: string) => Result<DeleteResult>
}

/** Short enough that a call is nearly always on its way when a fault begins. */
export const pauseMs = 10

export const readVersion = (kv: BasicStore, counter: Counter): Effect.Effect<void> =>
  Effect.ignore(Effect.map(timeCall("get", kv.get(counter.key)), ({ version }) => counter.stored = version))

/** Each step must report its own effect, which a repetition would not find. */
const createAndDelete = Effect.fnUntraced(function*(kv: BasicStore, turn: number) {
  const key = `${prefix}passing/${turn}`
  noteWrite(yield* timeCall("create", kv.set(key, "x", { ifRevision: 0 })))
  const result = yield* timeCall("delete", kv.delete(key))
  if (result.deleted) noteWrite(result)
  check(result.deleted, `the delete of ${key} did not find it`)
})

const readLatest = Effect.fnUntraced(function*(kv: BasicStore, counter: Counter) {
  const least = counter.acknowledged
  if (least === 0) return
  const { version } = yield* timeCall("get", kv.get(counter.key))
  check(version >= least, `a linearizable read found version ${version} after ${least} was acknowledged`)
})

export const runBasicWorkers = Effect.fnUntraced(function*(kv: BasicStore) {
  const [small, large] = [makeCounter("small"), makeCounter("large")]
  yield* Effect.all([
    repeatStep(pauseMs, (turn) => countWrite("set", small, kv.set(small.key, String(turn)))),
    repeatStep(1000, (turn) => countWrite("large set", large, kv.set(large.key, String(turn).padEnd(32_768)))),
    repeatStep(pauseMs, (turn) => createAndDelete(kv, turn)),
    repeatStep(4 * pauseMs, () => readLatest(kv, small))
  ], { concurrency: "unbounded" })
  for (const counter of [small, large]) yield* readVersion(kv, counter)
})

/** The first calls of a client that knows nothing about the nodes yet. */
export const callAsNewcomer = Effect.fnUntraced(function*(kv: BasicStore) {
  const key = `newcomer/${crypto.randomUUID()}`
  yield* timeCall("first set of a new client", kv.set(key, "x", { ifRevision: 0 }))
  yield* timeCall("first get of a new client", kv.get(key))
})
