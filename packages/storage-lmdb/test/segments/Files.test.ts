import type { LogIndex } from "@distkv/core"
import { fileSystem } from "@distkv/files/internal"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { stat } from "node:fs/promises"
import { join } from "node:path"
import { vi } from "vitest"
import { untilDone } from "../../src/io/Done.ts"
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

  it.effect("begin small, and grow to their full size", () =>
    Effect.flatMap(temporaryDirectory, (directory) =>
      Effect.promise(async () => {
        const files = await filesIn(directory)
        const listKibibytes = async () =>
          await Promise.all(
            (await files.list()).toSorted().map(async (name) => (await stat(join(directory, name))).size / 1024)
          )
        const first = await SegmentLog.open(files, 1024 * 1024)
        await first.claim(someIdentity.incarnation, hardState(1, "n1"))
        await first.close()
        assert.deepStrictEqual(await listKibibytes(), [256, 512])
        const entries = noOps(1, 1, 60_000)
        // Each close waits for the next segment, so that the full one never grows instead.
        for (let at = 0; at < entries.length; at += 6000) {
          const log = await SegmentLog.open(await filesIn(directory), 1024 * 1024)
          await log.write({ hardState: null, base: null, reset: false, entries: entries.slice(at, at + 6000) })
          await log.close()
        }
        // The first step did not fit into the first segment, which was therefore dropped.
        assert.deepStrictEqual((await listKibibytes()).slice(0, 3), [512, 1024, 1024])
      })))

  it.effect("are synced after each write on macOS, because synchronous writes may stay in the drive's cache", () =>
    Effect.flatMap(temporaryDirectory, (directory) =>
      Effect.promise(async () => {
        const probe = await fileSystem.open(directory, "r")
        const syncs = vi.spyOn(Object.getPrototypeOf(probe) as typeof probe, "datasync")
        await probe.close()
        const platform = vi.spyOn(process, "platform", "get")
        try {
          const counts: Array<number> = []
          for (const name of ["linux", "darwin"] as const) {
            platform.mockReturnValue(name)
            const file = await (await filesIn(directory)).create(name, 4096)
            syncs.mockClear()
            await untilDone((done) => file.write([Buffer.from("entry")], 0, done))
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
