/** A program of the second release that uses `@distkv/files`. */
import * as Files from "@distkv/files"
import { assert, it } from "@effect/vitest"
import { mkdtempSync, readdirSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"

it("files are created, replaced, locked and removed", async ({ onTestFinished }) => {
  const top = mkdtempSync(join(tmpdir(), "distkv-second-"))
  onTestFinished(() => rmSync(top, { recursive: true, force: true }))
  const [directory, locks] = [join(top, "files"), join(top, "locks")]
  await Files.makeDirectory(directory, 0o700)
  Files.makeDirectorySync(locks)
  await Files.checkDirectory(directory)
  const file = join(directory, "a")
  const read = async () => (await Files.readFileIfPresent(file))?.toString()
  assert.deepStrictEqual([await Files.createFile(file, "1"), Files.createFileSync(file, "2"), await read()], [
    true,
    false,
    "1"
  ])
  await Files.replaceFile(file, "2", { mode: 0o600 })
  assert.strictEqual(await read(), "2")
  Files.replaceFileSync(file, "3")
  const pending: Files.PendingFile = await Files.openPending(file)
  await pending.write(Uint8Array.of(52))
  assert.include(readdirSync(directory).map(Files.temporaryOf), "a")
  assert.strictEqual(await read(), "3")
  await pending.commit()
  await pending.discard()
  await Files.removeLeftovers(file)
  Files.removeLeftoversSync(file)
  await Files.syncDirectory(directory)
  assert.deepStrictEqual([readdirSync(directory), await read()], [["a"], "4"])
  await Files.removeFile(file)
  assert.isFalse(await Files.exists(file))

  const held: Files.FileLock = await Files.lockFile(join(locks, "a"))
  assert.isNull(Files.tryLockFile(join(locks, "a")))
  held.release()
  const direct = Files.tryLock(join(locks, "b"))
  assert.isNotNull(direct)
  direct.release()
})
