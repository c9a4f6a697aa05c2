/** What a node offers to a protocol that is short of disk space. */
import { assert, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { TestClock } from "effect/testing"
import { DistKv, DistKvLayer, MemoryLogStore, MemoryStateStore, MemoryTransport } from "../../src/index.ts"
import { findNodeCalls } from "../../src/internal.ts"

const node = DistKvLayer({ start: "bootstrap", checkpointInterval: "60 seconds" }).pipe(
  Layer.provide([MemoryTransport.layerAlone, MemoryLogStore.layer, MemoryStateStore.layer])
)

it.effect("a checkpoint that is asked for comes within a tenth of the interval, and only that one", () =>
  Effect.gen(function*() {
    const kv = yield* DistKv
    const countAfterWrite = Effect.gen(function*() {
      yield* Effect.all([kv.set("a", "1"), TestClock.adjust("7 seconds")], { concurrency: 2 })
      return (yield* kv.metrics).checkpoints
    })
    const earlier = yield* countAfterWrite
    assert.strictEqual(yield* countAfterWrite, earlier)

    findNodeCalls(kv)!.historySpace!.checkpointSoon()
    assert.strictEqual(yield* countAfterWrite, earlier + 1)
    assert.strictEqual(yield* countAfterWrite, earlier + 1)
  }).pipe(Effect.provide(node)))
