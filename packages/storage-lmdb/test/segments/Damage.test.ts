import type { LogEntry, LogIndex } from "@distkv/core"
import { StorageFailed } from "@distkv/core"
import { stamp } from "@distkv/core/internal"
import { assert, describe, it } from "@effect/vitest"
import { encodeFrame } from "../../src/log/segments/Frame.ts"
import { segmentHeadBytes } from "../../src/log/segments/Segment.ts"
import { SegmentLog } from "../../src/log/segments/SegmentLog.ts"
import { hardState, noOps, otherIdentity, someIdentity } from "../directories.ts"
import { entryOfValue } from "./LogModel.ts"
import { drawFrom, PowerDisk } from "./PowerDisk.ts"

const whole = Number.MAX_SAFE_INTEGER
const segmentBytes = 4096
const { incarnation } = someIdentity

const newDisk = () => new PowerDisk(drawFrom(1))
const open = (disk: PowerDisk) => SegmentLog.open(disk.start(whole), segmentBytes)
const readAll = (log: SegmentLog) => log.read(1 as LogIndex, whole as LogIndex, whole)
const append = (log: SegmentLog, entries: ReadonlyArray<LogEntry>) =>
  log.write({ hardState: null, base: null, reset: false, entries })

/** A log with one entry per frame, in several segments. */
const filled = async (count: number) => {
  const disk = newDisk()
  const log = await open(disk)
  await log.claim(incarnation, hardState(1, "n1"))
  for (const entry of noOps(1, 1, count)) await append(log, [entry])
  await log.close()
  return disk
}

const refusal = async (disk: PowerDisk): Promise<string> => {
  try {
    await open(disk)
  } catch (cause) {
    if (cause instanceof StorageFailed) return cause.message
    throw cause
  }
  return "it opened"
}

// fails-with: newer-entry-is-damage
it.each([["version", 4], ["kind", 5]])(
  "an entry of a later %s is neither damage nor a torn write",
  async (what, at) => {
    for (const laterFrames of [0, 1]) {
      const disk = await filled(2)
      const log = await open(disk)
      const { index, record, term } = noOps(1, 3, 3)[0]!
      await append(log, [stamp(Uint8Array.from(record).fill(200, at, at + 1), term, index)])
      for (const entry of noOps(1, 4, 4).slice(0, laterFrames)) await append(log, [entry])
      await log.close()
      assert.match(await refusal(disk), new RegExp(`entry 3 .* ${what} 200 .* use the newer version$`))
    }
  }
)

describe("damaged segments", () => {
  it("are refused if any byte before the last frame has changed, and never read as a shorter log", async () => {
    const sound = await filled(60)
    const segments = sound.files.filter((name) => name.endsWith(".log"))
    assert.isAbove(segments.length, 3)
    for (const name of segments.slice(0, -2)) {
      for (const at of [0, 9, 12, segmentHeadBytes, segmentHeadBytes + 300, 2500]) {
        const disk = await filled(60)
        disk.flip(name, at)
        assert.match(await refusal(disk), /log is damaged|has format/, `${name} at ${at}`)
      }
    }
  })

  it("are refused if a whole segment is missing, the first or a later one", async () => {
    for (const which of [0, 2]) {
      const disk = await filled(60)
      await disk.start(whole).remove(disk.files.filter((name) => name.endsWith(".log"))[which]!)
      assert.match(await refusal(disk), /log is damaged/)
    }
  })

  it("are refused if a second node wrote to them after the first had acknowledged something", async () => {
    for (
      const promised of [{ hardState: hardState(1, null), entries: [] }, { hardState: null, entries: noOps(1, 1, 1) }]
    ) {
      const disk = newDisk()
      const log = await open(disk)
      await log.claim(incarnation, hardState(0, null))
      await log.write({ ...promised, base: null, reset: false })
      await log.claim(otherIdentity.incarnation, hardState(0, null))
      await log.close()
      assert.match(await refusal(disk), /holds frames of incarnation/)
    }
  })

  it("treat an incomplete last frame as one that a power loss interrupted", async () => {
    const disk = await filled(3)
    // One frame with a hard state and three with an entry each. The last record begins after its frame's header and one
    // table row.
    const [name] = disk.files
    disk.flip(name!, segmentHeadBytes + 160 + 3 * (160 + 8 + 48) - 4)
    const log = await open(disk)
    assert.strictEqual(log.last, 2)
    await append(log, noOps(2, 3, 4))
    await log.close()
    assert.deepStrictEqual(await readAll(await open(disk)), [...noOps(1, 1, 2), ...noOps(2, 3, 4)])
  })

  it("do not mistake a value for a later frame, even if the frame around it is torn", async () => {
    const forged = Buffer.alloc(512)
    encodeFrame(forged, { hardState: hardState(9, "n9"), base: null, reset: false, entries: [] }, {
      sequence: 99,
      incarnation,
      seed: 0
    })
    const disk = newDisk()
    const log = await SegmentLog.open(disk.start(whole), 64 * 1024)
    await log.claim(incarnation, hardState(1, "n1"))
    // At each of the eight offsets from the frames' alignment.
    for (let shift = 0; shift < 8; shift++) {
      await append(log, [entryOfValue(1, shift + 1, 0, Buffer.concat([Buffer.alloc(shift), forged]))])
    }
    await log.close()
    disk.flip(
      disk.files[0]!,
      segmentHeadBytes + 160 + 7 * align(160 + 8 + entryOfValue(1, 1, 0, forged).record.length + 7)
    )
    const again = await SegmentLog.open(disk.start(whole), 64 * 1024)
    assert.isAtMost(again.last, 8)
    assert.deepStrictEqual(again.hardState, hardState(1, "n1"))
  })
})

const align = (size: number) => Math.ceil(size / 8) * 8
