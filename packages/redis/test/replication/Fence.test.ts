/** The fence alone, without the checks that usually stop a replaced owner before it calls the store. */
import { awaitReady, DistKv, DistKvLayer } from "@distkv/core"
import { backendFor, findNodeCalls } from "@distkv/core/internal"
import { Effect } from "effect"
import { assert, it } from "vitest"
import { DiskRoom } from "../../src/replication/DiskRoom.ts"
import { Fence } from "../../src/replication/Fence.ts"

it("no call of a replaced owner has an effect", () =>
  Effect.gen(function*() {
    const kv = yield* DistKv
    yield* awaitReady()
    const backend = backendFor(kv, Effect.runForkWith(yield* Effect.context()))
    const room = new DiskRoom(kv, () => undefined, () => 0)
    const makeFence = (revision: number): Fence => new Fence(() => backend, room, revision)
    const replaced = makeFence(0)
    const current = makeFence(yield* replaced.setOwner("replaced"))
    yield* replaced.set("piece/1", "in time")
    yield* current.setOwner("current")
    const { revision } = yield* kv.status

    const lateCalls = [
      replaced.set("piece/2", "late"),
      replaced.deleteRange("piece/", "piece0", 10),
      replaced.setOwner("again"),
      replaced.confirm
    ]
    for (const call of lateCalls) assert.strictEqual((yield* Effect.flip(call))._tag, "Deposed")
    assert.strictEqual((yield* kv.status).revision, revision)

    yield* current.confirm
    assert.strictEqual(yield* current.set("piece/2", "in time"), revision + 1)
  }).pipe(Effect.provide(DistKvLayer.memory), Effect.runPromise))

it("without room, a short history is cut only if it holds deleted pieces, and no further", () =>
  Effect.gen(function*() {
    const kv = yield* DistKv
    yield* awaitReady()
    const backend = backendFor(kv, Effect.runForkWith(yield* Effect.context()))
    const metrics = Effect.map(kv.metrics, (real) => ({ ...real, quotaBytes: 100, stateUsedBytes: 90 }))
    const room = new DiskRoom({ ...kv, metrics }, () => findNodeCalls(kv)?.historySpace, () => 0)
    // Commands that are being refused already do not wait for room.
    room.isLow = true
    const readCut = Effect.andThen(room.measure(0), Effect.map(kv.metrics, ({ store }) => store?.compactRevision))
    const fence = new Fence(() => backend, room, 0)
    yield* fence.setOwner("owner")
    const revision = yield* fence.set("piece/1", "old")
    yield* fence.deleteRange("image/", "image0", 1)
    assert.strictEqual(yield* readCut, 0)

    // The second step finds nothing.
    yield* fence.deleteRange("piece/", "piece0", 1)
    yield* fence.set("piece/2", "new")
    assert.strictEqual(yield* readCut, revision + 1)
  }).pipe(Effect.provide(DistKvLayer.memory), Effect.runPromise))
