/** Copies of a range, and the files in the data directory to which they move. */
import type { EntryCopy, SnapshotUnwritten, StateStore, StorageFailed } from "@distkv/core"
import { assert, describe, it, onTestFinished, vi } from "@effect/vitest"
import { Effect, Exit, Fiber, Result, Scope } from "effect"
import { readdirSync, statSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { Disk, realDisk } from "../src/io/Disk.ts"
import { SnapshotFile } from "../src/snapshots/SnapshotFile.ts"
import { aCheckpoint, openDirectory, someIdentity, temporaryDirectory } from "./directories.ts"
import { makeViewsOld, openVolume, waitUntil } from "./space/volumes.ts"

const everything = { from: null, to: null, prefix: null, reverse: false, keysOnly: false }
const keys = 20_000

const filesIn = (directory: string) => readdirSync(directory).filter((name) => name.endsWith(".snapshot"))

/** A store with many keys. */
const filled = Effect.fnUntraced(function*(directory: string) {
  const { log, state } = yield* openDirectory({ directory })
  yield* log.saveIdentity(someIdentity)
  yield* state.checkpoint(aCheckpoint(0, 0, keys))
  return state
})

/** The number of entries in a copy. */
const copied = (state: StateStore["Service"]) =>
  Effect.scoped(Effect.gen(function*() {
    const copy = yield* state.past!.copy(everything)
    let count = 0
    for (let next = yield* copy!.next; next !== null; next = yield* copy!.next) count += next.length
    return count
  }))

const readAll = (copy: EntryCopy): Effect.Effect<void, SnapshotUnwritten | StorageFailed> =>
  Effect.flatMap(copy.next, (next) => next === null ? Effect.void : readAll(copy))

/** Returns a count of the files that have been removed from now on. */
const watchRemovals = (): () => number => {
  const remove = vi.spyOn(SnapshotFile.prototype, "remove")
  onTestFinished(() => remove.mockRestore())
  return () => remove.mock.settledResults.filter(({ type }) => type === "fulfilled").length
}

describe("a copy of a range", () => {
  it.live("is removed when its reader leaves early, and after a crash", () =>
    Effect.gen(function*() {
      const directory = yield* temporaryDirectory
      yield* Effect.scoped(Effect.gen(function*() {
        const state = yield* filled(directory)
        yield* Effect.scoped(Effect.gen(function*() {
          const copy = yield* state.past!.copy(everything)
          assert.isAbove((yield* copy!.next)!.length, 0)
          makeViewsOld()
          yield* state.checkpoint(aCheckpoint(0, 0, 1))
          yield* waitUntil(() => filesIn(directory).length === 1)
        }))
        assert.deepStrictEqual(filesIn(directory), [])
      }))
      writeFileSync(join(directory, "outgoing-1.snapshot"), "left by a crash")
      yield* Effect.scoped(openDirectory({ directory }))
      assert.deepStrictEqual(filesIn(directory), [])
    }))

  // fails-with: paused-copies-keep-their-files
  it.live("gives up its file if too many readers have paused, and the one that read last keeps its own", () =>
    Effect.gen(function*() {
      const { change, directory, state, write } = yield* openVolume(1000)
      yield* write(20, "x")
      const copies = yield* Effect.replicateEffect(state.past!.copy(everything), 6)
      const countViews = makeViewsOld()
      yield* change([["other", "1"]])
      yield* waitUntil(() => filesIn(directory).length === 6 && countViews() === 0)
      for (const copy of copies) yield* copy!.next
      yield* change([["other", "2"]])
      assert.lengthOf(filesIn(directory), 6)

      const readClock = performance.now.bind(performance)
      const clock = vi.spyOn(performance, "now").mockImplementation(() => readClock() + 3_600_000)
      onTestFinished(() => clock.mockRestore())
      yield* change([["other", "3"]])
      yield* waitUntil(() => filesIn(directory).length === 3)
      assert.include((yield* Effect.flip(copies[0]!.next)).message, "too many scans have paused")
      yield* readAll(copies[5]!)
    }))

  // fails-with: scan-gives-up-its-view-early
  it.live("keeps its view if its file reaches the disk's reserve, and the store goes on", () =>
    Effect.gen(function*() {
      let free = 1000
      const disk = { ...realDisk, freeBytes: () => Promise.resolve(free) }
      const directory = yield* temporaryDirectory
      const state = yield* Effect.provideService(filled(directory), Disk, disk)
      const copy = yield* state.past!.copy(everything)
      const [countViews, countRemovals] = [makeViewsOld(), watchRemovals()]
      yield* state.checkpoint(aCheckpoint(0, 0, 1))
      yield* waitUntil(() => countRemovals() === 1)
      yield* readAll(copy!)
      assert.strictEqual(countViews(), 1)
      assert.deepStrictEqual(filesIn(directory), [])
      free = 1e9
      yield* state.checkpoint(aCheckpoint(0, 0, keys))
      assert.strictEqual(yield* copied(state), keys)
    }))

  it.live("shares the space above the reserve with all others", () =>
    Effect.gen(function*() {
      const directory = yield* temporaryDirectory
      let mostWritten = 0
      const written = () => {
        const sizes = filesIn(directory).map((name) => statSync(join(directory, name), { throwIfNoEntry: false })?.size)
        const bytes = sizes.reduce((sum: number, size = 0) => sum + size, 0)
        mostWritten = Math.max(mostWritten, bytes)
        return bytes
      }
      const [reserveBytes, room] = [64 * 2 ** 20, 10e6]
      const disk = { ...realDisk, freeBytes: () => Promise.resolve(reserveBytes + room - written()) }
      const { log, state } = yield* Effect.provideService(openDirectory({ directory, reserveBytes }), Disk, disk)
      yield* log.saveIdentity(someIdentity)
      const { rows, ...rest } = aCheckpoint(0, 0, 25)
      const value = new Uint8Array(100_000)
      const large = Array.from(rows, ([key, entry]) => [key, entry && { ...entry, value }] as const)
      yield* state.checkpoint({ ...rest, rows: large })
      const copies = yield* Effect.forEach(Array.from({ length: 20 }), () => state.past!.copy(everything), {
        concurrency: "unbounded"
      })
      const [countViews, countRemovals] = [makeViewsOld(), watchRemovals()]
      yield* log.spaceLeft
      yield* waitUntil(() => countViews() === countRemovals())
      assert.isAbove(countRemovals(), 0)
      for (const copy of copies) yield* readAll(copy!)
      // Each copy may have a piece on its way when the space is looked at.
      assert.isBelow(Math.max(written(), mostWritten), room + copies.length * 310_000)
    }))

  it.live("takes turns with the others, so that only a few work at once", () =>
    Effect.gen(function*() {
      const space = Promise.withResolvers<number>()
      let waiting = 0
      const freeBytes = () => {
        waiting++
        return space.promise
      }
      const directory = yield* temporaryDirectory
      const state = yield* Effect.provideService(filled(directory), Disk, { ...realDisk, freeBytes })
      yield* Effect.replicateEffect(state.past!.copy(everything), 20)
      makeViewsOld()
      yield* state.checkpoint(aCheckpoint(0, 0, 1))
      yield* waitUntil(() => filesIn(directory).length === 20 && waiting >= 4)
      // Readers do not wait for those files.
      assert.strictEqual(yield* copied(state), keys)
      space.resolve(1e9)
      assert.strictEqual(waiting, 4)
    }))

  it.live("is refused before slow copies of many checkpoints have taken all of LMDB's readers", () =>
    Effect.gen(function*() {
      const space = Promise.withResolvers<number>()
      const disk = { ...realDisk, freeBytes: () => space.promise }
      const { log, state } = yield* Effect.provideService(
        Effect.flatMap(temporaryDirectory, (directory) => openDirectory({ directory })),
        Disk,
        disk
      )
      yield* log.saveIdentity(someIdentity)
      const countViews = makeViewsOld()
      const copyNext = Effect.andThen(
        state.checkpoint(aCheckpoint(0, 0, 3)),
        Effect.result(state.past!.copy(everything))
      )
      const begun = yield* Effect.ensuring(Effect.replicateEffect(copyNext, 130), Effect.sync(() => space.resolve(1e9)))
      const copies = begun.filter(Result.isSuccess)
      assert.lengthOf(copies, 64)
      for (const { failure } of begun.filter(Result.isFailure)) assert.strictEqual(failure._tag, "SnapshotUnwritten")
      for (const { success } of copies) yield* readAll(success!)
      yield* waitUntil(() => countViews() === 0)
      // Copies of the same checkpoint share a reader.
      const counts = yield* Effect.replicateEffect(copied(state), 130, { concurrency: "unbounded" })
      assert.deepStrictEqual(new Set(counts), new Set([3]))
    }))

  it.live("fails if the store closes before it is complete, and so does a snapshot", () =>
    Effect.gen(function*() {
      const scope = yield* Scope.make()
      const state = yield* Scope.provide(filled(yield* temporaryDirectory), scope)
      const copy = yield* state.past!.copy(everything)
      const readers = yield* Effect.forEach([readAll(copy!), Effect.scoped(state.snapshot(null))], (read) =>
        Effect.forkChild(Effect.flip(read)))
      yield* Effect.yieldNow
      yield* Scope.close(scope, Exit.void)
      for (const reader of readers) {
        assert.match((yield* Fiber.join(reader)).message, /closing|no longer needed/)
      }
    }))
})
