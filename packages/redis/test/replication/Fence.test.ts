/** The fence alone, without the checks that usually stop a replaced owner before it calls the store. */
import { awaitReady, DistKv, DistKvLayer } from "@distkv/core"
import { backendFor } from "@distkv/core/internal"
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
