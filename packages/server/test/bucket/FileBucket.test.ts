import { fileSystem } from "@distkv/files/internal"
import { objectStoreLaws } from "@distkv/simulator/internal"
import { afterEach, beforeEach, describe, expect, it, vi } from "@effect/vitest"
import { Effect } from "effect"
import * as fs from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { pathToFileURL } from "node:url"
import { openBucket } from "../../src/bucket/openBucket.ts"

let root: string
beforeEach(() => void (root = fs.mkdtempSync(join(tmpdir(), "distkv bucket "))))
afterEach(() => {
  vi.restoreAllMocks()
  fs.rmSync(root, { recursive: true, force: true })
})

const open = (path = root) => Effect.runSync(openBucket({ url: pathToFileURL(path).href }))
const failureOf = <A, E>(call: Effect.Effect<A, E>): Promise<E> => Effect.runPromise(Effect.flip(call))
const bytes = Uint8Array.of(1)

describe("a bucket in a folder", () => {
  for (const { check, name } of objectStoreLaws) it.live(name, () => check(open(), open()))

  it("fails in every call if its folder is missing, and does not create it", async () => {
    const bucket = open(join(root, "kv"))
    const calls = [bucket.list(""), bucket.read("a"), bucket.create("a/b", bytes), bucket.remove("a")]
    for (const call of calls) {
      expect(await failureOf<unknown, unknown>(call))
        .toMatchObject({ isTransient: false, message: expect.stringContaining("mount its volume, or create it") })
    }
    expect(fs.readdirSync(root)).toEqual([])
  })

  it("does not take the mount point of its lost volume for an empty bucket", async () => {
    const bucket = open()
    await Effect.runPromise(bucket.create("a", bytes))
    for (const name of fs.readdirSync(root)) fs.rmSync(join(root, name), { recursive: true })
    const found = await fileSystem.stat(root)
    vi.spyOn(fileSystem, "stat").mockResolvedValue({ ...found, dev: found.dev + 1 })
    expect((await failureOf(bucket.list(""))).message).toContain("mount its volume again")
  })

  it("removes the old leftovers of crashes and emptied folders, and lists no foreign file", async () => {
    fs.mkdirSync(join(root, ".pending"))
    for (const name of [".pending/old", ".pending/new", "README.txt"]) fs.writeFileSync(join(root, name), "x")
    fs.utimesSync(join(root, ".pending/old"), 1, 1)
    const bucket = open()
    await Effect.runPromise(Effect.andThen(bucket.create("a/b/c", bytes), bucket.remove("a/b/c")))
    expect(fs.readdirSync(root, { recursive: true, encoding: "utf8" }).sort())
      .toEqual([".pending", ".pending/new", "README.txt"])
    expect(await Effect.runPromise(bucket.list(""))).toEqual({ keys: [], more: false })
  })

  it.each([["ENOSPC", "free some space"], ["ENOTSUP", "hard links"]])(
    "names the remedy for %s, and leaves no file",
    async (code, remedy) => {
      vi.spyOn(fileSystem, "link").mockRejectedValue(Object.assign(new Error(code), { code }))
      expect((await failureOf(open().create("a", bytes))).message).toContain(remedy)
      expect(fs.readdirSync(root, { recursive: true })).toEqual([".pending"])
    }
  )

  it("refuses a key that leads out of it, and a relative path", async () => {
    expect((await failureOf(open().read("../a"))).message).toContain("is not a key")
    expect((await failureOf(openBucket({ url: "file://backups/kv" }))).message).toContain("three slashes")
  })
})
