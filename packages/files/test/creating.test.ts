import { createFile, makeDirectory } from "@distkv/files"
import { fileSystem } from "@distkv/files/internal"
import * as fs from "node:fs"
import { join } from "node:path"
import { assert, it, vi } from "vitest"
import { temporaryFolder } from "./folders.ts"

it("creates a file once when several callers try at the same time", async () => {
  const folder = await temporaryFolder()
  const file = join(folder, "a")
  const made = await Promise.all(["a", "b", "c"].map((text) => createFile(file, text, { mode: 0o600 })))
  assert.deepStrictEqual(made.filter(Boolean), [true])
  assert.strictEqual(fs.readFileSync(file, "utf8"), ["a", "b", "c"][made.indexOf(true)])
  assert.strictEqual(fs.statSync(file).mode & 0o777, 0o600)
  assert.isFalse(await createFile(file, "later"))
  assert.deepStrictEqual(fs.readdirSync(folder), ["a"])
})

it("creates a file on a file system without hard links", async () => {
  const folder = await temporaryFolder()
  for (const code of ["EPERM", "ENOTSUP"]) {
    vi.spyOn(fileSystem, "link").mockRejectedValueOnce(Object.assign(new Error(code), { code }))
    assert.isTrue(await createFile(join(folder, code), code))
    assert.strictEqual(fs.readFileSync(join(folder, code), "utf8"), code)
  }
  vi.spyOn(fileSystem, "link").mockRejectedValueOnce(Object.assign(new Error("broken"), { code: "EIO" }))
  assert.include(await createFile(join(folder, "EIO"), "text").then(String, String), "broken")
  assert.deepStrictEqual(fs.readdirSync(folder).sort(), ["ENOTSUP", "EPERM"])
})

it("creates the target of a dangling link", async () => {
  const folder = await temporaryFolder()
  fs.symlinkSync("target", join(folder, "link"))
  assert.isTrue(await createFile(join(folder, "link"), "text"))
  assert.strictEqual(fs.readFileSync(join(folder, "target"), "utf8"), "text")
})

it("creates a directory and its parents, also concurrently, and rejects a file in its place", async () => {
  const folder = await temporaryFolder()
  await Promise.all([1, 2, 3].map(() => makeDirectory(join(folder, "a/b/c"))))
  assert.strictEqual(fs.statSync(join(folder, "a")).mode & 0o777, 0o700)
  fs.writeFileSync(join(folder, "file"), "")
  assert.include(await makeDirectory(join(folder, "file")).then(String, String), "not a directory")
})
