/** A closed loop of callers in a process that embeds a node or a client. */
import { Effect, Exit } from "effect"
import { encodeIntoCompressedBase64 } from "hdr-histogram-js"
import { commonPrefix, type Level } from "../Contender.ts"
import { histogram, record } from "./Percentiles.ts"

/** The measured calls. Their results are ignored. */
export interface Store {
  readonly set: (key: string, value: Uint8Array) => Effect.Effect<unknown, unknown>
  readonly get: (key: string, consistency: Level["consistency"]) => Effect.Effect<unknown, unknown>
  /** Takes a lock and releases it. */
  readonly lock?: (name: string) => Effect.Effect<unknown, unknown>
}

/** The result of one process. `latencies` is a compressed HdrHistogram. */
export interface CallerResult {
  readonly operations: number
  readonly errors: number
  readonly seconds: number
  readonly latencies: string
}

export const formatKey = (i: number, prefix = commonPrefix): string => `${prefix}${String(i).padStart(8, "0")}`

export const call = (store: Store, level: Level, ms: number): Effect.Effect<CallerResult> => {
  const value = new Uint8Array(level.valueBytes).fill(120)
  const keys = Array.from({ length: level.keys }, (_, i) => formatKey(i, level.prefix))
  return repeat(level.clients, ms, () => {
    const key = keys[Math.floor(Math.random() * level.keys)]!
    if (level.lock !== undefined) return store.lock?.(key) ?? Effect.die("this store has no locks")
    const reads = level.reads > 0 && Math.random() < level.reads
    return reads ? store.get(key, level.consistency) : store.set(key, value)
  })
}

/** Each of the callers makes one call after the other, for `ms`. */
export const repeat = Effect.fnUntraced(function*(
  clients: number,
  ms: number,
  next: (caller: number) => Effect.Effect<unknown, unknown>
) {
  const micros = histogram()
  const began = performance.now()
  const ends = began + ms
  let operations = 0
  let errors = 0
  const caller = Effect.fnUntraced(function*(index: number) {
    for (let asked = performance.now(); asked < ends;) {
      const exit = yield* Effect.exit(next(index))
      const answered = performance.now()
      record(micros, answered - asked)
      asked = answered
      if (Exit.isSuccess(exit)) operations++
      else errors++
    }
  })
  yield* Effect.forEach(Array.from({ length: clients }), (_, index) => caller(index), {
    concurrency: "unbounded",
    discard: true
  })
  const seconds = (performance.now() - began) / 1000
  return { operations, errors, seconds, latencies: encodeIntoCompressedBase64(micros) } satisfies CallerResult
})

/** Writes the keys from index `from` up to `keys`. */
export const fill = (store: Store, keys: number, valueBytes: number, from: number): Effect.Effect<void, unknown> => {
  const value = new Uint8Array(valueBytes).fill(120)
  return Effect.forEach(
    Array.from({ length: Math.max(0, keys - from) }, (_, i) => from + i),
    (i) => store.set(formatKey(i), value),
    {
      concurrency: 256,
      discard: true
    }
  )
}
