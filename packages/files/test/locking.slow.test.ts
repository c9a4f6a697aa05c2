import { lockFile, tryLock } from "@distkv/files"
import { execFile } from "node:child_process"
import * as fs from "node:fs"
import { join } from "node:path"
import { promisify } from "node:util"
import { assert, it } from "vitest"
import { temporaryFolder } from "./folders.ts"

it("loses no update when several processes change one file, also through a link", async () => {
  const folder = await temporaryFolder()
  fs.writeFileSync(join(folder, "number"), "0")
  fs.symlinkSync("number", join(folder, "link"))
  const child = join(import.meta.dirname, "children/count.ts")
  const count = (name: string) => promisify(execFile)(process.execPath, [child, join(folder, name), "25"])
  await Promise.all([count("number"), count("link"), count("number")])
  assert.strictEqual(fs.readFileSync(join(folder, "number"), "utf8"), "75")
  assert.deepStrictEqual(fs.readdirSync(folder).sort(), ["link", "number", "number.lock"])
})

it("a lock excludes other callers in the same process until it is released", async () => {
  const path = join(await temporaryFolder(), "lock")
  const first = tryLock(path)
  assert.isNotNull(first)
  assert.isNull(tryLock(path))
  first?.release()
  first?.release()
  const second = tryLock(path)
  assert.isNotNull(second)
  second?.release()
})

it.skipIf(process.getuid?.() !== 0)("a lock file created by root does not lock out the folder's owner", async () => {
  const folder = await temporaryFolder()
  fs.chownSync(folder, 12345, 23456)
  fs.chmodSync(folder, 0o775)
  const lock = await lockFile(join(folder, "a"))
  lock.release()
  const { gid, mode, uid } = fs.statSync(join(folder, "a.lock"))
  assert.deepStrictEqual([uid, gid, mode & 0o777], [12345, 23456, 0o660])
})
