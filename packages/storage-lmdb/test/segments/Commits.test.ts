import { assert, beforeEach, describe, it, vi } from "vitest"
import { CommitWatch } from "../../src/io/CommitWatch.ts"
import { realDisk } from "../../src/io/Disk.ts"
import { type Done, reportTo, untilDone } from "../../src/io/Done.ts"
import { FailStop, Sequence } from "../../src/io/Failure.ts"
import { SegmentBackend } from "../../src/log/segments/SegmentBackend.ts"
import type { SegmentFiles } from "../../src/log/segments/SegmentFiles.ts"
import { SegmentLog } from "../../src/log/segments/SegmentLog.ts"
import { hardState, noOps, someIdentity } from "../directories.ts"
import { drawFrom, PowerDisk } from "./PowerDisk.ts"

const timeoutMs = 1000

beforeEach(() => {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] })
  return () => void vi.useRealTimers()
})

describe("the watch of commits", () => {
  it("gives each commit its whole time, on one timer that ends after the last", () => {
    const watch = new CommitWatch("log", timeoutMs, new FailStop())
    const done = vi.fn<Done>()
    for (let i = 0; i < 20; i++) {
      watch.begin(done)
      vi.advanceTimersByTime(timeoutMs - 1)
      watch.end(null)
      assert.strictEqual(vi.getTimerCount(), 1)
    }
    assert.deepStrictEqual(done.mock.calls, Array.from({ length: 20 }, () => [null]))
    vi.advanceTimersByTime(timeoutMs)
    assert.strictEqual(vi.getTimerCount(), 0)
  })

  it("gives up a commit after a pause too, and ignores its late success", () => {
    const failStop = new FailStop()
    const watch = new CommitWatch("log", timeoutMs, failStop)
    const done = vi.fn<Done>()
    watch.begin(() => undefined)
    watch.end(null)
    vi.advanceTimersByTime(timeoutMs)
    watch.begin(done)
    vi.advanceTimersByTime(timeoutMs)
    watch.end(null)
    assert.include(failStop.failure?.message, "the disk is stuck")
    assert.deepStrictEqual(done.mock.calls, [[failStop.failure]])
  })
})

/** A log on the real path to its files, whose next write waits until the test ends it. */
const openHeld = async () => {
  const files = new PowerDisk(drawFrom(1)).start(Number.MAX_SAFE_INTEGER)
  const [held, close] = [[] as Array<Done>, vi.fn<() => Promise<void>>()]
  let isHolding = false
  const create: SegmentFiles["create"] = async (name, bytes) => {
    const file = await files.create(name, bytes)
    return { ...file, write: (frame, at, done) => isHolding && at > 0 ? held.push(done) : file.write(frame, at, done) }
  }
  const failStop = new FailStop()
  const options = { disk: realDisk, failStop, commitTimeoutMs: timeoutMs, abandoned: () => undefined }
  const backend = new SegmentBackend(await SegmentLog.open({ ...files, create, close }, 4096), options)
  await backend.claim(someIdentity, hardState(1, "n1"))
  isHolding = true
  const done = vi.fn<Done>()
  const commit = (): void => backend.commit({ hardState: null, reset: null, entries: noOps(1, 1, 1) }, done)
  commit()
  return { backend, close, commit, done, failStop, held }
}

describe("a step of the segments", () => {
  it("counts once the disk has answered, and the files close only after that", async () => {
    const { backend, close, done, held } = await openHeld()
    const closed = backend.close()
    await new Promise(setImmediate)
    assert.deepStrictEqual([backend.last, done.mock.calls, close.mock.calls], [0, [], []])
    held.pop()!(null)
    await closed
    assert.deepStrictEqual([backend.last, done.mock.calls, close.mock.calls], [1, [[null]], [[]]])
  })

  it.each([
    ["ENOSPC", (held: Array<Done>) => held[0]!(new Error("ENOSPC"))],
    ["the disk is stuck", () => vi.advanceTimersByTime(2 * timeoutMs)]
  ])("stops the store after %s, and the next one does not reach the disk", async (reason, fail) => {
    const { backend, commit, done, failStop, held } = await openHeld()
    fail(held)
    commit()
    assert.include(failStop.failure?.message, reason)
    assert.deepStrictEqual(done.mock.calls, [[failStop.failure], [failStop.failure]])
    assert.deepStrictEqual([backend.last, held.length], [0, 1])
  })
})

it("a rejection with null is no success", async () => {
  const failure = await untilDone((done) => reportTo(done, Promise.reject(null))).catch((cause: unknown) => cause)
  assert.instanceOf(failure, Error)
})

it("a sequence runs its tasks in order, however many of them end at once", async () => {
  const [sequence, order] = [new Sequence(), [] as Array<number>]
  sequence.enter(() => order.push(0))
  for (let i = 1; i < 20_000; i++) {
    sequence.enter(() => {
      order.push(i)
      sequence.leave()
    })
  }
  assert.deepStrictEqual(order, [0])
  sequence.leave()
  await sequence.idle()
  assert.isTrue(order.length === 20_000 && order.every((task, i) => task === i))
})
