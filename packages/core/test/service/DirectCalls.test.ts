import { assert, it } from "@effect/vitest"
import { Effect, Exit, Option } from "effect"
import {
  type DeleteOptions,
  type DeleteResult,
  DistKv,
  type DistKvError,
  DistKvLayer,
  type ReadEntry,
  type ReadOptions,
  type ServiceError,
  type SetOptions,
  type SetResult
} from "../../src/index.ts"
import { type DirectCalls, directCalls } from "../../src/internal.ts"

/** Direct calls as effects of what they are told. */
const toldBy = (direct: DirectCalls) => ({
  get: (key: string, options?: ReadOptions) =>
    Effect.callback<ReadEntry, DistKvError>((resume) => direct.get(key, options, resume)),
  set: (key: string, value: string, options?: SetOptions) =>
    Effect.callback<SetResult, DistKvError>((resume) => direct.set(key, value, options, resume)),
  delete: (key: string, options?: DeleteOptions) =>
    Effect.callback<DeleteResult, DistKvError>((resume) => direct.delete(key, options, resume))
})

const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes)

it.live("direct calls do what the service's calls do, and are refused alike", () =>
  Effect.gen(function*() {
    const closed = yield* Effect.gen(function*() {
      const kv = yield* DistKv
      const direct = directCalls(kv)
      assert(direct !== undefined)
      const told = toldBy(direct)
      const set = yield* told.set("a", "1", { previous: true })
      assert.deepStrictEqual([set.revision, set.created, set.previous], [2, true, null])
      const got = yield* told.get("a")
      assert.deepStrictEqual([text(got.value), got.revision, got.consistency], ["1", 2, "linearizable"])
      assert.deepStrictEqual(got, yield* kv.get("a"))
      const guarded = yield* Effect.flip(told.set("a", "2", { ifRevision: 0 }))
      assert.deepStrictEqual(guarded, yield* Effect.flip(kv.set("a", "2", { ifRevision: 0 })))
      const { leader, nodeId, revision, term } = yield* kv.status
      const summary = direct.summary()
      assert.deepStrictEqual(
        [summary.leader, summary.nodeId, summary.revision, summary.term],
        [leader, nodeId, revision, term]
      )
      const deleted = yield* told.delete("a")
      assert.deepStrictEqual([deleted.deleted, deleted.revision], [true, 3])
      const absent = yield* Effect.flip(told.get("a", { consistency: "stale" }))
      assert.deepStrictEqual(absent, yield* Effect.flip(kv.get("a", { consistency: "stale" })))
      const refused = yield* Effect.flip(told.get(""))
      assert.deepStrictEqual(refused, yield* Effect.flip(kv.get("")))
      const late = yield* Effect.flip(told.get("a", { minRevision: 9, timeout: 20 }))
      assert.strictEqual(late._tag, "DeadlineExceeded")
      return direct
    }).pipe(Effect.provide(DistKvLayer.memory))
    const exits: Array<string> = []
    const note = (exit: Exit.Exit<unknown, DistKvError>) => {
      const error = Exit.isSuccess(exit) ? undefined : Option.getOrUndefined(Exit.findErrorOption(exit))
      exits.push(error?._tag ?? "served")
    }
    closed.set("a", "1", undefined, note)
    closed.get("a", { consistency: "stale" }, note)
    assert.deepStrictEqual(exits, ["Shutdown", "Shutdown"])
  }))

it.live("a direct get reads the revision that it names", () =>
  Effect.gen(function*() {
    const kv = yield* DistKv
    const get = (atRevision: number) =>
      Effect.callback<ReadEntry, ServiceError>((resume) => directCalls(kv)!.get("a", { atRevision }, resume))
    const first = yield* kv.set("a", "1")
    const second = yield* kv.set("a", "2")
    assert.deepStrictEqual(yield* get(first.revision), yield* kv.get("a", { atRevision: first.revision }))
    assert.strictEqual((yield* Effect.flip(get(first.revision - 1)))._tag, "KeyNotFound")
    assert.strictEqual((yield* Effect.flip(get(second.revision + 1)))._tag, "InvalidRequest")
    assert.strictEqual((yield* Effect.flip(get(0.5)))._tag, "InvalidRequest")
    yield* kv.compact(second.revision)
    assert.strictEqual((yield* Effect.flip(get(first.revision)))._tag, "Compacted")
  }).pipe(Effect.provide(DistKvLayer.memory)))

it.live("a service that wraps a node's has no direct calls to go past it", () =>
  DistKv.use((kv) => Effect.sync(() => assert.isUndefined(directCalls({ ...kv })))).pipe(
    Effect.provide(DistKvLayer.memory)
  ))
