/** The part of the second release's program that uses `@distkv/effect`; the rest is in `server/test/secondRelease`. */
import { DistKv, DistKvLayer, Op } from "@distkv/core"
import {
  DistKvCluster,
  DistKvConfigProvider,
  DistKvKeyValueStore,
  DistKvMessageStorage,
  DistKvPersistedQueue,
  DistKvPersistence,
  DistKvRateLimiter,
  DistKvReactivity,
  DistKvRunnerStorage,
  type PrefixOption
} from "@distkv/effect"
import { assert, it } from "@effect/vitest"
import { Cause, Config, Context, Deferred, Effect, Layer, Logger, Schema, type Scope, Stream } from "effect"
import { MessageStorage, RunnerHealth, Runners, RunnerStorage, Sharding, ShardingConfig } from "effect/cluster"
import { KeyValueStore, PersistedQueue, Persistence, RateLimiter } from "effect/persistence"
import { Reactivity } from "effect/reactivity"
import { Workflow } from "effect/workflow"

const options: PrefixOption = { prefix: "app/" }

const onNode = (name: string, use: (kv: DistKv["Service"]) => Effect.Effect<void, unknown, DistKv | Scope.Scope>) =>
  it.live(
    name,
    () =>
      Effect.flatMap(DistKv, use).pipe(
        Effect.scoped,
        Effect.provide(DistKvLayer.memory),
        Effect.provide(Logger.layer([]))
      )
  )

const build = <I, S, E>(service: Context.Key<I, S>, layer: Layer.Layer<NoInfer<I>, E, DistKv>) =>
  Effect.map(Layer.build(layer), Context.get(service))

onNode("values and configuration", (kv) =>
  Effect.gen(function*() {
    yield* (yield* build(KeyValueStore.KeyValueStore, DistKvKeyValueStore.layer(options))).set("port", "80")
    assert.strictEqual((yield* kv.get("app/port")).version, 1)
    const port = Config.Int("port")
    const given: DistKvConfigProvider.Options = { ...options, preserveEmptyStrings: true }
    assert.strictEqual(yield* port.parse(yield* DistKvConfigProvider.make(given)), 80)
    assert.strictEqual(yield* Effect.provide(port, DistKvConfigProvider.layer(given)), 80)
    assert.deepStrictEqual(yield* Stream.runCollect(Stream.take(DistKvConfigProvider.changes(port, given), 1)), [80])
  }))

onNode("caches, queues and rate limits", () =>
  Effect.gen(function*() {
    const backing = yield* build(Persistence.BackingPersistence, DistKvPersistence.layerBacking(options))
    const cache = yield* backing.make("cache")
    yield* cache.set("a", { n: 1 }, undefined)
    assert.deepStrictEqual(yield* cache.get("a"), { n: 1 })
    assert.isDefined(yield* build(Persistence.Persistence, DistKvPersistence.layer(options)))
    const given: DistKvPersistedQueue.Options = { prefix: "queues/", leaseTtl: "1 minute" }
    const queues = [
      DistKvPersistedQueue.layer(given),
      Layer.provide(PersistedQueue.layer, DistKvPersistedQueue.layerStore(given))
    ]
    for (const layer of queues) {
      const queue = yield* (yield* build(PersistedQueue.PersistedQueueFactory, layer)).make({
        name: "q",
        schema: Schema.Int
      })
      yield* queue.offer(5)
      assert.strictEqual(yield* queue.take(Effect.succeed), 5)
    }
    const limiters = [
      DistKvRateLimiter.layer(options),
      Layer.provide(RateLimiter.layer, DistKvRateLimiter.layerStore(options))
    ]
    for (const [used, layer] of limiters.entries()) {
      const limiter = yield* build(RateLimiter.RateLimiter, layer)
      assert.strictEqual((yield* limiter.consume({ key: "a", limit: 5, window: "1 hour" })).remaining, 4 - used)
    }
  }))

onNode("reactivity", (kv) =>
  Effect.gen(function*() {
    const layer = Layer.provideMerge(DistKvReactivity.layerWatch({ key: "a" }, ["a"]), DistKvReactivity.layer(options))
    const invalidated = yield* Deferred.make<boolean>()
    const reactivity = yield* build(Reactivity.Reactivity, layer)
    reactivity.registerUnsafe(["a"], () => Deferred.doneUnsafe(invalidated, Effect.succeed(true)))
    yield* kv.set("a", "1")
    assert.isTrue(yield* Deferred.await(invalidated))
  }))

onNode("the storage of a cluster, and a workflow", () =>
  Effect.gen(function*() {
    const Double = Workflow.make("Double", {
      payload: { n: Schema.Int },
      success: Schema.Int,
      idempotencyKey: ({ n }) => `${n}`
    })
    const given: DistKvCluster.ClusterOptions = { ...options, shardingConfig: { shardsPerGroup: 4 } }
    const layer = Double.toLayer(({ n }) => Effect.succeed(2 * n)).pipe(
      Layer.provideMerge([DistKvCluster.layerWorkflows(options), DistKvCluster.layerWakeUp(options)]),
      Layer.provide(Sharding.layer),
      Layer.provide([Runners.layerNoop, RunnerHealth.layerNoop]),
      Layer.provide(DistKvCluster.layer(given)),
      Layer.provide(ShardingConfig.layer({ shardsPerGroup: 4 }))
    )
    assert.strictEqual(yield* Effect.provide(Double.execute({ n: 2 }), layer), 4)
    const runners = yield* build(RunnerStorage.RunnerStorage, DistKvRunnerStorage.layer({ prefix: "runners/" }))
    assert.isEmpty(yield* runners.getRunners)
    const messages = yield* build(MessageStorage.MessageStorage, DistKvMessageStorage.layer({ prefix: "messages/" }))
    assert.isEmpty(yield* messages.unprocessedMessagesById([]))
    const outside = yield* Effect.flip(Effect.sandbox(DistKvCluster.addToTransaction({ then: [Op.set("a", "1")] })))
    const refused = Cause.squash(outside)
    assert.isTrue(refused instanceof DistKvCluster.ClusterRefused && refused.reason === "NoTransaction")
  }))
