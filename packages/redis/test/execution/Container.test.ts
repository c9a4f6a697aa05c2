import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { assert, it, onTestFinished, vi } from "vitest"
import { makeUseReader } from "../../src/execution/Container.ts"
import { TestEngine } from "../engine/TestEngine.ts"

it.for([
  "rss 1\nshmem 1\ntotal_cache 900\ntotal_rss 40\ntotal_shmem 2\n",
  "anon 40\nfile 900\nshmem 2\nanon_thp 8\n"
])("the use in %j is 42, and a reading that fails repeats it (I212)", (stat) => {
  const directory = mkdtempSync(join(tmpdir(), "distkv-"))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const [statFile, logged] = [join(directory, "memory.stat"), [] as Array<string>]
  writeFileSync(statFile, stat)
  const readUse = makeUseReader({ limitBytes: 100, statFile }, (line) => logged.push(line))
  assert.strictEqual(readUse(), 42)
  rmSync(statFile)
  assert.deepStrictEqual([readUse(), readUse(), logged.length], [42, 42, 1])
  writeFileSync(statFile, stat.replace("40", "50"))
  assert.strictEqual(readUse(), 52)
})

it("INFO answers while the resident memory cannot be read (I212)", () => {
  const spy = vi.spyOn(process.memoryUsage, "rss").mockImplementation(() => assert.fail("EMFILE"))
  onTestFinished(() => spy.mockRestore())
  assert.match(JSON.stringify(new TestEngine().call("INFO memory")), /used_memory_rss:\d{7}/)
})
