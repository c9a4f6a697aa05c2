import { type Key, logStart, type StateStore, type StoredSnapshot } from "@distkv/core"
import { assert, describe, it, vi } from "@effect/vitest"
import { Effect } from "effect"
import { crc32 } from "node:zlib"
import { temporaryDirectory } from "../directories.ts"
import { listTemporary, makeViewsOld, MiB, openVolume, waitUntil } from "./volumes.ts"

const row = new Uint8Array(40).fill(200)
const everything = { from: null, to: null, prefix: null, reverse: false, keysOnly: false }

const readWhole = (snapshot: StoredSnapshot) =>
  Effect.tap(
    snapshot.read(0, snapshot.id.bytes),
    (bytes) => Effect.sync(() => assert.strictEqual(crc32(bytes), snapshot.id.checksum))
  )

const install = (state: StateStore["Service"], snapshot: StoredSnapshot) =>
  Effect.scoped(Effect.gen(function*() {
    const incoming = yield* state.receive
    for (let at = 0; at < snapshot.id.bytes; at += MiB) yield* incoming.append(yield* snapshot.read(at, MiB))
    yield* incoming.prepare
    yield* incoming.install
  }))

describe("free pages", () => {
  // fails-with: free-pages-do-not-count
  it.live("count as space, also after a restart, and are really used again", () =>
    Effect.gen(function*() {
      const directory = yield* temporaryDirectory
      yield* Effect.scoped(Effect.gen(function*() {
        const { write } = yield* openVolume(10, directory)
        assert.isBelow(yield* write(11, "a"), 0)
        assert.isAbove(yield* write(11, null), 8)
      }))
      const { countBytes, log, write } = yield* openVolume(10, directory)
      assert.isAbove((yield* log.spaceLeft)!, 8 * MiB)
      assert.isBelow(yield* write(11, "b"), 0)
      assert.isBelow(countBytes(), 14 * MiB)
    }))

  // fails-with: scattered-pages-count
  it.live("do not count while they are too scattered for the values that come", () =>
    Effect.gen(function*() {
      const { change, write } = yield* openVolume(18)
      const keys = Array.from({ length: 2000 }, (_, i) => `small${1000 + i}`)
      yield* change(keys.map((key) => [key, "v".repeat(8000)]))
      assert.isAbove(yield* change(keys.filter((_, i) => i % 2 === 0).map((key) => [key, null])), 7)
      assert.isBelow(yield* write(3, "a"), 0)
      assert.isAbove(yield* change(keys.filter((_, i) => i % 2 === 1).map((key) => [key, null])), 10)
    }))
})

describe("an outgoing snapshot", () => {
  it.live("needs no space, and has the same bytes at any offset while the state changes", () =>
    Effect.gen(function*() {
      const { directory, state, write } = yield* openVolume(10)
      assert.isBelow(yield* write(12, "a"), 0)
      for (const content of ["whole", "present"] as const) {
        const snapshot = (yield* state.snapshot(null, content))!
        yield* write(1, content[0]!)
        const whole = yield* readWhole(snapshot)
        for (const at of [11 * MiB, 5, 7 * MiB + 1, whole.length - 3, 262_143, 11 * MiB, whole.length]) {
          assert.strictEqual(Buffer.compare(yield* snapshot.read(at, 300_000), whole.subarray(at, at + 300_000)), 0)
        }
      }
      assert.deepStrictEqual(listTemporary(directory), [])
    }))

  // fails-with: views-never-give-way
  it.live("of a backup ends before the pages that it pins cost a write", () =>
    Effect.gen(function*() {
      const { countBytes, state, write } = yield* openVolume(16)
      yield* write(6, "a")
      const snapshot = yield* state.snapshot(null, "present")
      for (let i = 0; i < 20; i++) assert.isAbove(yield* write(1, "b"), 0)
      assert.isBelow(countBytes(), 18 * MiB)
      assert.match((yield* Effect.flip(snapshot!.read(0, 1))).message, /below the reserve.*read faster/)
    }))

  // fails-with: hung-follower-keeps-its-view
  it.live("of a follower comes before writes, but only while it advances", () =>
    Effect.gen(function*() {
      yield* Effect.acquireRelease(Effect.sync(() => vi.useFakeTimers({ toFake: ["performance"] })), () =>
        Effect.sync(() => vi.useRealTimers()))
      const { log, state, write } = yield* openVolume(18)
      yield* write(10, "a")
      const snapshot = yield* state.snapshot(null)
      assert.isBelow(yield* write(10, "b"), 0)
      for (const at of [0, 100, 200, 100]) {
        vi.advanceTimersByTime(3000)
        assert.isBelow((yield* log.spaceLeft)!, 0)
        yield* snapshot!.read(at, 100)
      }
      vi.advanceTimersByTime(3000)
      assert.isAbove((yield* log.spaceLeft)!, 5 * MiB)
    }))

  // fails-with: slow-reader-pins-pages
  it.live("moves to a file if its reader is slow and the disk has room", () =>
    Effect.gen(function*() {
      const { directory, state, write } = yield* openVolume(1000)
      yield* write(4, "a")
      yield* Effect.scoped(Effect.gen(function*() {
        const snapshot = (yield* state.snapshot(null, "present"))!
        yield* write(4, "b")
        for (let i = 0; (yield* state.space!).lentBytes !== snapshot.id.bytes; i++) {
          assert.isBelow(i, 1000)
          yield* Effect.sleep(10)
        }
        yield* write(4, "c")
        yield* readWhole(snapshot)
      }))
      assert.deepStrictEqual(listTemporary(directory), [])
    }))
})

// fails-with: files-never-give-way
it.live("the copy of a range gives its space to writes", () =>
  Effect.gen(function*() {
    const { log, state, write } = yield* openVolume(14)
    yield* write(5, "a")
    const copy = (yield* state.past!.copy(everything))!
    const countViews = makeViewsOld()
    yield* log.spaceLeft
    yield* waitUntil(() => countViews() === 0)
    while ((yield* copy.next) !== null);
    assert.isAbove(yield* write(10, "b"), 0)
    assert.include((yield* Effect.flip(copy.reread!())).message, "writes needed the space")
  }))

// fails-with: snapshot-takes-the-reserve, forgets-a-discarded-state
it.live("an incoming snapshot that does not fit beside the state is refused, and fits once that is discarded", () =>
  Effect.gen(function*() {
    const source = yield* openVolume(1000)
    yield* source.write(26, "n")
    const snapshot = (yield* source.state.snapshot(null))!
    const directory = yield* temporaryDirectory
    yield* Effect.scoped(Effect.gen(function*() {
      const { state, write } = yield* openVolume(30, directory)
      yield* write(26, "o")
      assert.propertyVal(yield* Effect.flip(install(state, snapshot)), "lacksRoom", true)
      yield* state.discard!(logStart, [row])
    }))
    yield* Effect.scoped(Effect.gen(function*() {
      const { log, state } = yield* openVolume(30, directory)
      assert.deepStrictEqual(state.discardedFor!(), logStart)
      assert.deepStrictEqual(Array.from(state.sessionsUnsafe(), (kept) => [...kept]), [[...row]])
      assert.throws(() => state.getUnsafe("k0" as Key), /discarded/)
      assert.include((yield* Effect.flip(state.snapshot(null))).message, "discarded")
      yield* install(state, snapshot)
      assert.isAbove((yield* log.spaceLeft)!, 0)
    }))
    const { state } = yield* openVolume(30, directory)
    assert.deepStrictEqual((yield* state.snapshot(null))!.id, snapshot.id)
  }))
