import type { LogIndex, Term } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import type { Step } from "../../src/log/segments/Frame.ts"
import { SegmentLog } from "../../src/log/segments/SegmentLog.ts"
import { hardState, noOps, someIdentity } from "../directories.ts"
import { contentOf, entryWith } from "./LogModel.ts"
import { drawFrom, PowerDisk } from "./PowerDisk.ts"

const segmentBytes = 4096
const nothing: Step = { hardState: null, base: null, reset: false, entries: [] }

/** Steps to write when the disk fails, after `count` entries. */
const steps: Record<string, (count: number) => Step> = {
  entries: (count) => ({ ...nothing, entries: noOps(1, count + 1, count + 3) }),
  "an entry larger than a segment": (count) => ({
    ...nothing,
    entries: [entryWith(1, count + 1, 1, 2 * segmentBytes)]
  }),
  "a vote": () => ({ ...nothing, hardState: hardState(2, "n2") }),
  "a base": (count) => ({ ...nothing, base: { term: 1 as Term, index: count as LogIndex } })
}

const failureOf = (some: Promise<unknown>) => some.then(() => "none", (cause: Error) => cause.message)

/** A log with `count` entries, one per frame, whose disk fails at the next step. */
const failedAt = async (count: number, step: Step) => {
  const disk = new PowerDisk(drawFrom(count))
  const files = disk.start(Number.MAX_SAFE_INTEGER)
  const log = await SegmentLog.open(files, segmentBytes)
  await log.claim(someIdentity.incarnation, hardState(1, "n1"))
  for (const entry of noOps(1, 1, count)) await log.write({ ...nothing, entries: [entry] })
  const before = await contentOf(log)
  disk.isFailing = true
  assert.include(await failureOf(log.write(step)), "EIO")
  await log.close()
  return { before, disk, files }
}

describe("segments after a failed write", () => {
  for (const [what, step] of Object.entries(steps)) {
    it(`report at the next start only data that survives a power loss: ${what}`, async () => {
      let seen = 0
      // Enough entries to reach the second segment.
      for (let count = 1; count <= 25; count++) {
        const { before, disk, files } = await failedAt(count, step(count))
        disk.isFailing = false
        const promised = await contentOf(await SegmentLog.open(files, segmentBytes))
        if (JSON.stringify(promised) !== JSON.stringify(before)) seen++
        const left = await contentOf(await SegmentLog.open(disk.start(Number.MAX_SAFE_INTEGER), segmentBytes))
        assert.deepStrictEqual(left, promised, `after ${count} entries`)
      }
      assert.isAbove(seen, 20)
    })
  }

  it("cannot be opened while the disk still fails", async () => {
    const { files } = await failedAt(3, steps["a vote"]!(3))
    assert.include(await failureOf(SegmentLog.open(files, segmentBytes)), "EIO")
  })
})
