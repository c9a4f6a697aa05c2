/** The store's history gives way before commands are refused. */
import type { DistKv } from "@distkv/core"
import { Effect, Exit } from "effect"
import { TestClock } from "effect/testing"
import { assert, it } from "vitest"
import type { RunnerStats } from "../../src/execution/Runner.ts"
import { MiB } from "../../src/protocol/Limits.ts"
import { DiskRoom } from "../../src/replication/DiskRoom.ts"
import { Fence, type FindBackend } from "../../src/replication/Fence.ts"
import { ImageWriter } from "../../src/replication/ImageWriter.ts"
import { noImage } from "../../src/replication/Layout.ts"
import type { Parts } from "../../src/replication/Parts.ts"

const [quotaBytes, revision, checkpointMs] = [100 * MiB, 64, 500]

/** Measures once, on a store with a MiB of history for each revision. A compaction frees space at the checkpoint. */
const measure = (
  dataMiB: number,
  keysMiB: number = dataMiB
): Promise<{ readonly isLow: boolean; readonly historyMiB: number }> =>
  Effect.gen(function*() {
    let compactRevision = 0
    const measureHistory = (): number => (revision - compactRevision) * MiB
    const kv = {
      status: Effect.succeed({ revision }),
      compact: (upTo: number) => Effect.sync(() => compactRevision = upTo),
      metrics: Effect.clockWith((clock) =>
        Effect.succeed({
          quotaBytes,
          overlayBytes: 0,
          stateUsedBytes: dataMiB * MiB +
            (clock.currentTimeMillisUnsafe() < checkpointMs ? revision * MiB : measureHistory()),
          store: { compactRevision, historyBytes: measureHistory() }
        })
      )
    }
    const room = new DiskRoom(kv as unknown as DistKv["Service"], () => 0)
    yield* Effect.all([room.measure(keysMiB * MiB), TestClock.adjust("3 seconds")], { concurrency: 2 })
    return { isLow: room.isLow, historyMiB: measureHistory() / MiB }
  }).pipe(Effect.provide(TestClock.layer()), Effect.runPromise)

it("keeps the history while there is room", async () => {
  assert.deepStrictEqual(await measure(5), { isLow: false, historyMiB: 64 })
})

it("shortens the history, and waits for its space", async () => {
  assert.deepStrictEqual(await measure(20), { isLow: false, historyMiB: 4 })
})

it("refuses growth that a short history does not make room for, and stops waiting", async () => {
  assert.deepStrictEqual(await measure(30, 50), { isLow: true, historyMiB: 4 })
})

/**
 * An image has just replaced a log of this size. The store's history seems empty, but keeps the deleted log until a
 * checkpoint, 1.5 s after a cut. Returns the state half a second after one measurement.
 */
const measureAfterImage = (logMiB: number): Promise<Record<"isLow" | "isLogDeleted" | "isCut", boolean>> =>
  Effect.gen(function*() {
    const clock = yield* Effect.clockWith(Effect.succeed)
    let [revision, compactRevision, imageAt, freeAt] = [0, 0, Infinity, Infinity]
    const txn: ReturnType<FindBackend>["txn"] = ({ then }, _options, resume) => {
      revision++
      if ("set" in then![0]!) imageAt = revision
      resume(Exit.succeed({ succeeded: true, revision, responses: [{ deleted: 1 }] }) as never)
      return null
    }
    const kv = {
      compact: (upTo: number) =>
        Effect.sync(() => {
          compactRevision = upTo
          // The log is the last of the three ranges that are deleted after an image.
          if (upTo >= imageAt + 3) freeAt = clock.currentTimeMillisUnsafe() + 1500
        }),
      metrics: Effect.sync(() => ({
        quotaBytes,
        overlayBytes: 0,
        stateUsedBytes: clock.currentTimeMillisUnsafe() < freeAt ? logMiB * MiB : 0,
        store: { compactRevision, historyBytes: 0 }
      }))
    }
    const room = new DiskRoom(kv as unknown as DistKv["Service"], () => 0)
    const parts = { room, leastLogBytes: MiB, run: () => Effect.undefined } as unknown as Parts
    const images = new ImageWriter(parts, new Fence(() => ({ txn }) as ReturnType<FindBackend>, room, 0), noImage)
    yield* Effect.forkChild(images.writeImages, { startImmediately: true })
    yield* images.startIfDue({ piece: 9, revision, bytes: logMiB * MiB }, { imageBytes: 0, keys: 0 } as RunnerStats)
    assert.strictEqual(revision, imageAt)
    const measured = Effect.map(Effect.andThen(room.measure(0), Effect.sleep(500)), () => ({
      isLow: room.isLow,
      isLogDeleted: revision > imageAt,
      isCut: compactRevision > 0
    }))
    return (yield* Effect.all([measured, TestClock.adjust("3 seconds")], { concurrency: 2 }))[0]
  }).pipe(Effect.provide(TestClock.layer()), Effect.runPromise)

it("leaves a replaced log to the other voters for a while, if there is room", async () => {
  assert.deepStrictEqual(await measureAfterImage(50), { isLow: false, isLogDeleted: false, isCut: false })
})

it("frees a replaced log before it refuses commands, although the history seems short", async () => {
  assert.deepStrictEqual(await measureAfterImage(90), { isLow: false, isLogDeleted: true, isCut: true })
})
