/** On a busy leader each file operation takes a long turn of the event loop, so a step must wait for few of them. */
import type { LogIndex } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { setImmediate as nextTurn } from "node:timers/promises"
import { untilDone } from "../../src/io/Done.ts"
import type { SegmentFiles } from "../../src/log/segments/SegmentFiles.ts"
import { SegmentLog } from "../../src/log/segments/SegmentLog.ts"
import { hardState, noOps, someIdentity } from "../directories.ts"
import { drawFrom, PowerDisk } from "./PowerDisk.ts"

// fails-with: reads-each-frame-alone
it("a thousand entries that were written one by one are read with few calls", async () => {
  const files = new PowerDisk(drawFrom(1)).start(Number.MAX_SAFE_INTEGER)
  const reads: Array<number> = []
  const create: SegmentFiles["create"] = async (name, bytes) => {
    const file = await files.create(name, bytes)
    return { ...file, read: (at, length) => file.read(at, length).finally(() => reads.push(length)) }
  }
  const log = await SegmentLog.open({ ...files, create }, 64 * 1024)
  await log.claim(someIdentity.incarnation, hardState(1, "n1"))
  const entries = noOps(1, 1, 1000)
  for (const entry of entries) await log.write({ hardState: null, base: null, reset: false, entries: [entry] })
  assert.deepStrictEqual(await log.read(1 as LogIndex, log.last, Infinity), entries)
  assert.isBelow(reads.length, 10)
  assert.lengthOf(await log.read(1 as LogIndex, log.last, 1), 1)
  assert.isBelow(reads.at(-1)!, 1000, "a small read stays small")
  await log.close()
})

describe("the preparation of segments", () => {
  it("lets steps go first when a compaction has left many files to remove", async () => {
    const disk = new PowerDisk(drawFrom(1))
    const files = disk.start(Number.MAX_SAFE_INTEGER)
    let removals = 0
    const remove: SegmentFiles["remove"] = async (name) => {
      await nextTurn()
      await files.remove(name)
      removals++
    }
    const log = await SegmentLog.open({ ...files, remove }, 4096)
    await log.claim(someIdentity.incarnation, hardState(1, "n1"))
    const append = () => {
      const entries = noOps(1, log.last + 1, log.last + 1)
      return log.write({ hardState: null, base: null, reset: false, entries })
    }
    while (disk.files.length < 20) await append()
    const perSegment = Math.ceil(log.last / 18)
    const base = { term: noOps(1, 1, 1)[0]!.term, index: log.last }
    await log.write({ hardState: null, base, reset: false, entries: [] })
    removals = 0
    for (let i = 0; i < 8 * perSegment; i++) await append()
    assert.isAtMost(removals, 2)
    await log.close()
    assert.isAtMost(disk.files.length, 7, "the others are removed afterwards")
    const again = await SegmentLog.open(disk.start(Number.MAX_SAFE_INTEGER), 4096)
    const whole = Number.MAX_SAFE_INTEGER as LogIndex
    assert.deepStrictEqual(await again.read(base.index, whole, whole), noOps(1, base.index + 1, log.last))
  })

  it("goes on in the full segment while the next is not ready, up to five times its size", async () => {
    const disk = new PowerDisk(drawFrom(1))
    const files = disk.start(Number.MAX_SAFE_INTEGER)
    const held = Promise.withResolvers<void>()
    let creations = 0
    const create: SegmentFiles["create"] = async (name, bytes) => {
      if (++creations === 2) await held.promise
      return await files.create(name, bytes)
    }
    const log = await SegmentLog.open({ ...files, create }, 4096)
    await log.claim(someIdentity.incarnation, hardState(1, "n1"))
    const append = () => {
      const entries = noOps(1, log.last + 1, log.last + 1)
      return log.write({ hardState: null, base: null, reset: false, entries }).then(() => true)
    }
    let step = append()
    for (let i = 0; i < 2000 && await Promise.race([step, nextTurn(false)]); i++) step = append()
    const grown = await (await files.open(disk.files[0]!)).bytes()
    assert.closeTo(grown, 5 * 4096 - 100, 100)
    held.resolve()
    await step
    await log.close()
    const again = await SegmentLog.open(disk.start(Number.MAX_SAFE_INTEGER), 4096)
    const whole = Number.MAX_SAFE_INTEGER as LogIndex
    assert.deepStrictEqual(await again.read(1 as LogIndex, whole, whole), noOps(1, 1, log.last))
  })

  it("leaves out the last step if the power was lost before the file had grown to its end", async () => {
    const disk = new PowerDisk(drawFrom(1))
    const files = disk.start(Number.MAX_SAFE_INTEGER)
    const create: SegmentFiles["create"] = (name, bytes) =>
      disk.files.length === 0 ? files.create(name, bytes) : new Promise(() => {})
    const log = await SegmentLog.open({ ...files, create }, 4096)
    await log.claim(someIdentity.incarnation, hardState(1, "n1"))
    const file = await files.open(disk.files[0]!)
    while (await file.bytes() < 2 * 4096) {
      await log.write({ hardState: null, base: null, reset: false, entries: noOps(1, log.last + 1, log.last + 1) })
    }
    const whole = Number.MAX_SAFE_INTEGER as LogIndex
    for (const missing of [1, 100]) {
      const after = new PowerDisk(drawFrom(1)).start(Number.MAX_SAFE_INTEGER)
      const kept = await file.read(0, await file.bytes() - missing)
      const cut = await after.create(disk.files[0]!, kept.length)
      await untilDone((done) => cut.write([kept], 0, done))
      const again = await SegmentLog.open(after, 4096)
      assert.deepStrictEqual(await again.read(1 as LogIndex, whole, whole), noOps(1, 1, log.last - 1))
      await again.close()
    }
  })
})
