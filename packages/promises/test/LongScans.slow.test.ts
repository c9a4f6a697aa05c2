/** What long scans and backups leave behind on a real store, and a memory limit that only an option names. */
import { randomBytes } from "node:crypto"
import { readdirSync, readFileSync, realpathSync } from "node:fs"
import { join } from "node:path"
import { setFlagsFromString } from "node:v8"
import { runInNewContext } from "node:vm"
import { assert, it, vi } from "vitest"
import { type DistKv, open } from "../src/index.ts"
import { makeDirectory, openForTest } from "./Stores.ts"

const MiB = 1024 * 1024
const isLinux = process.platform === "linux"

setFlagsFromString("--expose-gc")
const collectGarbage = runInNewContext("gc") as () => void

/** A closed store with values of 16 KB. */
const makeStore = async (mebibytes: number): Promise<string> => {
  const dataDir = makeDirectory()
  await using kv = await open({ dataDir, logLevel: "none" })
  const value = randomBytes(16 * 1024 - 100)
  for (let i = 0; i < mebibytes; i++) {
    await kv.setMany(Array.from({ length: 64 }, (_, j) => [`docs/${i}-${j}`, value] as const), { timeout: "60s" })
  }
  return dataDir
}

/** A field of the memory map of the store's file. */
const readMapField = (dataDir: string, field: string): string => {
  const maps = readFileSync("/proc/self/smaps", "utf8")
  const map = maps.slice(maps.indexOf(`${realpathSync(join(dataDir, "state.mdb"))}\n`))
  return new RegExp(`^${field}:(.*)$`, "m").exec(map)![1]!
}

// fails-with: abandoned-scans-stay-open
it("a scan that its reader has dropped gives up its copy, and one that is still held continues", async () => {
  const dataDir = await makeStore(12)
  const kv = await openForTest({ dataDir, logLevel: "none" })
  const begin = async () => {
    const scan = kv.entries({ prefix: "docs/" })[Symbol.asyncIterator]()
    await scan.next()
    return scan
  }
  const countFilesAfterWrite = async (): Promise<number> => {
    await kv.set("visits", "1")
    return readdirSync(dataDir).filter((name) => name.endsWith(".snapshot")).length
  }
  const scans = [await begin(), await begin(), await begin()]
  await vi.waitUntil(async () => await countFilesAfterWrite() === 3, { timeout: 60_000, interval: 200 })
  scans.length = 1
  await vi.waitUntil(async () => (collectGarbage(), await countFilesAfterWrite() === 1), { timeout: 20_000 })
  let count = 1
  while ((await scans[0]!.next()).done !== true) count++
  assert.strictEqual(count, 12 * 64)
})

// fails-with: scans-keep-their-pages
it.runIf(isLinux)("a backup and a scan do not make the whole store resident", async () => {
  const dataDir = await makeStore(256)
  for (const read of [(kv: DistKv) => kv.snapshot(), (kv: DistKv) => kv.entries()]) {
    await using kv = await open({ dataDir, logLevel: "none" })
    let count = 0
    for await (const _ of read(kv)) count++
    assert.isAbove(count, 200)
    assert.isBelow(Number.parseInt(readMapField(dataDir, "Rss")) * 1024, 192 * MiB)
  }
})

// fails-with: named-memory-misses-the-store
it.runIf(isLinux).each([
  [{}, false],
  [{ containerMemory: "64MiB" }, true],
  [{ containerMemory: "64MiB", thread: true }, true],
  [{ redis: { port: 0, containerMemory: "64MiB" } }, true]
])("the store goes by the memory that %o names", async (options, isLarge) => {
  const dataDir = await makeStore(36)
  const kv = await openForTest({ dataDir, logLevel: "none", ...options })
  // A backup waits until the state's file has all writes.
  for await (const _ of kv.snapshot()) break
  // A store that is larger than half of the memory turns the kernel's read-ahead off.
  assert.strictEqual(readMapField(dataDir, "VmFlags").includes(" rr"), isLarge)
})
