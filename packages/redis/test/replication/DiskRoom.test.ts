/** The store's history gives way before commands are refused. */
import type { DistKv } from "@distkv/core"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { assert, it } from "vitest"
import { MiB } from "../../src/protocol/Limits.ts"
import { DiskRoom } from "../../src/replication/DiskRoom.ts"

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
