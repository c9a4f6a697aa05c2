import { assert, describe, it, vi } from "@effect/vitest"
import { Effect } from "effect"
import { readdirSync } from "node:fs"
import { type FileHandle, open } from "node:fs/promises"
import { SnapshotFile } from "../src/snapshots/SnapshotFile.ts"
import { temporaryDirectory } from "./directories.ts"

const MiB = 1024 * 1024
const piece = new Uint8Array(MiB)

/** Observes a method of all files, until the scope closes. */
const spyOnFiles = (method: "datasync" | "truncate") =>
  Effect.acquireRelease(
    Effect.promise(async () => {
      const file = await open(import.meta.filename)
      await file.close()
      return vi.spyOn(Object.getPrototypeOf(file) as FileHandle, method)
    }),
    (spy) => Effect.sync(() => spy.mockRestore())
  )

const fill = async (file: SnapshotFile, mebibytes: number): Promise<void> => {
  while (file.bytes < mebibytes * MiB) await file.appendAll([piece, piece])
}

describe("a snapshot's file", () => {
  it.live("reaches the disk in steps once it is large, and is freed in steps", () =>
    Effect.gen(function*() {
      const directory = yield* temporaryDirectory
      const [syncs, cuts] = [yield* spyOnFiles("datasync"), yield* spyOnFiles("truncate")]
      yield* Effect.scoped(Effect.gen(function*() {
        const file = yield* SnapshotFile.make(directory, "a")
        yield* Effect.promise(() => fill(file, 14))
        assert.lengthOf(syncs.mock.calls, 0)
        yield* Effect.promise(() => fill(file, 26))
        assert.lengthOf(syncs.mock.calls, 3)
      }))
      assert.deepStrictEqual(readdirSync(directory), [])
      const handle = cuts.mock.contexts[0] as FileHandle
      yield* Effect.promise(() => vi.waitUntil(() => handle.fd === -1, 30_000))
      assert.deepStrictEqual(cuts.mock.calls, [[18 * MiB], [10 * MiB], [2 * MiB]])
    }))

  it.live("can be neither continued nor read after a step has failed", () =>
    Effect.gen(function*() {
      const file = yield* SnapshotFile.make(yield* temporaryDirectory, "a")
      const syncs = yield* spyOnFiles("datasync")
      syncs.mockRejectedValueOnce(new Error("no space left"))
      yield* Effect.promise(async () => {
        await fill(file, 16)
        assert.include(await fill(file, 20).then(() => "written", String), "no space left")
        assert.include(await file.read(0, 1).then(() => "read", String), "no space left")
      })
    }))
})
