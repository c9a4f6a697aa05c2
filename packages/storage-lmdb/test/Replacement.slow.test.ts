/** A directory's data is replaced atomically and under its lock. */
import { AlreadyOpened } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { cp, readdir, rename } from "node:fs/promises"
import { join } from "node:path"
import { finish } from "../src/directory/Replacement.ts"
import { replaceDirectory } from "../src/index.ts"
import { hardState, noOps, openDirectory, otherIdentity, someIdentity, temporaryDirectory } from "./directories.ts"
import { expectRefusal, refusal, usedDirectory } from "./refusals.ts"

/** Keeps the existing kind of log. */
const asFound = { log: undefined, segmentBytes: 65_536 }

const ownerOf = (directory: string) =>
  Effect.scoped(Effect.gen(function*() {
    const { identity, last } = yield* (yield* openDirectory({ directory, ...asFound })).log.recover
    return `${identity?.nodeId} up to ${last}`
  }))

const fill = (directory: string) =>
  Effect.scoped(Effect.gen(function*() {
    const { log } = yield* openDirectory({ directory, ...asFound })
    yield* log.saveIdentity(otherIdentity)
    yield* log.write({ hardState: hardState(1, null), entries: noOps(1, 1, 5) })
  }))

describe("a replacement of a directory's data", () => {
  it.live("keeps the directory locked from start to end, whatever is opened and closed in between", () =>
    Effect.gen(function*() {
      const directory = yield* usedDirectory()
      yield* Effect.scoped(Effect.gen(function*() {
        const made = yield* replaceDirectory(directory)
        assert.instanceOf(yield* refusal({ directory }), AlreadyOpened)
        yield* Effect.scoped(openDirectory({ directory, lock: made.lock }))
        yield* fill(made.directory)
        assert.instanceOf(yield* refusal({ directory }), AlreadyOpened)
        assert.strictEqual(yield* made.putInPlace, join(directory, "replaced"))
        assert.instanceOf(yield* refusal({ directory }), AlreadyOpened)
      }))
      assert.deepStrictEqual(yield* ownerOf(directory), "n2 up to 5")
      assert.deepStrictEqual(yield* ownerOf(join(directory, "replaced")), "n1 up to 20")
    }))

  it.live("leaves no files if it is not put in place", () =>
    Effect.gen(function*() {
      const directory = yield* usedDirectory()
      const before = yield* Effect.promise(() => readdir(directory))
      yield* Effect.scoped(Effect.flatMap(replaceDirectory(directory), (made) => fill(made.directory)))
      assert.deepStrictEqual(yield* Effect.promise(() => readdir(directory)), before)
      assert.deepStrictEqual(yield* ownerOf(directory), "n1 up to 20")
    }))

  it.live("that was killed is discarded if the old data is there", () =>
    Effect.gen(function*() {
      const directory = yield* usedDirectory()
      yield* fill(join(directory, "replacement.unfinished"))
      assert.deepStrictEqual(yield* ownerOf(directory), "n1 up to 20")
      assert.notInclude(yield* Effect.promise(() => readdir(directory)), "replacement.unfinished")
    }))

  it.live("that was killed in an empty directory lets no node start until it is repeated", () =>
    Effect.gen(function*() {
      const directory = yield* temporaryDirectory
      yield* fill(join(directory, "replacement.unfinished"))
      for (let start = 0; start < 2; start++) yield* expectRefusal({ directory }, /has not finished: restore again/)
      yield* Effect.scoped(Effect.gen(function*() {
        const made = yield* replaceDirectory(directory)
        yield* fill(made.directory)
        yield* made.putInPlace
      }))
      assert.deepStrictEqual(yield* ownerOf(directory), "n2 up to 5")
    }))

  for (const log of ["lmdb", "segments"] as const) {
    it.live(
      `is completed by the next start after a crash at any rename; the old log in ${log}`,
      () =>
        Effect.gen(function*() {
          const whole = yield* usedDirectory(someIdentity, { log, segmentBytes: 65_536 })
          yield* fill(join(whole, "replacement"))
          const home = yield* temporaryDirectory
          let cut = true
          for (let most = 0; cut; most++) {
            const directory = join(home, `${most}`)
            yield* Effect.promise(() => cp(whole, directory, { recursive: true }))
            let left = most
            const moving = (from: string, to: string) =>
              left-- > 0 ? rename(from, to) : Promise.reject(new Error("the power is gone"))
            cut = yield* Effect.promise(() => finish(directory, moving).then(() => false, () => true))
            assert.deepStrictEqual(yield* ownerOf(directory), "n2 up to 5", `after ${most} renames`)
            assert.deepStrictEqual(yield* ownerOf(join(directory, "replaced")), "n1 up to 20", `after ${most} renames`)
            assert.notInclude(yield* Effect.promise(() => readdir(directory)), "replacement")
          }
        }),
      60_000
    )
  }
})
