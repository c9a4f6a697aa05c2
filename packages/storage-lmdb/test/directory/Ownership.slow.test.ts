/** The files that root creates in another user's directory get that user as their owner. */
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as fs from "node:fs"
import { join } from "node:path"
import { keepOwner } from "../../src/directory/Ownership.ts"
import { LmdbStorage, replaceDirectory } from "../../src/index.ts"
import { openDirectory, otherIdentity, temporaryDirectory } from "../directories.ts"
import { usedDirectory } from "../refusals.ts"

const [uid, gid] = [12_345, 23_456]

const listFiles = (directory: string): Array<string> => fs.readdirSync(directory, { recursive: true, encoding: "utf8" })

const listForeign = (directory: string): Array<string> =>
  listFiles(directory).filter((name) => {
    const stats = fs.lstatSync(join(directory, name))
    return stats.uid !== uid || stats.gid !== gid
  }).sort()

/** A node's directory of that user. It lacks a file that every command creates again. */
const makeUsersDirectory = Effect.map(usedDirectory(), (directory) => {
  fs.rmSync(join(directory, "state.mdb-lock"))
  for (const name of ["", ...listFiles(directory)]) fs.chownSync(join(directory, name), uid, gid)
  return directory
})

describe.skipIf(process.getuid?.() !== 0)("when root works on another user's directory", () => {
  it.live("a replacement is that user's once it is in place", () =>
    Effect.gen(function*() {
      const directory = yield* makeUsersDirectory
      yield* Effect.scoped(Effect.gen(function*() {
        const made = yield* replaceDirectory(directory)
        const stores = openDirectory({ directory: made.directory, log: "segments", segmentBytes: 65_536 })
        yield* Effect.scoped(Effect.flatMap(stores, ({ log }) => log.saveIdentity(otherIdentity)))
        yield* made.putInPlace
        assert.deepStrictEqual(listForeign(directory), [])
      }))
    }))

  it.live("a check and a defragmentation leave no file of root's", () =>
    Effect.gen(function*() {
      const [checked, shrunk] = [yield* makeUsersDirectory, yield* makeUsersDirectory]
      yield* Effect.scoped(openDirectory({ directory: checked, existing: true }))
      yield* LmdbStorage.defragment({ directory: shrunk })
      assert.deepStrictEqual([listForeign(checked), listForeign(shrunk)], [[], []])
    }))

  it.live("older files, and those behind links, stay root's", () =>
    Effect.gen(function*() {
      const [directory, outside] = [yield* temporaryDirectory, yield* temporaryDirectory]
      fs.chownSync(directory, uid, gid)
      fs.writeFileSync(join(directory, "older"), "")
      yield* Effect.scoped(Effect.map(keepOwner(directory), () => {
        for (const name of ["a", "b"]) fs.writeFileSync(join(outside, name), "")
        fs.writeFileSync(join(directory, "new"), "")
        fs.symlinkSync(join(outside, "a"), join(directory, "symbolic"))
        fs.symlinkSync(outside, join(directory, "log"))
        fs.linkSync(join(outside, "b"), join(directory, "hard"))
      }))
      const owners = ["new", "older", "symbolic", "log", "log/a", "hard"]
        .map((name) => fs.statSync(join(directory, name)).uid)
      assert.deepStrictEqual(owners, [uid, 0, 0, 0, 0, 0])
    }))
})
