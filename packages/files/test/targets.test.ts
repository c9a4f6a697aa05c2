import { lockFile, replaceFile } from "@distkv/files"
import { fileSystem } from "@distkv/files/internal"
import * as fs from "node:fs"
import { join } from "node:path"
import { assert, it, vi } from "vitest"
import { temporaryFolder } from "./folders.ts"

/** A link to a file that another writer replaces right after the next look at it. */
const replacedMeanwhile = async (): Promise<string> => {
  const folder = await temporaryFolder()
  fs.writeFileSync(join(folder, "a"), "old")
  fs.writeFileSync(join(folder, "other"), "of another writer")
  fs.symlinkSync("a", join(folder, "link"))
  vi.spyOn(fileSystem, "stat").mockImplementationOnce((path) => {
    const found = fs.statSync(path)
    fs.renameSync(join(folder, "other"), join(folder, "a"))
    return Promise.resolve(found)
  })
  return folder
}

it("locks the target of a link while another writer replaces the target", async () => {
  const folder = await replacedMeanwhile()
  const lock = await lockFile(join(folder, "link"))
  lock.release()
  assert.deepStrictEqual(fs.readdirSync(folder).sort(), ["a", "a.lock", "link"])
})

it("replaces a file that another writer replaces at the same time, and never writes into it", async () => {
  const folder = await replacedMeanwhile()
  const reader = fs.openSync(join(folder, "other"), "r")
  await replaceFile(join(folder, "link"), "new")
  assert.strictEqual(fs.readFileSync(reader, "utf8"), "of another writer")
  assert.strictEqual(fs.readFileSync(join(folder, "a"), "utf8"), "new")
  fs.closeSync(reader)
})

it.runIf(process.platform === "linux")("writes into an open file whose name is gone or taken", async () => {
  const folder = await temporaryFolder()
  const file = fs.openSync(join(folder, "a"), "w+")
  const path = `/proc/self/fd/${file}`
  await replaceFile(path, "replaced")
  assert.strictEqual(fs.readFileSync(join(folder, "a"), "utf8"), "replaced")
  await replaceFile(path, "written")
  assert.strictEqual(fs.readFileSync(file, "utf8"), "written")
  assert.strictEqual(fs.readFileSync(join(folder, "a"), "utf8"), "replaced")
  fs.closeSync(file)
})
