/** When the kernel reads ahead in the state's file. */
import { afterEach, assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { readFileSync, realpathSync } from "node:fs"
import { join } from "node:path"
import { vi } from "vitest"
import { boundCheckpointMemory, MemoryBytes } from "../../src/io/Memory.ts"
import { ReadAhead } from "../../src/lmdb/ReadAhead.ts"
import { aCheckpoint, openDirectory, someIdentity, temporaryDirectory } from "../directories.ts"

const MiB = 1024 * 1024
const row = { key: Buffer.alloc(24), value: Buffer.alloc(1000) }

afterEach(() => void vi.restoreAllMocks())

/** A file in 1 GiB of memory, on a clock that only misses advance. */
const openLargeFile = (fileMiB = 1200) => {
  const kernel = { readsAhead: true, now: 0, misses: 0, missesWithReadAhead: 0, lookUps: 0 }
  vi.spyOn(performance, "now").mockImplementation(() => kernel.now)
  const setReadAhead = (isOn: boolean): void => void (kernel.readsAhead = isOn)
  const findMap = () => ({ bytes: ++kernel.lookUps * 2048 * MiB, setReadAhead })
  const readAhead = new ReadAhead({ memoryBytes: 1024 * MiB, findMap, warn: (message) => assert.fail(message) })
  readAhead.resize(fileMiB * MiB)
  /** A miss brings three rows, or with read-ahead `neighbours`. */
  function* readRows(count: number, neighbours: number): Generator<typeof row> {
    for (let i = 0, cached = 0; i < count; i++, cached--) {
      if (cached === 0) {
        kernel.now++
        kernel.misses++
        if (kernel.readsAhead) kernel.missesWithReadAhead++
        cached = kernel.readsAhead ? neighbours : 3
      }
      yield row
    }
  }
  return { kernel, readAhead, readRows }
}

describe("a file that is larger than the cache", () => {
  it("reads ahead only within a large value", () => {
    const { kernel, readAhead } = openLargeFile()
    const readsAhead = (bytes: number): boolean => readAhead.readValue(bytes, () => kernel.readsAhead)
    assert.deepStrictEqual([readsAhead(2000), readsAhead(MiB), kernel.readsAhead], [false, true, false])
  })

  it("reads ahead in a scan whose pages are neighbours, and not after it", () => {
    const { kernel, readAhead, readRows } = openLargeFile()
    assert.lengthOf([...readAhead.scan(readRows(30_000, 100))], 30_000)
    // Each stretch takes one miss that reads a page, and one that reads ahead.
    assert.isBelow(kernel.misses, 2 * 310)
    assert.isFalse(kernel.readsAhead)
  })

  it("does not read the neighbours of a page that a later write has moved away", () => {
    const { kernel, readAhead } = openLargeFile()
    let wasted = 0
    function* readRows(): Generator<typeof row> {
      for (let i = 0, cached = 0; i < 30_000; i++, cached--) {
        const isMoved = i % 100 === 50
        if (isMoved || cached === 0) kernel.now++
        if (isMoved && kernel.readsAhead) wasted++
        if (cached === 0) cached = kernel.readsAhead ? 256 : 3
        yield row
      }
    }
    assert.lengthOf([...readAhead.scan(readRows())], 30_000)
    assert.isBelow(wasted, 30)
    assert.isBelow(kernel.now, 700)
  })

  it("rarely tries that if they are scattered", () => {
    const { kernel, readAhead, readRows } = openLargeFile()
    assert.lengthOf([...readAhead.scan(readRows(30_000, 3))], 30_000)
    assert.isBelow(kernel.missesWithReadAhead, kernel.misses / 100)
  })

  it("warms the cache for a limited time if most of the file fits", () => {
    const { kernel, readAhead, readRows } = openLargeFile(800)
    assert.lengthOf([...readAhead.scan(readRows(90_000, 3))], 90_000)
    assert.closeTo(kernel.missesWithReadAhead, 11_000, 500)
  })

  it("does not warm it in a scan for which writes may wait", () => {
    const { kernel, readAhead, readRows } = openLargeFile(800)
    assert.lengthOf([...readAhead.scan(readRows(30_000, 3), true)], 30_000)
    assert.isBelow(kernel.missesWithReadAhead, kernel.misses / 100)
  })

  it("closes the cursor of a scan that ends early", () => {
    const { kernel, readAhead, readRows } = openLargeFile()
    const rows = readRows(100, 100)
    const [, second] = readAhead.scan(rows)
    assert.deepStrictEqual([second, rows.next().done, kernel.readsAhead], [row, true, false])
  })

  it("advises the new map when the file has outgrown the old one, and none after the close", () => {
    const { kernel, readAhead } = openLargeFile()
    kernel.readsAhead = true
    for (const mebibytes of [2000, 2100]) readAhead.resize(mebibytes * MiB)
    assert.deepStrictEqual([kernel.lookUps, kernel.readsAhead], [2, false])
    readAhead.close()
    assert.isFalse(readAhead.readValue(MiB, () => kernel.readsAhead))
  })

  it("warns once if the kernel cannot be advised", () => {
    const warnings: Array<string> = []
    const findMap = (): never => assert.fail("koffi is missing")
    const readAhead = new ReadAhead({ memoryBytes: MiB, findMap, warn: (message) => void warnings.push(message) })
    for (const mebibytes of [1, 2]) readAhead.resize(mebibytes * MiB)
    assert.deepStrictEqual(warnings, [
      "the state is larger than the cache, and read-ahead cannot be turned off: koffi is missing"
    ])
  })
})

/** True if the kernel has the advice `MADV_RANDOM` for the map of the state. */
const isMappedRandom = (directory: string): boolean => {
  const maps = readFileSync("/proc/self/smaps", "utf8")
  const at = maps.indexOf(`${realpathSync(join(directory, "state.mdb"))}\n`)
  assert.isAbove(at, 0)
  return /^VmFlags:(.*)$/m.exec(maps.slice(at))![1]!.includes(" rr")
}

it.live.runIf(process.platform === "linux")(
  "a store turns read-ahead off as it grows, and at its next start",
  () =>
    Effect.gen(function*() {
      const directory = yield* temporaryDirectory
      yield* Effect.scoped(Effect.gen(function*() {
        const { log, state } = yield* openDirectory({ directory })
        yield* log.saveIdentity(someIdentity)
        assert.isFalse(isMappedRandom(directory))
        yield* state.checkpoint(aCheckpoint(0, 0, 15_000))
        assert.isTrue(isMappedRandom(directory))
      }))
      const { state } = yield* openDirectory({ directory })
      assert.isTrue(isMappedRandom(directory))
      assert.strictEqual(state.checkpointMemoryBytes, 16 * MiB)
    }).pipe(Effect.provideService(MemoryBytes, MiB))
)

it.live("a store reports its waits, and ends a count early after one", () =>
  Effect.gen(function*() {
    const { log, state } = yield* openDirectory({ directory: yield* temporaryDirectory })
    yield* log.saveIdentity(someIdentity)
    const checkpoint = aCheckpoint(1, 1, 1000)
    yield* state.checkpoint(checkpoint)
    const all = { from: null, to: null, prefix: null, reverse: false, keysOnly: true }
    const keys = Array.from(state.scanUnsafe(all), ({ key }) => key)
    let now = performance.now()
    const clock = vi.spyOn(performance, "now").mockImplementation(() => now += 5)
    const before = state.diskWaitMs!()
    state.getUnsafe(keys[0]!)
    assert.closeTo(state.diskWaitMs!() - before, 5, 0.001)
    for (const createdBy of [null, checkpoint.meta.revision]) {
      const { count, next } = state.past!.countUnsafe!(all, 5000, createdBy, 2)
      assert.isTrue(count > 0 && count < 200)
      assert.strictEqual(next, keys[count])
    }
    clock.mockRestore()
  }))

it("the bound of a checkpoint follows the memory", () => {
  const bounds = [256, 512, 1024, 4096].map((mebibytes) => boundCheckpointMemory(mebibytes * MiB) / MiB)
  assert.deepStrictEqual(bounds, [16, 32, 96, 480])
})
