/** Makes a runner read its messages as soon as they are due. Effect itself polls every 10 seconds. */
import { DistKv, type WatchMessage } from "@distkv/core"
import { Clock, Effect, FiberMap, Latch, Schedule, Stream } from "effect"
import * as ShardId from "effect/cluster/ShardId"
import { Sharding } from "effect/cluster/Sharding"
import { type Layout, parseTodo } from "./Layout.ts"

/** Only requests that are due within this time have a timer. */
const horizonMs = 60_000
/**
 * A sender also notifies the owner directly, and gets the reply without polling if the request has not started by then.
 * This delay lets it come first, and combines the wake-ups of many requests.
 */
const delayMs = 50

export const wakeUp = Effect.fnUntraced(function*(keys: Layout) {
  const kv = yield* DistKv
  const sharding = yield* Sharding
  const clock = yield* Clock.Clock
  const hasWork = yield* Latch.make()
  const timers = yield* FiberMap.make<string>()
  /** The due times beyond the horizon, of all shards, since shards move. */
  const later = new Map<string, number>()

  const wake = Effect.fnUntraced(function*(shard: string, due: number) {
    // Timers do not follow the wall clock, and a read that is a millisecond early finds nothing.
    while (clock.currentTimeMillisUnsafe() < due) yield* Effect.sleep(due - clock.currentTimeMillisUnsafe())
    if (sharding.hasShardId(ShardId.fromString(shard))) yield* hasWork.open
  })

  const schedule = Effect.fnUntraced(function*(key: string) {
    const { due, shard } = parseTodo(key)
    if (due > clock.currentTimeMillisUnsafe() + horizonMs) later.set(key, due)
    else yield* FiberMap.run(timers, key, wake(shard, due))
  })

  const onMessage = Effect.fnUntraced(function*(message: WatchMessage) {
    if (message._tag === "Present") { for (const { key } of message.entries) yield* schedule(key) }
    if (message._tag !== "Changes") return
    for (const event of message.events) {
      if (event._tag === "Put") yield* schedule(event.entry.key)
      else if (!later.delete(event.key)) yield* FiberMap.remove(timers, event.key)
    }
  })

  const startTimers = Effect.gen(function*() {
    const horizon = clock.currentTimeMillisUnsafe() + horizonMs
    for (const [key, due] of later) if (due <= horizon && later.delete(key)) yield* schedule(key)
  })

  yield* Effect.sync(() => later.clear()).pipe(
    Effect.andThen(Stream.runForEach(kv.watch({ prefix: keys.todos }, { initial: true }), onMessage)),
    Effect.catch((error) => Effect.logWarning(`Could not watch for due messages, trying again: ${error.message}`)),
    Effect.repeat(Schedule.spaced("1 second")),
    Effect.forkScoped
  )
  yield* Effect.forkScoped(Effect.repeat(startTimers, Schedule.spaced(horizonMs / 2)))
  yield* Effect.forkScoped(
    Effect.forever(Effect.all([hasWork.await, Effect.sleep(delayMs), hasWork.close, sharding.pollStorage]))
  )
}, Effect.withTracerEnabled(false))
