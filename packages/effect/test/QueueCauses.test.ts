import { assert, describe, it } from "@effect/vitest"
import { Effect, Logger, Schema } from "effect"
import { PersistedQueue } from "effect/persistence"
import { DistKvPersistedQueue } from "../src/index.ts"
import { build, connect, over } from "./Processes.ts"
import { queueOf } from "./Queues.ts"
import { freshPrefix, stores } from "./Stores.ts"

const [memory] = stores()
const maxValueBytes = 2 ** 20

const setUp = Effect.fnUntraced(function*(maxAttempts: number) {
  const [kv] = yield* connect(memory)
  const prefix = freshPrefix()
  const store = yield* build(PersistedQueue.PersistedQueueStore, over(kv, DistKvPersistedQueue.layerStore({ prefix })))
  const valuesIn = (folder: string) =>
    Effect.map(
      kv.list({ prefix: `${prefix}q/${folder}/` }),
      ({ entries }) => entries.map(({ value }) => JSON.parse(new TextDecoder().decode(value)))
    )
  const lines: Array<unknown> = []
  return {
    ...yield* queueOf(store, { maxAttempts }),
    kv,
    prefix,
    lines,
    logged: Effect.provide(Logger.layer([Logger.make(({ message }) => lines.push(message))])),
    ready: valuesIn("ready"),
    failed: valuesIn("settled/failed")
  }
})

describe("the cause of a failed element", () => {
  it.live("is kept after each attempt of a handler, and logged after the last", () =>
    Effect.gen(function*() {
      const { failed, lines, logged, offer, ready, take } = yield* setUp(2)
      yield* offer("job", { id: "id" })
      yield* Effect.exit(take(() => Effect.fail(new Error("mailbox is full"))))
      assert.include((yield* ready)[0].cause, "mailbox is full")
      yield* logged(Effect.exit(take(() => Effect.die(new Error("outer", { cause: new Error("inner") })))))
      const [{ failure, ...element }] = yield* failed
      assert.deepStrictEqual([element, failure.attempts], [{ id: "id", isCustomId: true, element: "job" }, 2])
      for (const text of [failure.cause, String(lines)]) assert.match(text, /outer.*inner/s)
    }))

  it.live("names the schema's error, and a damaged or missing entry", () =>
    Effect.gen(function*() {
      const { drain, failed, kv, logged, offer, prefix, store } = yield* setUp(5)
      const factory = yield* Effect.provideService(
        PersistedQueue.makeFactory,
        PersistedQueue.PersistedQueueStore,
        store
      )
      yield* (yield* factory.make({ name: "q", schema: Schema.Int })).offer(1, { id: "a" })
      for (const id of ["b", "c"]) yield* offer("job", { id })
      yield* Effect.all([kv.set(`${prefix}q/element/b`, "{"), kv.delete(`${prefix}q/element/c`), logged(drain)])
      const [rejected, damaged, missing] = yield* failed
      assert.include(rejected.failure.cause, "Expected string")
      assert.deepStrictEqual([damaged.damaged, missing.damaged], ["{", ""])
      assert.include(damaged.failure.cause, "damaged or missing")
    }))

  it.live("names a lost worker, and the failure before it", () =>
    Effect.gen(function*() {
      const { drain, fail, failed, hold, kv, logged, offer, prefix } = yield* setUp(2)
      yield* Effect.all([offer("job"), fail, hold])
      yield* kv.deleteRange({ prefix: `${prefix}q/claim/` })
      yield* logged(drain)
      const [{ failure }] = yield* failed
      assert.match(failure.cause, /worker's process or lease.*job#1/)
      assert.strictEqual(failure.attempts, 2)
    }))

  it.live("is shortened to fit beside the element, which stays whole", () =>
    Effect.gen(function*() {
      const { failed, logged, offer, take } = yield* setUp(1)
      const overhead = JSON.stringify({ id: "0", isCustomId: true, element: "" }).length
      const sizes = [1, maxValueBytes - overhead - 200, maxValueBytes - overhead]
      for (const [id, size] of sizes.entries()) {
        yield* offer("x".repeat(size), { id: String(id) })
        yield* logged(Effect.exit(take(() => Effect.fail("y".repeat(2 * maxValueBytes)))))
      }
      assert.deepStrictEqual(
        (yield* failed).map(({ element, failure }) => [element.length, failure?.cause.length]),
        [[sizes[0], 8192], [sizes[1], 128], [sizes[2], undefined]]
      )
    }))
})
