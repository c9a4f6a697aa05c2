/** The store's history gives way before commands are refused. */
import type { DistKv } from "@distkv/core"
import type { HistorySpace } from "@distkv/core/internal"
import { Clock, Effect, Exit } from "effect"
import { TestClock } from "effect/testing"
import { assert, it } from "vitest"
import type { RunnerStats } from "../../src/execution/Runner.ts"
import { MiB } from "../../src/protocol/Limits.ts"
import { DiskRoom } from "../../src/replication/DiskRoom.ts"
import { Fence, type FindBackend } from "../../src/replication/Fence.ts"
import { ImageWriter } from "../../src/replication/ImageWriter.ts"
import { noImage } from "../../src/replication/Layout.ts"
import type { Parts } from "../../src/replication/Parts.ts"

const [quotaBytes, checkpointMs] = [100 * MiB, 700]

interface Disk {
  readonly room: DiskRoom
  readonly countHistory: () => number
  readonly isCut: () => boolean
  readonly isCheckpointDue: () => boolean
  /** Moves so many MiB from the data to the history. */
  readonly remove: (count: number) => void
}

/**
 * A store with a MiB of history for each revision. Other writes postpone its checkpoints, so there is one only after
 * `checkpointSoon`. It frees what was compacted, and shows what the deletions keep.
 */
const makeDisk = Effect.fnUntraced(function*(dataMiB: number, revision: number): Effect.fn.Return<Disk> {
  const clock = yield* Clock.Clock
  const now = (): number => clock.currentTimeMillisUnsafe()
  let [compactRevision, dueAt] = [0, Infinity]
  let saved = { revision, usedMiB: dataMiB + revision }
  const kv = {
    compact: (upTo: number) => Effect.sync(() => compactRevision = upTo),
    metrics: Effect.sync(() => {
      if (now() >= dueAt) [saved, dueAt] = [{ revision, usedMiB: dataMiB + revision - compactRevision }, Infinity]
      return { quotaBytes, overlayBytes: 0, stateUsedBytes: saved.usedMiB * MiB }
    })
  }
  const history: HistorySpace = {
    findCut: (keptBytes) => {
      const cut = saved.revision - Math.floor(keptBytes / MiB)
      return Effect.succeed(cut > compactRevision ? cut : null)
    },
    checkpointSoon: () => void (dueAt = Math.min(dueAt, now() + checkpointMs))
  }
  return {
    room: new DiskRoom(kv as unknown as DistKv["Service"], () => history, now),
    countHistory: () => revision - compactRevision,
    isCut: () => compactRevision > 0,
    isCheckpointDue: () => dueAt < Infinity,
    remove: (count) => void ([dataMiB, revision] = [dataMiB - count, revision + count])
  }
})

const runForSeconds = <A, E>(test: Effect.Effect<A, E>): Promise<A> =>
  Effect.all([test, TestClock.adjust("3 seconds")], { concurrency: 2 }).pipe(
    Effect.map(([result]) => result),
    Effect.provide(TestClock.layer()),
    Effect.runPromise
  )

/** Measures once, on a store with 64 MiB of history. */
const measure = (
  dataMiB: number,
  keysMiB: number = dataMiB
): Promise<{ readonly isLow: boolean; readonly historyMiB: number }> =>
  runForSeconds(Effect.gen(function*() {
    const { countHistory, room } = yield* makeDisk(dataMiB, 64)
    yield* room.measure(keysMiB * MiB)
    return { isLow: room.isLow, historyMiB: countHistory() }
  }))

it("keeps the history while there is room", async () => {
  assert.deepStrictEqual(await measure(5), { isLow: false, historyMiB: 64 })
})

it("shortens the history, and waits for its space", async () => {
  assert.deepStrictEqual(await measure(20), { isLow: false, historyMiB: 5 })
})

it("refuses growth that a short history does not make room for, and stops waiting", async () => {
  assert.deepStrictEqual(await measure(30, 50), { isLow: true, historyMiB: 5 })
})

it("does not hold up commands that are being refused already, and finds the room later", () =>
  runForSeconds(Effect.gen(function*() {
    const { room } = yield* makeDisk(20, 64)
    room.isLow = true
    yield* room.measure(20 * MiB)
    assert.deepStrictEqual([room.isLow, yield* Clock.currentTimeMillis], [true, 0])
    yield* Effect.sleep(checkpointMs)
    yield* room.measure(20 * MiB)
    assert.isFalse(room.isLow)
  })))

it("asks for no checkpoint while commands are being refused and nothing can be cut", () =>
  runForSeconds(Effect.gen(function*() {
    const { isCheckpointDue, room } = yield* makeDisk(90, 0)
    room.isLow = true
    yield* room.measure(0)
    assert.deepStrictEqual([room.isLow, isCheckpointDue()], [true, false])
  })))

/** An image has just replaced a log of this size. Returns the state half a second after one measurement. */
const measureAfterImage = (logMiB: number): Promise<Record<"isLow" | "isLogDeleted" | "isCut", boolean>> =>
  runForSeconds(Effect.gen(function*() {
    const { isCut, remove, room } = yield* makeDisk(logMiB, 0)
    let [revision, imageAt] = [0, Infinity]
    const txn: ReturnType<FindBackend>["txn"] = ({ then }, _options, resume) => {
      revision++
      if ("set" in then![0]!) imageAt = revision
      // The log is the last of the three ranges that are deleted after an image.
      if (revision === imageAt + 3) remove(logMiB)
      resume(Exit.succeed({ succeeded: true, revision, responses: [{ deleted: 1 }] }) as never)
      return null
    }
    const parts = { room, leastLogBytes: MiB, run: () => Effect.undefined } as unknown as Parts
    const images = new ImageWriter(parts, new Fence(() => ({ txn }) as ReturnType<FindBackend>, room, 0), noImage)
    yield* Effect.forkChild(images.writeImages, { startImmediately: true })
    yield* images.startIfDue({ piece: 9, revision, bytes: logMiB * MiB }, { imageBytes: 0, keys: 0 } as RunnerStats)
    assert.strictEqual(revision, imageAt)
    yield* room.measure(0)
    yield* Effect.sleep(500)
    return { isLow: room.isLow, isLogDeleted: revision > imageAt, isCut: isCut() }
  }))

it("leaves a replaced log to the other voters for a while, if there is room", async () => {
  assert.deepStrictEqual(await measureAfterImage(50), { isLow: false, isLogDeleted: false, isCut: false })
})

it("frees a replaced log before it refuses commands", async () => {
  assert.deepStrictEqual(await measureAfterImage(90), { isLow: false, isLogDeleted: true, isCut: true })
})
