/** When a scan reads its view, when it moves to a file, and how long its turns are. */
import type { Entry, EntryCopy, Revision, Scan, StateStore } from "@distkv/core"
import { PastScript } from "@distkv/simulator/internal"
import { assert, describe, it, onTestFinished, vi } from "@effect/vitest"
import { Effect } from "effect"
import { uncopied } from "../../src/lmdb/UncopiedRanges.ts"
import { SnapshotFile } from "../../src/snapshots/SnapshotFile.ts"
import { HeldView } from "../../src/snapshots/StateViews.ts"
import { StateTables } from "../../src/tables/StateTables.ts"
import { listTemporary, openVolume, waitUntil } from "./volumes.ts"

const everything: Scan = { from: null, to: null, prefix: null, reverse: false, keysOnly: false }
const keys = Array.from({ length: 900 }, (_, i) => `ké${1000 + i}`)

/** Every other value is large. */
const valuesOf = (letter: string): Record<string, string> =>
  Object.fromEntries(keys.map((key, i) => [key, key + letter.repeat(i % 2 === 0 ? 500 : 1500)]))

const toText = ({ key, modRevision, value }: Entry): string => `${key} ${modRevision} ${Buffer.from(value).toString()}`

const readRest = Effect.fnUntraced(function*(next: EntryCopy["next"]) {
  const entries: Array<Entry> = []
  for (let some = yield* next; some !== null; some = yield* next) entries.push(...some)
  return entries.map(toText)
})

/** A store with a history, and a clock that stands still. Each reading advances it by `tickMs`. */
const openFilled = Effect.fnUntraced(function*(roomMiB = 1000) {
  const store = yield* openVolume(roomMiB)
  const [script, clock] = [new PastScript(), { ms: performance.now(), tickMs: 0 }]
  const save = (changes: Record<string, string | null>) => {
    script.write(changes)
    return Effect.andThen(store.state.checkpoint(script.checkpoint()), store.log.spaceLeft)
  }
  yield* save(valuesOf("a"))
  vi.spyOn(performance, "now").mockImplementation(() => clock.ms += clock.tickMs)
  const used = vi.spyOn(HeldView.prototype, "use")
  onTestFinished(() => void vi.restoreAllMocks())
  const listViews = () => [...new Set(used.mock.contexts as Array<HeldView>)].filter(({ isHeld }) => isHeld)
  const expected = script.keys.map((key) => toText(script.entryAt(key, 1)!))
  return { ...store, past: store.state.past!, clock, save, expected, listViews }
})

const readSnapshot = (state: StateStore["Service"]) =>
  Effect.scoped(Effect.flatMap(state.snapshot(null), (snapshot) => snapshot!.read(0, snapshot!.id.bytes)))

describe("a scan", () => {
  // fails-with: every-scan-writes-a-file
  it.live("writes no file while it advances, or while nothing changes", () =>
    Effect.gen(function*() {
      const { clock, directory, expected, log, past, save } = yield* openFilled()
      const copy = (yield* past.copy(everything))!
      clock.ms += 60_000
      yield* log.spaceLeft
      const first = (yield* copy.next)!.map(toText)
      yield* save(valuesOf("b"))
      assert.deepStrictEqual([...first, ...yield* readRest(copy.next)], expected)
      assert.deepStrictEqual(yield* readRest(copy.reread!()), expected)
      assert.deepStrictEqual(listTemporary(directory), [])
    }))

  // fails-with: idle-scan-keeps-its-view, moved-scan-repeats-entries
  it.live.each([false, true])(
    "that is idle moves to a file, where each reader continues (reverse: %s)",
    (reverse) =>
      Effect.gen(function*() {
        const { clock, directory, expected, listViews, past, save } = yield* openFilled()
        yield* save({ [keys[5]!]: null, [keys[6]!]: "changed", added: "" })
        const copy = (yield* past.copyAt!({ ...everything, reverse }, 1 as Revision))!
        const readers = []
        for (const [pieces, tickMs] of [[0, 0], [1, 0], [3, 0], [9, 0], [1, 20], [7, 20]] as const) {
          const [next, seen] = [copy.reread!(), [] as Array<Entry>]
          clock.tickMs = tickMs
          for (let i = 0; i < pieces; i++) seen.push(...(yield* next) ?? [])
          readers.push({ next, seen })
        }
        clock.tickMs = 0
        clock.ms += 6000
        yield* save(valuesOf("b"))
        yield* waitUntil(() => listViews().length === 0)
        assert.lengthOf(listTemporary(directory), 1)
        yield* save(valuesOf("c"))
        for (const { next, seen } of readers) {
          const all = [...seen.map(toText), ...yield* readRest(next)]
          assert.deepStrictEqual(reverse ? all.toReversed() : all, expected)
        }
      })
  )

  it.live("whose file could not be made tries again later", () =>
    Effect.gen(function*() {
      const { clock, expected, listViews, past, save } = yield* openFilled()
      const create = vi.spyOn(SnapshotFile, "create").mockRejectedValueOnce(new Error("EMFILE"))
      const copy = (yield* past.copy(everything))!
      for (const [ms, attempts] of [[6000, 1], [6000, 1], [60_000, 2]] as const) {
        clock.ms += ms
        yield* save(valuesOf("b"))
        assert.lengthOf(create.mock.calls, attempts)
      }
      yield* waitUntil(() => listViews().length === 0)
      assert.deepStrictEqual(yield* readRest(copy.next), expected)
    }))

  // fails-with: busy-scan-pins-pages
  it.live("moves to a file once it pins many pages, also if its range is empty", () =>
    Effect.gen(function*() {
      const { expected, listViews, past, save } = yield* openFilled(30)
      const [copy, empty] = [yield* past.copy(everything), yield* past.copy({ ...everything, prefix: "z" })]
      for (const letter of "bcdefgh") yield* save(Object.fromEntries(keys.map((key) => [key, letter.repeat(600)])))
      yield* waitUntil(() => listViews().length === 0)
      assert.deepStrictEqual([yield* readRest(copy!.next), yield* readRest(empty!.next)], [expected, []])
    }))

  // fails-with: slow-scans-take-all-readers
  it.live("moves to a file when many later checkpoints are being read", () =>
    Effect.gen(function*() {
      const { listViews, past, save } = yield* openFilled()
      const copies = []
      for (let i = 0; i < 70; i++) {
        yield* save({ n: String(i) })
        yield* waitUntil(() => listViews().length <= 8)
        copies.push((yield* past.copy({ ...everything, prefix: "n" }))!)
      }
      for (const [i, { next }] of copies.entries()) assert.deepStrictEqual(yield* readRest(next), [`n ${i + 2} ${i}`])
    }))

  it.live("continues after snapshots have replaced the state", () =>
    Effect.gen(function*() {
      const { expected, past, save, state } = yield* openFilled()
      const copy = (yield* past.copy(everything))!
      const first = (yield* copy.next)!.map(toText)
      for (const letter of "bc") {
        yield* save(valuesOf(letter))
        const bytes = yield* readSnapshot(state)
        yield* Effect.scoped(
          Effect.flatMap(state.receive, (to) => Effect.all([to.append(bytes), to.prepare, to.install]))
        )
      }
      assert.deepStrictEqual([...first, ...yield* readRest(copy.next)], expected)
    }))

  it.live("that only measures reads the wanted values, and then lengths", () =>
    Effect.gen(function*() {
      const { expected, past } = yield* openFilled()
      const next = (yield* past.copy(everything))!.measure!(300_000)
      const entries: Array<Entry & { readonly valueBytes?: number }> = []
      for (let some = yield* next; some !== null; some = yield* next) entries.push(...some)
      assert.deepStrictEqual(entries.slice(0, 300).map(toText), expected.slice(0, 300))
      assert.lengthOf(entries.at(-1)!.value, 0)
      assert.deepStrictEqual(
        entries.map(({ value, valueBytes = value.length }) => valueBytes),
        Object.values(valuesOf("a")).map((value) => Buffer.byteLength(value))
      )
    }))

  it.live("gets its rows in LMDB's own buffer", () =>
    Effect.gen(function*() {
      const { listViews, past } = yield* openFilled()
      yield* past.copy(everything)
      const { tables, transaction } = listViews()[0]!.use()
      const [first, second] = uncopied(tables.kv).getRange({ transaction, limit: 2 })
      assert.strictEqual(first!.value, second!.value)
      assert.deepStrictEqual([first!.key.toString(), second!.key.toString()], keys.slice(0, 2))
    }))
})

describe("with a cold cache", () => {
  /** From now on, reading a large value takes 1 ms. Finds the most that are read in one turn of the event loop. */
  const slowDown = (clock: { ms: number }) => {
    const reads = { now: 0, most: 0 }
    const finder = Reflect.get(StateTables.prototype, "finder")
    vi.spyOn(StateTables.prototype, "finder").mockImplementation(function(this: StateTables, view) {
      const find = finder.call(this, view)
      return (...search) => {
        if (reads.now++ === 0) setImmediate(() => reads.now = 0)
        reads.most = Math.max(reads.most, reads.now)
        clock.ms++
        return find(...search)
      }
    })
    return reads
  }

  // fails-with: scan-ignores-the-clock
  it.live("a scan ends its turns by the clock, also among keys that it leaves out", () =>
    Effect.gen(function*() {
      const { clock, expected, past, save } = yield* openFilled()
      yield* save(Object.fromEntries(keys.slice(0, 100).map((key) => [`added ${key}`, "v".repeat(1500)])))
      const reads = slowDown(clock)
      assert.deepStrictEqual(yield* readRest((yield* past.copyAt!(everything, 1 as Revision))!.next), expected)
      assert.closeTo(reads.most, 2, 1)
    }))

  // fails-with: snapshot-reads-a-whole-block, snapshot-skips-the-rest-of-a-block
  it.live("so does a snapshot, also within a block of the history, and its bytes are the same", () =>
    Effect.gen(function*() {
      const { clock, save, state } = yield* openFilled()
      yield* save(valuesOf("b"))
      const warm = yield* readSnapshot(state)
      const reads = slowDown(clock)
      assert.strictEqual(Buffer.compare(yield* readSnapshot(state), warm), 0)
      assert.closeTo(reads.most, 2, 1)
    }))
})
