/** What the dashboard shows of a node beyond its status and metrics, without the names that a caller must not see. */
import { findRemoteDetails, type NodeDetails } from "@distkv/client/internal"
import type { DistKv, Shutdown } from "@distkv/core"
import { type Backend, findCurrent } from "@distkv/core/internal"
import type { RedisDetails } from "@distkv/redis/internal"
import { Effect, type Scope } from "effect"

export const listCallBuckets = ({ durations }: Backend): NodeDetails["calls"] =>
  durations && { read: [...durations.read.buckets], write: [...durations.write.buckets] }

/**
 * True if the caller may read the store's keys under `redis/`, which hold all names and values. A node that cannot
 * read at the moment hides the names too.
 */
export const maySeeAllKeys = (kv: DistKv["Service"]): Effect.Effect<boolean> =>
  Effect.isSuccess(kv.list({ prefix: "redis/", limit: 1, keysOnly: true, consistency: "stale" }))

/** The nodes of this thread, by the URLs of their Redis, which every service around a node has in its status. */
const readers = new Map<string, Effect.Effect<RedisDetails | null>>()

/** The scope must end before the port of that URL is closed. */
export const offerRedisDetails = (
  url: string,
  read: Effect.Effect<RedisDetails | null>
): Effect.Effect<unknown, never, Scope.Scope> =>
  Effect.acquireRelease(Effect.sync(() => readers.set(url, read)), () => Effect.sync(() => readers.delete(url)))

/** Single keys and arguments often hold session ids. Prefixes stay, since at least ten keys share each. */
const hideNames = (details: RedisDetails): RedisDetails => ({
  ...details,
  memory: details.memory && { ...details.memory, largestKeys: null },
  slowest: details.slowest.map((runs) => ({ ...runs, arguments: null }))
})

/** Null if the node does not serve Redis, or gets no details from the owner. */
export const readRedisDetails = Effect.fnUntraced(function*(
  kv: DistKv["Service"],
  { showsNames }: { readonly showsNames: boolean }
): Effect.fn.Return<RedisDetails | null, Shutdown> {
  const { redis } = yield* kv.status
  if (redis === undefined) return null
  const askRemote = findRemoteDetails(findCurrent(kv))
  const details = askRemote === undefined
    ? yield* readers.get(redis.url) ?? Effect.succeed(null)
    : (yield* askRemote("redis")).redis as RedisDetails | null | undefined ?? null
  return details === null || showsNames ? details : hideNames(details)
})
