import type { LogIndex } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { randomBytes } from "node:crypto"
import { open, readFile, stat } from "node:fs/promises"
import { join } from "node:path"
import { vi } from "vitest"
import { filesIn } from "../../src/log/segments/SegmentFiles.ts"
import { SegmentLog } from "../../src/log/segments/SegmentLog.ts"
import { hardState, noOps, someIdentity, temporaryDirectory } from "../directories.ts"

const whole = Number.MAX_SAFE_INTEGER as LogIndex

describe("segments in a real directory", () => {
  it.effect("can be reopened, belong to their owner only, and are removed by a compaction", () =>
    Effect.flatMap(temporaryDirectory, (parent) =>
      Effect.promise(async () => {
        const directory = join(parent, "segments")
        const log = await SegmentLog.open(await filesIn(directory), 8192)
        await log.claim(someIdentity.incarnation, hardState(1, "n1"))
        for (const entry of noOps(1, 1, 200)) {
          await log.write({ hardState: null, base: null, reset: false, entries: [entry] })
        }
        const before = await (await filesIn(directory)).list()
        const base = { term: noOps(1, 1, 1)[0]!.term, index: 150 as LogIndex }
        await log.write({ hardState: null, base, reset: false, entries: [] })
        await log.close()
        const names = await (await filesIn(directory)).list()
        assert.isBelow(names.length, before.length)
        for (const name of names) assert.strictEqual((await stat(join(directory, name))).mode & 0o777, 0o600)
        const again = await SegmentLog.open(await filesIn(directory), 8192)
        assert.deepStrictEqual([again.base, again.last, again.hardState], [base, 200, hardState(1, "n1")])
        assert.deepStrictEqual(await again.read(151 as LogIndex, whole, whole), noOps(1, 151, 200))
        await again.close()
      })))

  it.effect("keep all bytes of appends of any size, and a write elsewhere changes only its own", () =>
    Effect.flatMap(temporaryDirectory, (directory) =>
      Effect.promise(async () => {
        const file = await (await filesIn(directory)).create("a", 65_536)
        const sizes = [64, 1, 4031, 4096, 4097, 5, 8192, 100_000, 9 * 2 ** 20, 3, 4090, 7]
        const parts = sizes.map((size) => randomBytes(size))
        let end = 0
        for (const part of parts) {
          await file.write(part, end)
          end += part.length
          assert.deepStrictEqual(await file.read(end - 1, 1), part.subarray(-1))
        }
        const expected = Buffer.concat(parts)
        await file.write(expected.fill(7, 100, 200).subarray(100, 200), 100)
        await file.close()
        const stored = await readFile(join(directory, "a"))
        assert.isTrue(stored.subarray(0, end).equals(expected))
        assert.isTrue(stored.subarray(end).every((byte) => byte === 0))
      })))

  it.effect("are synced after each write on macOS, because synchronous writes may stay in the drive's cache", () =>
    Effect.flatMap(temporaryDirectory, (directory) =>
      Effect.promise(async () => {
        const probe = await open(directory)
        const syncs = vi.spyOn(Object.getPrototypeOf(probe) as typeof probe, "datasync")
        await probe.close()
        const platform = vi.spyOn(process, "platform", "get")
        try {
          const counts: Array<number> = []
          for (const name of ["linux", "darwin"] as const) {
            platform.mockReturnValue(name)
            const file = await (await filesIn(directory)).create(name, 4096)
            syncs.mockClear()
            await file.write(Buffer.from("entry"), 0)
            counts.push(syncs.mock.calls.length)
            await file.close()
          }
          assert.deepStrictEqual(counts, [0, 1])
        } finally {
          platform.mockRestore()
          syncs.mockRestore()
        }
      })))
})
