import { InvalidRequest, NoLeader } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Array as Arr, Effect, Latch, Layer, Queue, type Scope, Stream } from "effect"
import { Reactivity } from "effect/reactivity"
import { DistKvReactivity } from "../src/index.ts"
import { build, connect, keysBelow, type Kv, over, start, withGap } from "./Processes.ts"
import { freshPrefix, stores } from "./Stores.ts"

type Service = Reactivity.Reactivity

const all = stores()

/** Registers named handlers. The result waits for all that `writer` has sent, and returns the handlers that ran. */
const listen = (
  writer: Service,
  reader: Service,
  handlers: Readonly<Record<string, Reactivity.KeysInput>>
): Effect.Effect<ReadonlyArray<string>> => {
  const ran: Array<string> = []
  for (const [name, keys] of Object.entries(handlers)) reader.registerUnsafe(keys, () => ran.push(name))
  return Effect.gen(function*() {
    const arrived = yield* Latch.make()
    const marker = [crypto.randomUUID()]
    reader.registerUnsafe(marker, () => arrived.openUnsafe())
    yield* Effect.andThen(writer.invalidate(marker), arrived.await)
    return ran.splice(0).toSorted()
  })
}

const laws = (open: Effect.Effect<readonly [writer: Service, reader: Service], never, Scope.Scope>): void => {
  it.live("runs the handlers of equal keys, of any type", () =>
    Effect.gen(function*() {
      const [writer, reader] = yield* open
      const ran = listen(writer, reader, {
        text: ["a"],
        number: [1],
        object: [{ id: 1n, at: new Date(0) }],
        table: { users: [] },
        row: ["users:7"],
        other: ["b", 2, { id: 2n, at: new Date(0) }, "users:8"]
      })
      yield* writer.invalidate(["a", 1n, { id: 1n, at: new Date(0) }])
      assert.deepStrictEqual(yield* ran, ["number", "object", "text"])
      yield* writer.invalidate({ users: [7] })
      assert.deepStrictEqual(yield* ran, ["row", "table"])
    }))

  it.live("reruns a query after a mutation, unless that fails", () =>
    Effect.gen(function*() {
      const [writer, reader] = yield* open
      let value = "old"
      const results = yield* reader.query(["a"], Effect.sync(() => value))
      const ran = listen(writer, reader, { a: ["a"] })
      yield* Effect.flip(writer.mutation(["a"], Effect.fail("refused")))
      assert.deepStrictEqual(yield* ran, [])
      yield* writer.mutation(["a"], Effect.sync(() => value = "new"))
      assert.deepStrictEqual([yield* Queue.take(results), yield* Queue.take(results)], ["old", "new"])
    }))

  it.live("runs a handler once for a batch, when the batch ends", () =>
    Effect.gen(function*() {
      const [writer, reader] = yield* open
      const ran = listen(writer, reader, { both: ["a", "b"] })
      // An inner batch ends on its own, so the marker gets through.
      const ranSoFar = listen(
        { ...writer, invalidate: (keys) => writer.withBatch(writer.invalidate(keys)) },
        reader,
        { early: ["a"] }
      )
      const batch = Effect.andThen(Effect.all([writer.invalidate(["a"]), writer.invalidate(["b"])]), ranSoFar)
      assert.deepStrictEqual([yield* writer.withBatch(batch), yield* ran], [[], ["both"]])
    }))
}

const layerOn = (kv: Kv, prefix: string) => Layer.orDie(over(kv, DistKvReactivity.layer({ prefix })))
const openOn = (kv: Kv, prefix: string) => build(Reactivity.Reactivity, layerOn(kv, prefix))

describe("Effect's Reactivity in one process", () => {
  laws(Effect.map(Reactivity.make, (one) => [one, one]))
})

describe.each(all)("Reactivity between two processes on $name", (store) => {
  const open = Effect.flatMap(connect(store), ([kv, other]) => {
    const prefix = freshPrefix()
    return Effect.all([openOn(other, prefix), openOn(kv, prefix)])
  })
  laws(open)

  it.live("runs a process's own handlers only once", () =>
    Effect.gen(function*() {
      const [a, b] = yield* open
      const [atA, atB] = [listen(b, a, { k: ["k"] }), listen(a, b, { k: ["k"] })]
      yield* a.invalidate(["k"])
      assert.deepStrictEqual([yield* atB, yield* atA], [["k"], ["k"]])
    }))

  it.live("reruns a query when its entries change, also if the watch has missed that", () =>
    Effect.gen(function*() {
      const [kv, other] = yield* connect(store)
      const prefix = freshPrefix()
      const gap = withGap(kv)
      const layer = Layer.provideMerge(DistKvReactivity.layerWatch({ prefix }, ["users"]), Reactivity.layer)
      const { query } = yield* build(Reactivity.Reactivity, over(gap.kv, layer))
      const results = yield* query(["users"], keysBelow(kv, prefix))
      assert.deepStrictEqual(yield* Queue.take(results), [])
      yield* other.set(`${prefix}ada`, "")
      assert.deepStrictEqual(yield* Queue.take(results), ["ada"])
      yield* gap.miss(other.delete(`${prefix}ada`))
      assert.deepStrictEqual(yield* Queue.take(results), [])
    }))
})

describe("Reactivity during faults", () => {
  const setUp = Effect.gen(function*() {
    const [kv] = yield* connect(all[0])
    const prefix = freshPrefix()
    const gap = withGap(kv)
    const reader = yield* openOn(gap.kv, prefix)
    let runs = 0
    const nextRun = Queue.take(yield* reader.query({ k: [] }, Effect.sync(() => runs++)))
    yield* nextRun
    return { kv, prefix, gap, reader, nextRun }
  })

  it.live("reruns all queries after a gap, an unreadable notice, or too many keys", () =>
    Effect.gen(function*() {
      const { gap, kv, nextRun, prefix } = yield* setUp
      assert.deepStrictEqual(yield* Effect.andThen(gap.miss(Effect.void), nextRun), 1)
      assert.deepStrictEqual(yield* Effect.andThen(kv.set(`${prefix}invalidated`, "?"), nextRun), 2)
      yield* (yield* openOn(kv, prefix)).invalidate(Arr.makeBy(1100, (n) => `${n}`.padEnd(1000)))
      assert.deepStrictEqual(yield* nextRun, 3)
    }))

  it.live("follows again after its credentials were refused for a while", () =>
    Effect.gen(function*() {
      const [kv] = yield* connect(all[0])
      const denied = new InvalidRequest({ message: "the token was revoked", denied: "Unauthorized" })
      let watches = 0
      const watch: Kv["watch"] = (range) => [2, 3].includes(++watches) ? Stream.fail(denied) : kv.watch(range)
      const gap = withGap({ ...kv, watch })
      const reader = yield* openOn(gap.kv, freshPrefix())
      const nextRun = Queue.take(yield* reader.query(["k"], Effect.sync(() => watches)))
      assert.deepStrictEqual([yield* nextRun, yield* Effect.andThen(gap.miss(Effect.void), nextRun)], [1, 4])
    }))

  it.live("sends an invalidation after an outage, and before the process ends", () =>
    Effect.gen(function*() {
      const { kv, nextRun, prefix } = yield* setUp
      let calls = 0
      const outage = Effect.suspend(() => calls++ < 2 ? Effect.fail(new NoLeader({ message: "none" })) : Effect.void)
      const set: Kv["set"] = (key, value) => Effect.andThen(outage, kv.set(key, value))
      const [writer, stop] = yield* start(Reactivity.Reactivity, layerOn({ ...kv, set }, prefix))
      assert.deepStrictEqual(yield* Effect.andThen(writer.invalidate(["k"]), nextRun), 1)
      yield* Effect.andThen(writer.invalidate(["k"]), stop)
      assert.deepStrictEqual(yield* nextRun, 2)
    }))

  it.live("goes on after a handler has thrown", () =>
    Effect.gen(function*() {
      const { kv, nextRun, prefix, reader } = yield* setUp
      const writer = yield* openOn(kv, prefix)
      reader.registerUnsafe(["k"], () => assert.fail("thrown on purpose"))
      assert.deepStrictEqual(yield* Effect.replicateEffect(Effect.andThen(writer.invalidate(["k"]), nextRun), 2), [
        1,
        2
      ])
    }))

  it.live("fails to start with an invalid prefix", () =>
    Effect.gen(function*() {
      const layer = Layer.provide(DistKvReactivity.layer({ prefix: "\ud800" }), all[0].layer)
      assert.deepStrictEqual((yield* Effect.flip(Layer.build(layer)))._tag, "InvalidRequest")
    }))
})
