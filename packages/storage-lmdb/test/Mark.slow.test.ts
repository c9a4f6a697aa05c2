import { assert, describe, it } from "@effect/vitest"
import { Deferred, Effect, Fiber } from "effect"
import { cp, readFile, rename, rm, stat, writeFile } from "node:fs/promises"
import { join } from "node:path"
import { MarkFile } from "../src/directory/MarkFile.ts"
import type { LmdbStorage } from "../src/index.ts"
import type { DiskFunctions } from "../src/io/Disk.ts"
import { Disk, realDisk } from "../src/io/Disk.ts"
import { overwrite } from "./damage.ts"
import { aCheckpoint, hardState, noOps, openDirectory, someIdentity, temporaryDirectory } from "./directories.ts"
import { expectRefusal, usedDirectory } from "./refusals.ts"

const copyOf = Effect.fnUntraced(function*(directory: string, file: string) {
  const copies = yield* temporaryDirectory
  const copy = join(copies, "copy")
  yield* Effect.promise(() => cp(join(directory, file), copy))
  return Effect.promise(() => cp(copy, join(directory, file)))
})

const moreWrites = (directory: string) =>
  Effect.scoped(
    Effect.gen(function*() {
      const { log, state } = yield* openDirectory({ directory })
      yield* log.write({ hardState: hardState(5, "n2"), entries: noOps(5, 21, 30) })
      yield* state.checkpoint(aCheckpoint(5, 25, 4))
    })
  )

/** Commits often enough that later commits find free pages, and the files keep their size. */
const writeTerms = (settings: LmdbStorage.LmdbSettings, from: number, to: number) =>
  Effect.scoped(
    Effect.gen(function*() {
      const { log } = yield* openDirectory(settings)
      for (let term = from; term <= to; term++) yield* log.write({ hardState: hardState(term, null), entries: [] })
    })
  )

describe("the mark", () => {
  // scenario: D09
  // fails-with: believes-a-log-behind-its-mark
  it.live("refuses a log that was rolled back", () =>
    Effect.gen(function*() {
      const directory = yield* usedDirectory()
      const restoreLog = yield* copyOf(directory, "log.mdb")
      const restoreState = yield* copyOf(directory, "state.mdb")
      yield* moreWrites(directory)
      yield* restoreLog
      yield* restoreState
      yield* expectRefusal({ directory }, /behind its mark|older copy/)
    }))

  it.live("refuses a log whose entries were rolled back, even if its file is long enough", () =>
    Effect.gen(function*() {
      const directory = yield* usedDirectory()
      yield* moreWrites(directory)
      const restoreLog = yield* copyOf(directory, "log.mdb")
      const restoreState = yield* copyOf(directory, "state.mdb")
      for (let index = 31; index < 40; index++) {
        yield* Effect.scoped(
          Effect.flatMap(
            openDirectory({ directory }),
            ({ log }) => log.write({ hardState: null, entries: noOps(5, index, index) })
          )
        )
      }
      yield* restoreLog
      yield* restoreState
      yield* expectRefusal({ directory }, /behind its mark.*last index 30.*index 39/)
    }))

  it.live("on another volume also refuses a directory that was rolled back as a whole", () =>
    Effect.gen(function*() {
      const markFile = join(yield* temporaryDirectory, "mark-of-n1")
      const directory = yield* usedDirectory(someIdentity, { markFile })
      yield* writeTerms({ directory, markFile }, 3, 12)
      const backup = `${directory}.backup`
      yield* Effect.acquireRelease(
        Effect.promise(() => cp(directory, backup, { recursive: true })),
        () => Effect.promise(() => rm(backup, { recursive: true, force: true }))
      )
      yield* Effect.scoped(Effect.flatMap(openDirectory({ directory, markFile }), ({ log }) =>
        log.write({ hardState: hardState(13, "n2"), entries: [] })))
      yield* Effect.promise(() =>
        rm(directory, { recursive: true })
      )
      yield* Effect.promise(() => rename(backup, directory))
      yield* expectRefusal({ directory, markFile }, /behind its mark.*term 12, vote null.*term 13, vote n2/)
    }))

  // scenario: D09
  // fails-with: believes-a-log-behind-its-mark
  it.live("refuses a log that has lost the vote of its term", () =>
    Effect.gen(function*() {
      const directory = yield* temporaryDirectory
      yield* Effect.scoped(
        Effect.gen(function*() {
          const { log } = yield* openDirectory({ directory })
          yield* log.saveIdentity(someIdentity)
        })
      )
      yield* writeTerms({ directory }, 1, 9)
      const restoreLog = yield* copyOf(directory, "log.mdb")
      yield* Effect.scoped(Effect.flatMap(openDirectory({ directory }), ({ log }) =>
        log.write({ hardState: hardState(9, "n2"), entries: [] })))
      yield* restoreLog
      yield* expectRefusal({ directory }, /behind its mark.*term 9, vote null.*term 9, vote n2/)
    }))

  it.live("is lowered together with a log that a leader truncates", () =>
    Effect.gen(function*() {
      const directory = yield* usedDirectory()
      yield* Effect.scoped(
        Effect.flatMap(openDirectory({ directory }), ({ log }) =>
          log.write({ hardState: null, entries: noOps(2, 21, 400) }))
      )
      const crashed = join(yield* temporaryDirectory, "raft")
      const { log } = yield* openDirectory({ directory })
      yield* log.write({ hardState: null, entries: noOps(3, 12, 12) })
      // No write is pending, so a crash would leave the same files.
      yield* Effect.promise(() =>
        cp(directory, crashed, { recursive: true })
      )
      const { log: left } = yield* openDirectory({ directory: crashed })
      assert.strictEqual((yield* left.recover).last, 12)
    }))

  it.live("has each term and vote as soon as it is written, and the last index after the close", () =>
    Effect.gen(function*() {
      const directory = yield* usedDirectory()
      const markNow = Effect.promise(() => MarkFile.read(join(directory, "mark"))).pipe(Effect.map(({ mark }) => mark))
      yield* Effect.scoped(
        Effect.gen(function*() {
          const { log } = yield* openDirectory({ directory })
          for (const state of [hardState(7, null), hardState(7, "n2"), hardState(8, "n3")]) {
            yield* log.write({ hardState: state, entries: [] })
            assert.deepStrictEqual((yield* markNow)?.hardState, state)
          }
          yield* log.write({ hardState: null, entries: noOps(8, 21, 30) })
        })
      )
      assert.strictEqual((yield* markNow)?.floor, 30)
    }))

  // A commit first extends the file, and only then becomes durable.
  it.live("does not record the size of the state's file during a checkpoint", () =>
    Effect.gen(function*() {
      const directory = yield* usedDirectory()
      const crashed = join(yield* temporaryDirectory, "raft")
      const state = join(directory, "state.mdb")
      const [grown, mayEnd] = [yield* Deferred.make<void>(), yield* Deferred.make<void>()]
      let holding = false
      const disk: DiskFunctions = {
        ...realDisk,
        commit: async (run) => {
          const isHeld = holding
          holding = false
          await run()
          if (!isHeld) return
          Deferred.doneUnsafe(grown, Effect.void)
          await Effect.runPromise(Deferred.await(mayEnd))
        }
      }
      const stores = yield* openDirectory({ directory }).pipe(Effect.provideService(Disk, disk))
      const before = yield* Effect.promise(() => readFile(state))
      holding = true
      const checkpoint = yield* Effect.forkChild(stores.state.checkpoint(aCheckpoint(2, 20, 2000)))
      yield* Deferred.await(grown)
      assert.isAbove((yield* Effect.promise(() => stat(state))).size, before.length)
      yield* stores.log.write({ hardState: hardState(3, "n3"), entries: [] })
      yield* Effect.promise(() => cp(directory, crashed, { recursive: true }))
      yield* Effect.promise(() => writeFile(join(crashed, "state.mdb"), before))
      yield* Deferred.succeed(mayEnd, undefined)
      yield* Fiber.join(checkpoint)
      const { log } = yield* openDirectory({ directory: crashed })
      assert.deepStrictEqual((yield* log.recover).hardState, hardState(3, "n3"))
    }))

  it.live("must not be missing", () =>
    Effect.gen(function*() {
      const directory = yield* usedDirectory()
      yield* Effect.promise(() => rm(join(directory, "mark")))
      yield* expectRefusal({ directory }, /mark .* is missing/)
    }))

  it.live("is read from its intact copy if one is torn, and refused if both are", () =>
    Effect.gen(function*() {
      const directory = yield* usedDirectory()
      const path = join(directory, "mark")
      const whole = yield* Effect.promise(() => readFile(path))
      for (const half of [0, 4096]) {
        yield* overwrite(path, half + 20, Buffer.from("torn"))
        yield* Effect.scoped(openDirectory({ directory }))
        yield* Effect.promise(() => writeFile(path, whole))
      }
      for (const half of [0, 4096]) yield* overwrite(path, half + 20, Buffer.from("torn"))
      yield* expectRefusal({ directory }, /mark .* is damaged/)
    }))
})
