import { fileSystem, type ThreadFile } from "@distkv/files/internal"
import { assert, describe, it, vi } from "@effect/vitest"
import { Effect } from "effect"
import { readdirSync } from "node:fs"
import { SnapshotFile } from "../src/snapshots/SnapshotFile.ts"
import type { Volume } from "../src/space/Volume.ts"
import { temporaryDirectory } from "./directories.ts"

const MiB = 1024 * 1024
const piece = new Uint8Array(MiB)

const makeFile = (volume: Volume) =>
  Effect.acquireRelease(
    Effect.promise(() => SnapshotFile.create(volume)),
    (file) => Effect.promise(() => file.remove())
  )

/** Observes a method of all files, until the scope closes. */
const spyOnFiles = (method: "datasync" | "truncate" | "close") =>
  Effect.acquireRelease(
    Effect.promise(async () => {
      const file = await fileSystem.open(import.meta.filename, "r")
      await file.close()
      return vi.spyOn(Object.getPrototypeOf(file) as ThreadFile, method)
    }),
    (spy) => Effect.sync(() => spy.mockRestore())
  )

/** A volume without a limit. */
const makeVolume = (directory: string): Volume => {
  const used: Partial<Volume> = { directory, lend: () => () => {}, admitFile: async () => {} }
  return used as Volume
}

const fill = async (file: SnapshotFile, mebibytes: number): Promise<void> => {
  while (file.bytes < mebibytes * MiB) await file.appendAll([piece, piece])
}

describe("a snapshot's file", () => {
  it.live("reaches the disk in steps once it is large, and is freed in steps", () =>
    Effect.gen(function*() {
      const directory = yield* temporaryDirectory
      const [syncs, cuts] = [yield* spyOnFiles("datasync"), yield* spyOnFiles("truncate")]
      const closes = yield* spyOnFiles("close")
      yield* Effect.scoped(Effect.gen(function*() {
        const file = yield* makeFile(makeVolume(directory))
        yield* Effect.promise(() => fill(file, 14))
        assert.lengthOf(syncs.mock.calls, 0)
        yield* Effect.promise(() => fill(file, 26))
        assert.lengthOf(syncs.mock.calls, 3)
      }))
      assert.deepStrictEqual(readdirSync(directory), [])
      yield* Effect.promise(() => vi.waitUntil(() => closes.mock.calls.length > 0, 30_000))
      assert.deepStrictEqual(cuts.mock.calls, [[18 * MiB], [10 * MiB], [2 * MiB]])
    }))

  it.live("can be neither continued nor read after a step has failed", () =>
    Effect.gen(function*() {
      const file = yield* makeFile(makeVolume(yield* temporaryDirectory))
      const syncs = yield* spyOnFiles("datasync")
      syncs.mockRejectedValueOnce(new Error("no space left"))
      yield* Effect.promise(async () => {
        await fill(file, 16)
        assert.include(await fill(file, 20).then(() => "written", String), "no space left")
        assert.include(await file.read(0, 1).then(() => "read", String), "no space left")
      })
    }))
})
