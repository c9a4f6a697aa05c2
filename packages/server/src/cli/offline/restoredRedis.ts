/**
 * Counts the Redis keys in a restored state. They are packed into a few keys of the store, whose number says nothing.
 */
import { type Key, StateStore } from "@distkv/core"
import { findContainerMemory } from "@distkv/files/internal"
import { Effect, Result } from "effect"
import { selectExecArgv } from "../../options/ExecArgv.ts"

export interface RestoredRedis {
  /** Their number, or why they could not be counted. */
  readonly keys: Result.Result<number, string>
  /** The keys of the store that hold them. */
  readonly journalKeys: number
}

/** A store has this key once it has served Redis. Importing it would load the Redis code for every store. */
export const redisOwnerKey = "redis/owner" as Key

/** Null if the store has never served Redis. */
export const findRedisKeys: Effect.Effect<RestoredRedis | null, never, StateStore> = Effect.gen(function*() {
  const state = yield* StateStore
  if (state.getUnsafe(redisOwnerKey) === undefined) return null
  const { countStoredKeys, isJournalKey, prefix, prefixEnd } = yield* Effect.promise(() =>
    import("@distkv/redis/internal")
  )
  const scan = (from: string, to: string, keysOnly: boolean = false) =>
    state.scanUnsafe({ from, to, prefix: null, reverse: false, keysOnly })
  let journalKeys = 0
  for (const { key } of scan(prefix, prefixEnd, true)) journalKeys += Number(isJournalKey(key))
  const keys = yield* Effect.result(countStoredKeys(scan, findContainerMemory(), selectExecArgv(process.execArgv)))
  return { keys, journalKeys }
})

const count = (number: number, noun: string): string => `${number} ${noun}${number === 1 ? "" : "s"}`

/** `storeKeys` includes those that hold the Redis keys. */
export const describeKeys = (storeKeys: number, redis: RestoredRedis | null): string => {
  if (redis === null) return count(storeKeys, "key")
  const ofRedis = Result.match(redis.keys, {
    onSuccess: (keys) => count(keys, "Redis key"),
    onFailure: (reason) => `Redis keys that cannot be counted (${reason})`
  })
  return `${count(storeKeys - redis.journalKeys, "key")} and ${ofRedis}`
}

/** The field for `--json`. */
export const toRedisField = (redis: RestoredRedis | null): { readonly redisKeys?: number | null } =>
  redis === null ? {} : { redisKeys: Result.getOrNull(redis.keys) }
