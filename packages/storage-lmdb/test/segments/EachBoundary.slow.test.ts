import type { LogEntry, LogId, LogIndex, Term } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import type { Step } from "../../src/log/segments/Frame.ts"
import { SegmentLog } from "../../src/log/segments/SegmentLog.ts"
import { hardState, someIdentity } from "../directories.ts"
import { after, completes, contentOf, entryWith, type Model, nothingYet } from "./LogModel.ts"
import { type Arrival, drawFrom, PowerDisk } from "./PowerDisk.ts"

const segmentBytes = 8 * 1024

const entries = (term: number, from: number, to: number, valueBytes: number): ReadonlyArray<LogEntry> =>
  Array.from({ length: to - from + 1 }, (_, i) => entryWith(term, from + i, 1, valueBytes))

const says = (step: Partial<Step>): Step => ({ hardState: null, base: null, reset: false, entries: [], ...step })
const append = (term: number, from: number, to: number, valueBytes = 700) =>
  says({ entries: entries(term, from, to, valueBytes) })
const logId = (term: number, index: number): LogId => ({ term: term as Term, index: index as LogIndex })

/** All operations of a log: it grows over several segments, is truncated, compacted and replaced, and grows again. */
const script: ReadonlyArray<Step> = [
  says({ hardState: hardState(1, "n1") }),
  ...Array.from({ length: 12 }, (_, i) => append(1, 2 * i + 1, 2 * i + 2)),
  says({ hardState: hardState(2, null) }),
  append(2, 23, 25), // replaces the end of the current segment
  append(2, 14, 16), // replaces entries in several segments
  says({ base: logId(1, 6) }), // the first segments are released, and one is reused
  ...Array.from({ length: 8 }, (_, i) => append(2, 17 + 2 * i, 18 + 2 * i)),
  append(2, 33, 33, 3 * segmentBytes), // larger than a segment
  append(2, 34, 36, 10),
  says({ hardState: hardState(3, "n2"), entries: entries(3, 35, 38, 400) }),
  says({ base: logId(3, 38) }), // drops the whole log
  ...Array.from({ length: 6 }, (_, i) => append(3, 39 + 2 * i, 40 + 2 * i)),
  says({ base: logId(4, 60), reset: true, hardState: hardState(4, null) }), // a snapshot replaces the log
  ...Array.from({ length: 10 }, (_, i) => append(4, 61 + 2 * i, 62 + 2 * i)),
  says({ base: logId(4, 70) }),
  append(5, 79, 82)
]

/** The durable content, and the number of completed steps before the power loss. */
interface Stopped {
  readonly done: number
  readonly model: Model
}

/** Writes the steps from `done` on, until the power loss or the end of the script. */
const play = async (log: SegmentLog, disk: PowerDisk, { done, model }: Stopped): Promise<Stopped> => {
  if (log.incarnation === null) {
    if (!await completes(log.claim(someIdentity.incarnation, nothingYet.hardState), disk)) return { done, model }
  }
  let now = model
  for (let at = done; at < script.length; at++) {
    const step = script[at]!
    if (!await completes(log.write(step), disk)) return { done: at, model: now }
    now = after(now, step)
  }
  return { done: script.length, model: now }
}

const begin: Stopped = { done: 0, model: nothingYet }
const everything = script.reduce(after, nothingYet)
const unlimited = Number.POSITIVE_INFINITY
const newDisk = (arrival: Arrival) => new PowerDisk(drawFrom(5), arrival)

/** The number of file operations in the whole script. */
const operations = async (): Promise<number> => {
  const disk = newDisk("nothing")
  const log = await SegmentLog.open(disk.start(unlimited), segmentBytes)
  await play(log, disk, begin)
  await log.close()
  return disk.begun
}

/** Opens the log several times, with a power loss after one, two, three … operations. */
const openRepeatedly = async (disk: PowerDisk): Promise<void> => {
  for (let left = 1; left <= 4; left++) {
    const opening = SegmentLog.open(disk.start(left), segmentBytes)
    if (await completes(opening, disk)) await completes((await opening).close(), disk)
  }
}

/** Cuts the power at one boundary, checks the log's content, and completes the script. */
const cutPowerAt = async (boundary: number, arrival: Arrival): Promise<void> => {
  const where = `at operation ${boundary}, part written: ${arrival}`
  const disk = newDisk(arrival)
  const opening = SegmentLog.open(disk.start(boundary), segmentBytes)
  const stopped = await completes(opening, disk) ? await play(await opening, disk, begin) : begin
  await openRepeatedly(disk)
  const log = await SegmentLog.open(disk.start(unlimited), segmentBytes)
  const found = await contentOf(log)
  const pending = script[stopped.done]
  const isThere = pending !== undefined && JSON.stringify(found) !== JSON.stringify(stopped.model)
  assert.deepStrictEqual(found, isThere ? after(stopped.model, pending) : stopped.model, where)
  await play(log, disk, { done: stopped.done + (isThere ? 1 : 0), model: found })
  await log.close()
  const again = await SegmentLog.open(disk.start(unlimited), segmentBytes)
  assert.deepStrictEqual(await contentOf(again), everything, `${where}, after the whole script`)
  await again.close()
}

describe("segments after a power loss at each operation", () => {
  for (const arrival of ["nothing", "all", "first", "last", "every other"] as const) {
    it(`hold all durable data if this part of the last operation was written: ${arrival}`, async () => {
      const count = await operations()
      assert.isAbove(count, 80)
      for (let boundary = 1; boundary <= count; boundary++) await cutPowerAt(boundary, arrival)
    }, 60_000)
  }
})
