/** Makes a runner read its messages as soon as they are due. Effect itself polls every 10 seconds. */
import { DistKv } from "@distkv/core"
import { Clock, Effect, Latch, Schedule } from "effect"
import * as ShardId from "effect/cluster/ShardId"
import { Sharding } from "effect/cluster/Sharding"
import { makeFeed, SharedFeed } from "./backlog/Feed.ts"
import type { Listener } from "./backlog/TodoIndex.ts"
import type { Layout } from "./Layout.ts"
import { makeRecords } from "./Records.ts"

/** Timers do not follow the wall clock, so none is longer than this. */
const maxSleepMs = 30_000
/**
 * A sender also notifies the owner directly, and gets the reply without polling if the request has not started by then.
 * This delay lets it come first, and combines the wake-ups of many requests.
 */
const delayMs = 50

export const wakeUp = Effect.fnUntraced(function*(keys: Layout) {
  const kv = yield* DistKv
  const sharding = yield* Sharding
  const clock = yield* Clock.Clock
  const shared = yield* SharedFeed
  const isSame = shared?.records.kv === kv && shared.records.keys.todos === keys.todos
  const { backlog, follow } = isSame ? shared : yield* makeFeed(makeRecords(kv, keys))
  const [hasWork, isRescheduled] = [yield* Latch.make(), yield* Latch.make()]
  const dueShards = new Set<string>()

  const listener: Listener = {
    due: (shard) => {
      dueShards.add(shard)
      hasWork.openUnsafe()
    },
    scheduled: () => isRescheduled.openUnsafe()
  }
  backlog.listeners.add(listener)
  yield* Effect.addFinalizer(() => Effect.sync(() => backlog.listeners.delete(listener)))

  const awaitNextDue = Effect.suspend(() => {
    isRescheduled.closeUnsafe()
    const now = clock.currentTimeMillisUnsafe()
    backlog.advance(now)
    return Effect.timeoutOption(isRescheduled.await, Math.min(backlog.nextDue - now, maxSleepMs))
  })

  const poll = Effect.suspend(() => {
    hasWork.closeUnsafe()
    const isOwn = [...dueShards].some((shard) => sharding.hasShardId(ShardId.fromString(shard)))
    dueShards.clear()
    return isOwn ? sharding.pollStorage : Effect.void
  })

  yield* follow.pipe(
    Effect.catch((error) => Effect.logWarning(`Could not watch for due messages, trying again: ${error.message}`)),
    Effect.repeat(Schedule.spaced("1 second")),
    Effect.forkScoped
  )
  yield* Effect.forkScoped(Effect.forever(awaitNextDue))
  yield* Effect.forkScoped(Effect.forever(Effect.all([hasWork.await, Effect.sleep(delayMs), poll])))
}, Effect.withTracerEnabled(false))
