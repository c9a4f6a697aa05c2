import {
  createFileSync,
  makeDirectorySync,
  openPending,
  removeFile,
  removeLeftovers,
  removeLeftoversSync,
  replaceFile,
  replaceFileSync,
  syncDirectory
} from "@distkv/files"
import { spawnSync } from "node:child_process"
import * as fs from "node:fs"
import { join } from "node:path"
import { assert, describe, it } from "vitest"
import { run } from "../src/Steps.ts"
import { writeAll } from "../src/writeAll.ts"
import { temporaryFolder } from "./folders.ts"

const isRoot = process.getuid?.() === 0
const rejection = (promise: Promise<unknown>): Promise<string> => promise.then(() => "", String)
const modeOf = (path: string): number => fs.statSync(path).mode & 0o777

describe("replacing a file", () => {
  it("creates the file or replaces its content, and leaves nothing else in the folder", async () => {
    const folder = await temporaryFolder()
    await replaceFile(join(folder, "a"), "first", { mode: 0o600 })
    assert.strictEqual(modeOf(join(folder, "a")), 0o600)
    await replaceFile(join(folder, "a"), Buffer.from([0, 255]), { mode: 0o644 })
    assert.deepStrictEqual(fs.readFileSync(join(folder, "a")), Buffer.from([0, 255]))
    assert.deepStrictEqual(fs.readdirSync(folder), ["a"])
  })

  it("keeps the permissions of an existing file, whatever the umask", async () => {
    const folder = await temporaryFolder()
    for (const mode of [0o666, 0o640, 0o444]) {
      fs.writeFileSync(join(folder, "a"), "")
      fs.chmodSync(join(folder, "a"), mode)
      await replaceFile(join(folder, "a"), "new")
      assert.strictEqual(modeOf(join(folder, "a")), mode)
    }
  })

  it.skipIf(!isRoot)("keeps the owner and the group of an existing file", async () => {
    const folder = await temporaryFolder()
    fs.writeFileSync(join(folder, "a"), "", { mode: 0o640 })
    fs.chownSync(join(folder, "a"), 12345, 23456)
    await replaceFile(join(folder, "a"), "new")
    const { gid, uid } = fs.statSync(join(folder, "a"))
    assert.deepStrictEqual([uid, gid, modeOf(join(folder, "a"))], [12345, 23456, 0o640])
  })

  it("changes the target of a link, also through a chain of links and if the last one dangles", async () => {
    const folder = await temporaryFolder()
    fs.mkdirSync(join(folder, "real/deep"), { recursive: true })
    fs.symlinkSync("real/deep", join(folder, "alias"))
    // Resolved textually, this would lead to `folder/shared`.
    fs.symlinkSync("alias/../shared", join(folder, "first"))
    fs.symlinkSync(join(folder, "first"), join(folder, "second"))
    for (const text of ["made", "replaced"]) {
      await replaceFile(join(folder, "second"), text)
      assert.strictEqual(fs.readFileSync(join(folder, "real/shared"), "utf8"), text)
    }
    assert.isTrue(fs.lstatSync(join(folder, "first")).isSymbolicLink())
    assert.isTrue(fs.lstatSync(join(folder, "second")).isSymbolicLink())
  })

  it("leaves the complete content of one of several concurrent writers", async () => {
    const folder = await temporaryFolder()
    const texts = ["a", "b", "c", "d"].map((letter) => letter.repeat(100_000))
    await Promise.all(texts.map((text) => replaceFile(join(folder, "a"), text)))
    assert.include(texts, fs.readFileSync(join(folder, "a"), "utf8"))
    assert.deepStrictEqual(fs.readdirSync(folder), ["a"])
  })

  it("accepts names as long as the file system allows", async () => {
    const folder = await temporaryFolder()
    const name = "é".repeat(127)
    await replaceFile(join(folder, name), "text")
    assert.deepStrictEqual(fs.readdirSync(folder), [name])
  })

  it.skipIf(process.platform === "win32")(
    "fails when the content does not fit, and keeps the old file",
    async () => {
      const folder = await temporaryFolder()
      fs.writeFileSync(join(folder, "a"), "old")
      // The first write is short, as on a disk that is filling up, and the second one fails.
      const script = 'ulimit -f 8; exec "$0" "$@"'
      const child = join(import.meta.dirname, "children/replace.ts")
      const run = spawnSync("bash", ["-c", script, process.execPath, child, join(folder, "a"), "50000"], {
        encoding: "utf8"
      })
      assert.include(run.stdout, "EFBIG", run.stderr)
      assert.strictEqual(fs.readFileSync(join(folder, "a"), "utf8"), "old")
      assert.deepStrictEqual(fs.readdirSync(folder), ["a"])
    }
  )

  it("reports a directory in place of the file, and a missing folder", async () => {
    const folder = await temporaryFolder()
    assert.include(await rejection(replaceFile(folder, "text")), "EISDIR")
    assert.include(await rejection(replaceFile(join(folder, "missing/a"), "text")), "ENOENT")
    assert.deepStrictEqual(fs.readdirSync(folder), [])
  })
})

describe("writing a file in pieces", () => {
  it("shows nothing before the commit", async () => {
    const folder = await temporaryFolder()
    fs.writeFileSync(join(folder, "a"), "old")
    const pending = await openPending(join(folder, "a"))
    await pending.write(Buffer.from("ne"))
    await pending.write(Buffer.from("w"))
    assert.strictEqual(fs.readFileSync(join(folder, "a"), "utf8"), "old")
    await pending.commit()
    await pending.discard()
    assert.strictEqual(fs.readFileSync(join(folder, "a"), "utf8"), "new")
  })

  it("leaves only the old file when discarded", async () => {
    const folder = await temporaryFolder()
    fs.writeFileSync(join(folder, "a"), "old")
    const pending = await openPending(join(folder, "a"))
    await pending.write(Buffer.from("new"))
    await pending.discard()
    await pending.discard()
    assert.strictEqual(fs.readFileSync(join(folder, "a"), "utf8"), "old")
    assert.deepStrictEqual(fs.readdirSync(folder), ["a"])
  })

  it("continues after a short write", async () => {
    const taken: Array<string> = []
    await run(writeAll({
      *write(bytes, offset, length) {
        const part = Buffer.from(bytes).subarray(offset, offset + Math.min(length, 3))
        taken.push(part.toString())
        return part.length
      }
    }, Buffer.from("12345678")))
    assert.deepStrictEqual(taken, ["123", "456", "78"])
  })
})

it("ignores a directory that cannot be synced", { skip: process.platform !== "linux" }, async () => {
  const directory = "/proc/self"
  const descriptor = fs.openSync(directory, "r")
  assert.throws(() => fs.fsyncSync(descriptor), "EINVAL")
  fs.closeSync(descriptor)
  await syncDirectory(directory)
})

it("removes the target of a link, and the temporary files of killed writers", async () => {
  const folder = await temporaryFolder()
  fs.symlinkSync("a", join(folder, "link"))
  const killed = await openPending(join(folder, "link"))
  await replaceFile(join(folder, "a.other.0123456789ab.tmp"), "of another file")
  assert.strictEqual(fs.readdirSync(folder).length, 3)
  await removeLeftovers(join(folder, "link"))
  assert.deepStrictEqual(fs.readdirSync(folder).sort(), ["a.other.0123456789ab.tmp", "link"])
  await killed.discard()
  await replaceFile(join(folder, "a"), "text")
  await removeFile(join(folder, "link"))
  await removeFile(join(folder, "link"))
  assert.deepStrictEqual(fs.readdirSync(folder).sort(), ["a.other.0123456789ab.tmp", "link"])
})

describe("the synchronous functions", () => {
  it("have done their work when they return", async () => {
    const folder = join(await temporaryFolder(), "new/folder")
    makeDirectorySync(folder)
    const file = join(folder, "a")
    assert.isTrue(createFileSync(file, "first", { mode: 0o600 }))
    assert.isFalse(createFileSync(file, "second"))
    fs.symlinkSync("a", join(folder, "link"))
    replaceFileSync(join(folder, "link"), "third")
    assert.strictEqual(fs.readFileSync(file, "utf8"), "third")
    assert.strictEqual(fs.statSync(file).mode & 0o777, 0o600)
    fs.writeFileSync(`${file}.0123456789ab.tmp`, "left by a killed process")
    removeLeftoversSync(file)
    assert.deepStrictEqual(fs.readdirSync(folder).sort(), ["a", "link"])
  })

  it("leave the old file, and nothing else, if they fail", async () => {
    const folder = await temporaryFolder()
    assert.throws(() => replaceFileSync(folder, "text"), "EISDIR")
    assert.throws(() => replaceFileSync(join(folder, "missing/a"), "text"), "ENOENT")
    assert.deepStrictEqual(fs.readdirSync(folder), [])
  })
})
