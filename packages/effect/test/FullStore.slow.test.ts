/** Effect's caches and queues give way to other keys as the store fills. */
import { DistKv, StorageFull } from "@distkv/core"
import { ServerLayer } from "@distkv/server"
import { assert, it } from "@effect/vitest"
import { Effect, References, Schema } from "effect"
import { Persistable, PersistedCache, PersistedQueue, Persistence } from "effect/persistence"
import { DistKvPersistedQueue, DistKvPersistence } from "../src/index.ts"
import { build, keysBelow, over } from "./Processes.ts"
import { anyPort, temporaryDirectory } from "./Stores.ts"

const text = "x".repeat(200_000)

class Page extends Persistable.Class()("Page", { primaryKey: () => "page", success: Schema.String }) {}

/** Writes until the store refuses, and returns the error's message. */
const fill = Effect.fnUntraced(function*(write: (n: number) => Effect.Effect<unknown, Error>) {
  let n = 0
  const { cause, message } = yield* Effect.flip(Effect.forever(Effect.suspend(() => write(n++))))
  assert.instanceOf(cause, StorageFull)
  assert.isAbove(n, 5)
  return message
})

it.live(
  "refuses cached results first and then offers, while lookups and other writes go on",
  () =>
    Effect.gen(function*() {
      const settings = { bootstrap: true, raft: anyPort, http: anyPort, storage: { quotaBytes: 32 * 2 ** 20 } }
      const kv = yield* build(DistKv, ServerLayer.layer({ ...settings, dataDir: yield* temporaryDirectory }))
      const backing = yield* build(Persistence.BackingPersistence, over(kv, DistKvPersistence.layerBacking()))
      const store = yield* backing.make("filler")
      assert.include(yield* fill((n) => store.setMany([[`${n}`, { text }, undefined]])), "cache entries")

      const page = yield* PersistedCache.make((_: Page) => Effect.succeed(text + text), {
        storeId: "s",
        timeToLive: () => "1 hour"
      })
        .pipe(Effect.flatMap((cache) => cache.get(new Page())), Effect.provide(over(kv, DistKvPersistence.layer())))
      assert.deepStrictEqual([page.length, yield* keysBelow(kv, "persistence/s/")], [400_000, []])

      const queues = yield* build(
        PersistedQueue.PersistedQueueFactory,
        over(kv, DistKvPersistedQueue.layer({ prefix: "own/" }))
      )
      const queue = yield* queues.make({ name: "q", schema: Schema.String })
      assert.include(yield* fill(() => queue.offer(text)), "new jobs")
      yield* kv.set("other", text)
      assert.strictEqual(yield* queue.take((taken) => Effect.succeed(taken.length)), text.length)
    }).pipe(Effect.provideService(References.MinimumLogLevel, "Error")),
  120_000
)
