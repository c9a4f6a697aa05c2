import { PastScript } from "@distkv/simulator/internal"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { statSync } from "node:fs"
import { join } from "node:path"
import { Disk, type DiskFunctions, realDisk } from "../src/io/Disk.ts"
import { countRows } from "./damage.ts"
import { aCheckpoint, openDirectory, someIdentity, temporaryDirectory } from "./directories.ts"

const everything = { from: null, to: null, prefix: null, reverse: false, keysOnly: false }

/** A snapshot of a state at this index, made by another store. */
const snapshotAt = (index: number, keys: number) =>
  Effect.scoped(Effect.gen(function*() {
    const { log, state } = yield* openDirectory({ directory: yield* temporaryDirectory })
    yield* log.saveIdentity(someIdentity)
    yield* state.checkpoint(aCheckpoint(1, index, keys))
    const snapshot = yield* state.snapshot(null)
    return yield* snapshot!.read(0, snapshot!.id.bytes)
  }))

describe("an installed snapshot", () => {
  it.live("removes the previous state without waiting for a restart", () =>
    Effect.gen(function*() {
      const directory = yield* temporaryDirectory
      const bytes = yield* snapshotAt(50, 5)
      yield* Effect.scoped(Effect.gen(function*() {
        const { log, state } = yield* openDirectory({ directory })
        yield* log.saveIdentity(someIdentity)
        yield* state.checkpoint(aCheckpoint(1, 10, 3))
        yield* Effect.scoped(Effect.gen(function*() {
          const incoming = yield* state.receive
          yield* incoming.append(bytes)
          yield* incoming.prepare
          yield* incoming.install
        }))
        // This checkpoint of the new state runs after the remaining work of the install.
        yield* state.checkpoint(aCheckpoint(1, 60, 1))
      }))
      const path = join(directory, "state.mdb")
      assert.deepStrictEqual([yield* countRows(path, "kv"), yield* countRows(path, "kv.1")], [0, 5])
    }))
})

describe("a snapshot with many deletions", () => {
  it.live("is prepared in small commits", () =>
    Effect.gen(function*() {
      const script = new PastScript()
      const keys = Array.from({ length: 20_000 }, (_, i) => `key${i}`)
      for (const value of ["v", null]) script.write(Object.fromEntries(keys.map((key) => [key, value])))
      const source = yield* openDirectory({ directory: yield* temporaryDirectory })
      yield* source.log.saveIdentity(someIdentity)
      yield* source.state.checkpoint(script.checkpoint())
      const snapshot = yield* source.state.snapshot(null)
      let commits = 0
      const disk: DiskFunctions = {
        ...realDisk,
        commit: (run) => {
          commits++
          return run()
        }
      }
      const opened = openDirectory({ directory: yield* temporaryDirectory })
      const { log, state } = yield* Effect.provideService(opened, Disk, disk)
      yield* log.saveIdentity(someIdentity)
      const incoming = yield* state.receive
      yield* incoming.append(yield* snapshot!.read(0, snapshot!.id.bytes))
      commits = 0
      yield* incoming.prepare
      assert.isAtLeast(commits, 6)
      yield* incoming.install
      assert.lengthOf([...state.past!.deletedUnsafe(everything)], keys.length)
    }))
})

describe("a snapshot that is being sent", () => {
  // scenario: D15
  // fails-with: keeps-reading
  it.live("does not keep checkpoints from reusing space, however long it takes", () =>
    Effect.gen(function*() {
      const directory = yield* temporaryDirectory
      const { log, state } = yield* openDirectory({ directory })
      yield* log.saveIdentity(someIdentity)
      // Rewrites the same keys: a checkpoint reuses the space of replaced rows, unless a read transaction still needs
      // them.
      const rewrite = (from: number, to: number) =>
        Effect.forEach(
          Array.from({ length: to - from }, (_, i) => from + i),
          (index) => state.checkpoint(aCheckpoint(1, index, 300)),
          { discard: true }
        )
      const size = () => statSync(join(directory, "state.mdb")).size
      yield* rewrite(1, 10)
      const before = size()
      const snapshot = yield* state.snapshot(null)
      const first = yield* snapshot!.read(0, 1000)
      yield* rewrite(10, 40)
      assert.deepStrictEqual(yield* snapshot!.read(0, 1000), first)
      assert.isAtMost(size(), 1.5 * before)
    }), 60_000)
})
