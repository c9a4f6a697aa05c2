/** A cut can leave many rows. Each commit removes a limited number of them, and later ones go on. */
import type { Revision } from "@distkv/core"
import { PastScript } from "@distkv/simulator/internal"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { join } from "node:path"
import { vi } from "vitest"
import type { DiskFunctions } from "../src/io/Disk.ts"
import { Disk, realDisk } from "../src/io/Disk.ts"
import { blocksAtOnce, sweptAtOnce } from "../src/tables/HistorySweep.ts"
import { StateTables } from "../src/tables/StateTables.ts"
import { countRows } from "./damage.ts"
import { noOps, openDirectory, someIdentity, temporaryDirectory } from "./directories.ts"
import { entryAt } from "./entryAt.ts"

const keys = Array.from({ length: 3 * sweptAtOnce }, (_, i) => `key${i}`)
const large = new Uint8Array(1100)
const everything = { from: null, to: null, prefix: null, reverse: false, keysOnly: false }

describe("a cut of a long history", () => {
  it.live("is spread over several commits, and is finished after a restart", () =>
    Effect.gen(function*() {
      const directory = yield* temporaryDirectory
      const rowsLeft = Effect.forEach(["large", "deleted"], (rows) => countRows(join(directory, "state.mdb"), rows))
      let commits = 0
      const disk: DiskFunctions = {
        ...realDisk,
        commit: (run) => {
          commits++
          return run()
        }
      }
      const opened = Effect.provideService(openDirectory({ directory }), Disk, disk)
      const script = new PastScript()
      yield* Effect.scoped(Effect.gen(function*() {
        const { log, state } = yield* opened
        yield* log.saveIdentity(someIdentity)
        yield* log.write({ hardState: null, entries: noOps(1, 1, 10) })
        for (const value of [large, null]) {
          for (let i = 0; i < keys.length; i += 1024) {
            script.write(Object.fromEntries(keys.slice(i, i + 1024).map((key) => [key, value])))
          }
          yield* state.checkpoint(script.checkpoint())
        }
        script.write({ other: "first" })
        script.write({ other: "second" })
        script.compactRevision = script.revision - 1
        yield* state.checkpoint(script.checkpoint())
        // Each row is returned, so that a reader can end its turn before a million of them.
        assert.isAbove([...state.past!.deletedUnsafe(everything)].length, sweptAtOnce)
      }))
      const [values = 0, deletions = 0] = yield* rowsLeft
      assert.isAbove(values + deletions, 0, "one commit removed everything")

      commits = 0
      for (let starts = 0; (yield* rowsLeft).some((left) => left > 0); starts++) {
        assert.isBelow(starts, 10)
        yield* Effect.scoped(Effect.gen(function*() {
          const { state } = yield* opened
          const past = state.past!
          assert.isNull(entryAt(past, script.keys[0]!, script.compactRevision))
          assert.strictEqual(entryAt(past, script.keys.at(-1)!, script.revision - 1 as Revision)?.version, 1)
        }))
      }
      assert.isAtLeast(commits, Math.floor((values + deletions) / (2 * sweptAtOnce)))
    }), 60_000)
})

// fails-with: sweeps-all-blocks-at-once
it.live(
  "a small checkpoint reads only a part of a long cut, and later batches read the rest",
  () =>
    Effect.gen(function*() {
      const reads = vi.spyOn(StateTables.prototype, "readBlock")
      yield* Effect.addFinalizer(() => Effect.sync(() => reads.mockRestore()))
      const readsByCommit: Array<number> = []
      const commit: DiskFunctions["commit"] = (run) => {
        readsByCommit.push(reads.mock.calls.length)
        reads.mockClear()
        return run()
      }
      const directory = yield* temporaryDirectory
      const { log, state } = yield* Effect.provideService(openDirectory({ directory }), Disk, { ...realDisk, commit })
      yield* log.saveIdentity(someIdentity)
      yield* log.write({ hardState: null, entries: noOps(1, 1, 10) })
      const script = new PastScript()
      const block = Object.fromEntries(keys.slice(0, 32).map((key) => [key, new Uint8Array(1000)]))
      for (let i = 0; i < 2 * blocksAtOnce; i++) script.write(block)
      script.write({ key0: null })
      yield* state.checkpoint(script.checkpoint())
      const countDeleted = (): number => [...state.past!.deletedUnsafe(everything)].length
      assert.strictEqual(countDeleted(), 1)
      script.write({ other: "first" })
      script.compactRevision = script.revision - 1
      yield* state.checkpoint(script.checkpoint())
      while (countDeleted() > 0) yield* Effect.sleep(10)
      assert.closeTo(Math.max(...readsByCommit), blocksAtOnce, blocksAtOnce / 8)
    }),
  60_000
)
