import type { LogEntry, LogIndex, Term } from "@distkv/core"
import { isFull } from "@distkv/harness"
import { assert, describe, it } from "@effect/vitest"
import { setImmediate as nextTurn } from "node:timers/promises"
import type { Step } from "../../src/log/segments/Frame.ts"
import type { SegmentFiles } from "../../src/log/segments/SegmentFiles.ts"
import { SegmentLog } from "../../src/log/segments/SegmentLog.ts"
import { hardState, someIdentity } from "../directories.ts"
import { after, completes, contentOf, entryWith, lastOf, type Model, nothingYet } from "./LogModel.ts"
import { type Draw, drawFrom, PowerDisk } from "./PowerDisk.ts"

const anEntry = (draw: Draw, term: number, index: number): LogEntry =>
  entryWith(term, index, Math.floor(draw() * 1e9), Math.floor(draw() ** 4 * 3000))

/** A random step of a Raft node: mostly appends, sometimes a vote, a conflict, a compaction or a snapshot. */
const nextStep = (draw: Draw, model: Model): Step => {
  const kind = draw()
  const term = model.hardState.term + (draw() < 0.1 ? 1 : 0)
  const last = lastOf(model)
  const voted = term > model.hardState.term || draw() < 0.05 ? hardState(term, draw() < 0.5 ? "n2" : null) : null
  const nothing: Step = { hardState: voted, base: null, reset: false, entries: [] }
  if (kind < 0.08 && model.entries.length > 0) {
    const { index, term } = model.entries[Math.floor(draw() * model.entries.length)]!
    return { ...nothing, base: { term, index } }
  }
  if (kind < 0.1) {
    // A snapshot's last entry is beyond the log, or conflicts with it.
    const index = draw() < 0.5 ? last + 5 : model.base.index + Math.ceil(draw() * (last - model.base.index))
    return { ...nothing, base: { term: term as Term, index: index as LogIndex }, reset: true }
  }
  if (kind < 0.15) return nothing
  const conflict = kind < 0.25 ? Math.floor(draw() * Math.min(20, last - model.base.index)) : 0
  const first = last + 1 - conflict
  const count = 1 + Math.floor(draw() * 12)
  return { ...nothing, entries: Array.from({ length: count }, (_, i) => anEntry(draw, term, first + i)) }
}

const segmentBytes = 16 * 1024

/** Steps overtake the preparation of the next segment, so that full ones grow. `grows` is called for each such step. */
const withSlowRenames = (files: SegmentFiles, grows: () => void): SegmentFiles => ({
  ...files,
  create: async (name, bytes) => {
    const file = await files.create(name, bytes)
    const write: typeof file.write = (frame, position, done) => {
      if (position >= segmentBytes) grows()
      file.write(frame, position, done)
    }
    return { ...file, write }
  },
  rename: async (from, to) => {
    for (let turns = 0; turns < 10; turns++) await nextTurn()
    await files.rename(from, to)
  }
})

/** Runs a node's log through this many power losses. Returns the number of completed steps. */
const live = async (seed: number, lives: number, grows: () => void): Promise<number> => {
  const draw = drawFrom(seed)
  const disk = new PowerDisk(draw)
  let model = nothingYet
  let steps = 0
  for (let life = 0; life < lives; life++) {
    const files = disk.start(1 + Math.floor(draw() * 60))
    const opening = SegmentLog.open(life % 3 === 0 ? withSlowRenames(files, grows) : files, segmentBytes)
    if (!await completes(opening, disk)) continue
    const log = await opening
    const found = await contentOf(log)
    const where = `seed ${seed}, life ${life}`
    assert.deepStrictEqual(found, model, where)
    const firsts = log.terms.map(({ first }) => found.entries.find(({ index }) => index === first)?.term)
    assert.deepStrictEqual(log.terms.map(({ term }) => term), firsts as Array<Term>, where)
    if (log.incarnation === null) {
      if (!await completes(log.claim(someIdentity.incarnation, model.hardState), disk)) continue
    }
    while (!disk.isOff) {
      const step = nextStep(draw, model)
      const written = log.write(step)
      if (await completes(written, disk)) {
        model = after(model, step)
        steps++
      } else {
        // The pending step was written completely or not at all.
        const rest = await SegmentLog.open(disk.start(Number.POSITIVE_INFINITY), segmentBytes)
        const now = await contentOf(rest)
        const wanted = JSON.stringify(now) === JSON.stringify(model) ? model : after(model, step)
        assert.deepStrictEqual(now, wanted, `${where}, the pending step`)
        model = wanted
        await rest.close()
        break
      }
    }
  }
  return steps
}

const seeds = isFull ? 20 : 6

describe("segments after power losses", () => {
  it("hold all durable data and no partial step, whichever sectors of the last write were written", async () => {
    let [steps, growths] = [0, 0]
    for (let seed = 1; seed <= seeds; seed++) steps += await live(seed, 30, () => growths++)
    assert.isAbove(growths, 10 * seeds, "steps beyond the end of a full segment")
    assert.isAbove(steps, 150 * seeds)
  }, 300_000)
})
