import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { cpSync, linkSync, rmSync, statSync, symlinkSync, truncateSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { LmdbStorage } from "../../src/index.ts"
import { Disk, realDisk } from "../../src/io/Disk.ts"
import { defragmentState } from "../../src/space/Defragment.ts"
import { temporaryDirectory } from "../directories.ts"
import { listTemporary, MiB, openVolume } from "./volumes.ts"

/** Opens the directory, and names its whole state. */
const identify = (directory: string) =>
  Effect.scoped(
    Effect.flatMap(openVolume(100, directory), ({ state }) => Effect.map(state.snapshot(null), (made) => made!.id))
  )

/** A closed directory with two mebibytes of entries in a file of eight. */
const prepare = Effect.gen(function*() {
  const directory = yield* temporaryDirectory
  yield* Effect.scoped(
    Effect.flatMap(openVolume(100, directory), ({ write }) => Effect.andThen(write(8, "a"), write(6, null)))
  )
  return { directory, file: join(directory, "state.mdb"), id: yield* identify(directory) }
})

describe("defragmenting", () => {
  it.live("shrinks the file, and keeps its state and its mode", () =>
    Effect.gen(function*() {
      const { directory, file, id } = yield* prepare
      const { mode, size } = statSync(file)
      assert.deepStrictEqual(yield* LmdbStorage.defragment({ directory }), {
        bytesBefore: size,
        bytesAfter: statSync(file).size
      })
      assert.isBelow(statSync(file).size, 2.2 * MiB)
      assert.deepStrictEqual([statSync(file).mode, listTemporary(directory), yield* identify(directory)], [
        mode,
        [],
        id
      ])
    }))

  // fails-with: defrag-lowers-the-mark-late
  it.live("leaves a directory that opens after each of its steps", () =>
    Effect.gen(function*() {
      const { directory, id } = yield* prepare
      const place = yield* temporaryDirectory
      const images: Array<string> = []
      const stepped = () => {
        images.push(join(place, `${images.length}`))
        cpSync(directory, images.at(-1)!, { recursive: true })
      }
      const markFile = join(directory, "mark")
      yield* Effect.promise(() => defragmentState({ directory, markFile, usedBytes: 0, freeBytes: 1e9, stepped }))
      assert.lengthOf(images, 4)
      truncateSync(join(images[0]!, "defragmented.snapshot"), 5000)
      for (const image of images) assert.deepStrictEqual([yield* identify(image), listTemporary(image)], [id, []])
    }))

  it.live.each([symlinkSync, linkSync])(
    "changes no file behind a link that has replaced its copy (%#)",
    (link) =>
      Effect.gen(function*() {
        const { directory, id } = yield* prepare
        const [other, copy] = [join(yield* temporaryDirectory, "other"), join(directory, "defragmented.snapshot")]
        writeFileSync(other, "", { mode: 0o700 })
        const stepped = () => {
          rmSync(copy)
          link(other, copy)
        }
        const options = { directory, markFile: join(directory, "mark"), usedBytes: 0, freeBytes: 1e9, stepped }
        const outcome = yield* Effect.promise(() => defragmentState(options).then(() => "done", String))
        assert.match(outcome, /ELOOP|was replaced by another file/)
        assert.deepStrictEqual([statSync(other).mode & 0o777, yield* identify(directory)], [0o700, id])
      })
  )

  it.live("is refused without room for the copy, while the node runs, and for a file that was cut short", () =>
    Effect.gen(function*() {
      const { directory, file } = yield* prepare
      const { size } = statSync(file)
      const refusal = Effect.flip(LmdbStorage.defragment({ directory }))
      const { message } = yield* Effect.provideService(refusal, Disk, { ...realDisk, freeBytes: async () => 2 * MiB })
      assert.match(message, /needs 4 MiB .* only 2 MiB are free; nothing was changed/)
      assert.strictEqual(
        (yield* Effect.scoped(Effect.andThen(openVolume(100, directory), refusal)))._tag,
        "AlreadyOpened"
      )
      assert.strictEqual(statSync(file).size, size)
      truncateSync(file, size - 4096)
      assert.include((yield* refusal).message, "cut short")
    }))
})
