import { DistKv } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Array as Arr, Clock, Deferred, Duration, Effect, Fiber, Layer, Schedule, Schema, Stream } from "effect"
import { PersistedQueue } from "effect/persistence"
import { TestClock } from "effect/testing"
import { DistKvPersistedQueue } from "../src/index.ts"
import { awkwardNames, build, connect, keysBelow, type Kv, over } from "./Processes.ts"
import { queueOf } from "./Queues.ts"
import { freshPrefix, stores } from "./Stores.ts"

const hour = Duration.hours(1)
const Store = PersistedQueue.PersistedQueueStore

const laws = (layer: Layer.Layer<PersistedQueue.PersistedQueueStore>): void => {
  const open = (options?: Parameters<typeof queueOf>[1]) =>
    Effect.flatMap(build(Store, layer), (store) => queueOf(store, options))

  it.effect("delivers elements once, in the order of their offers, each as attempt 1", () =>
    Effect.gen(function*() {
      const { drain, offer } = yield* open()
      const values = Arr.makeBy(12, String)
      for (const value of values) yield* offer(value)
      assert.deepStrictEqual(yield* drain, values.map((value) => `${value}#1`))
      assert.deepStrictEqual(yield* drain, [])
    }))

  it.effect("delivers a delayed element when its time has come, also to a taker that waits", () =>
    Effect.gen(function*() {
      const { drain, offer, take } = yield* open()
      yield* offer("late", { delay: 1000 })
      yield* TestClock.adjust(999)
      assert.deepStrictEqual(yield* drain, [])
      const taker = yield* Effect.forkChild(take(() => Clock.currentTimeMillis))
      yield* TestClock.adjust(1)
      assert.deepStrictEqual(yield* Fiber.join(taker), 1000)
    }))

  it.effect("retries a failure after the schedule's delay, up to the last attempt", () =>
    Effect.gen(function*() {
      const { drain, fail, offer } = yield* open({ maxAttempts: 3, retrySchedule: Schedule.exponential(100) })
      yield* offer("a")
      for (const [attempt, delay] of [[1, 100], [2, 200], [3, 400]] as const) {
        assert.deepStrictEqual(yield* fail, `a#${attempt}`)
        yield* TestClock.adjust(delay - 1)
        assert.deepStrictEqual(yield* drain, [])
        yield* TestClock.adjust(1)
      }
      assert.deepStrictEqual(yield* drain, [])
    }))

  it.effect("retries without delay, and counts a defect as a failure", () =>
    Effect.gen(function*() {
      const { drain, fail, offer, take } = yield* open()
      yield* Effect.all([offer("a"), fail, Effect.exit(take(() => Effect.die("bug")))])
      assert.deepStrictEqual(yield* drain, ["a#3"])
    }))

  it.effect("hides an element while it is processed, and takes an interrupted attempt back", () =>
    Effect.gen(function*() {
      const { drain, hold, offer } = yield* open({ maxAttempts: 1 })
      yield* offer("a")
      const held = yield* hold
      yield* TestClock.adjust(hour)
      assert.deepStrictEqual(yield* drain, [])
      yield* held.interrupt
      assert.deepStrictEqual(yield* drain, ["a#1"])
    }))

  it.effect("ignores a known id until cleanup forgets it, and never cleans up pending elements", () =>
    Effect.gen(function*() {
      const { drain, fail, offer, store } = yield* open({ maxAttempts: 1 })
      const offerBoth = Effect.all([offer("bad", { id: "bad" }), offer("good", { id: "good" })])
      const afterCleanup = (failedTimeToLive?: Duration.Duration) =>
        store.cleanup({ timeToLive: hour, failedTimeToLive }).pipe(Effect.andThen(offerBoth), Effect.andThen(drain))
      yield* Effect.all([offerBoth, offerBoth, fail])
      assert.deepStrictEqual(yield* drain, ["good#1"])
      yield* offer("pending")
      yield* TestClock.adjust(Duration.toMillis(hour) - 1)
      yield* store.cleanup({ timeToLive: Duration.infinity, failedTimeToLive: Duration.infinity })
      assert.deepStrictEqual(yield* afterCleanup(hour), ["pending#1"])
      yield* TestClock.adjust(1)
      assert.deepStrictEqual(yield* afterCleanup(), ["good#1"])
      assert.deepStrictEqual(yield* afterCleanup(hour), ["bad#1"])
    }))

  it.effect("takes an id again once it is settled, with untilExecuted", () =>
    Effect.gen(function*() {
      const { drain, fail, hold, offer, store } = yield* open({ maxAttempts: 1 })
      const again = (value: string) => offer(value, { id: "id", deduplicate: "untilExecuted" })
      yield* Effect.all([again("first"), again("while pending")])
      const held = yield* hold
      yield* Effect.all([again("while processed"), held.complete, again("second")])
      assert.deepStrictEqual([held.label, yield* fail], ["first#1", "second#1"])
      yield* offer("other")
      yield* Effect.replicateEffect(again("third"), 5, { concurrency: "unbounded" })
      yield* store.cleanup({ timeToLive: Duration.zero, failedTimeToLive: Duration.zero })
      assert.deepStrictEqual(yield* drain, ["other#1", "third#1"])
    }))

  it.effect("fails an element at once if the schema rejects it", () =>
    Effect.gen(function*() {
      const { drain, offer, store } = yield* open({ retrySchedule: Schedule.spaced(hour) })
      yield* store.offer({ name: "q", id: "id", element: 7, isCustomId: true })
      assert.deepStrictEqual(yield* drain, [])
      yield* offer("mended", { id: "id", deduplicate: "untilExecuted" })
      assert.deepStrictEqual(yield* drain, ["mended#1"])
    }))

  it.effect("keeps queues and ids apart, and returns the ids", () =>
    Effect.gen(function*() {
      const { offer, store, take } = yield* open()
      const queues = yield* Effect.forEach(awkwardNames, (name) => queueOf(store, { name }))
      for (const [index, id] of awkwardNames.entries()) {
        yield* Effect.all([offer("", { id }), queues[index]!.offer(`${index}`, { id: "same" })])
      }
      for (const [index, id] of awkwardNames.entries()) {
        assert.deepStrictEqual([yield* take((_, taken) => Effect.succeed(taken.id)), yield* queues[index]!.next], [
          id,
          `${index}#1`
        ])
      }
    }))
}

/** A remote client times its calls by the caller's clock, so a jump would end those that run in the background. */
const inRealTime = Layer.effect(
  DistKv,
  Effect.zipWith(DistKv, TestClock.withLive(Clock.Clock), (kv, clock): Kv => ({
    ...kv,
    txn: (txn) => Effect.provideService(kv.txn(txn), Clock.Clock, clock),
    leases: { ...kv.leases, keepAlive: (id) => Effect.provideService(kv.leases.keepAlive(id), Clock.Clock, clock) },
    watch: (range) => Stream.provideService(kv.watch(range), Clock.Clock, clock)
  }))
)

describe("Effect's queue in memory", () => {
  laws(PersistedQueue.layerStoreMemory)
})

describe.each(stores())("the queue on $name", (store) => {
  const fresh = Layer.suspend(() => DistKvPersistedQueue.layerStore({ prefix: freshPrefix(), leaseTtl: hour }))
  laws(fresh.pipe(Layer.provide(inRealTime), Layer.provide(store.layer)))

  it.live("gives each element to one of the waiting workers of two processes, and leaves no entry", () =>
    Effect.gen(function*() {
      const [kv, other] = yield* connect(store)
      const prefix = freshPrefix()
      const queues = yield* Effect.forEach([kv, other], (kv) =>
        Effect.flatMap(
          build(PersistedQueue.PersistedQueueFactory, over(kv, DistKvPersistedQueue.layer({ prefix }))),
          ({ make }) => make({ name: "q", schema: Schema.Finite })
        ))
      const taken: Array<number> = []
      const allBusy = yield* Deferred.make<void>()
      const work = (n: number) => taken.push(n) < 100 ? Deferred.await(allBusy) : Deferred.succeed(allBusy, undefined)
      const takes = queues.flatMap(({ take }) => Effect.replicate(take((n) => Effect.asVoid(work(n))), 50))
      const offers = Arr.makeBy(100, (n) => queues[0]!.offer(n))
      yield* Effect.all([...takes, ...offers], { concurrency: "unbounded" })
      assert.deepStrictEqual(taken.toSorted((a, b) => a - b), Arr.range(0, 99))
      assert.deepStrictEqual(yield* keysBelow(kv, prefix), [])
    }))
})
