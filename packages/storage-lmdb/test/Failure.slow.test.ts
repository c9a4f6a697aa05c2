import { DistKv, DistKvLayer, isToBeReplaced, MemoryTransport, StorageFailed } from "@distkv/core"
import { untrustedData } from "@distkv/core/internal"
import { assert, describe, it, vi } from "@effect/vitest"
import { Effect, Exit, Layer } from "effect"
import { stat } from "node:fs/promises"
import { statfs } from "node:fs/promises"
import { LmdbStorage } from "../src/index.ts"
import type { DiskFunctions } from "../src/io/Disk.ts"
import { computeFreeBytes, Disk, realDisk } from "../src/io/Disk.ts"
import { FailStop, storageFailed } from "../src/io/Failure.ts"
import { aCheckpoint, hardState, noOps, openDirectory, someIdentity, temporaryDirectory } from "./directories.ts"

/** A disk whose commits work until `failing` is set. */
const faultyDisk = (fault: () => Promise<void>) => {
  const state = { failing: false, asked: 0 }
  const functions: DiskFunctions = {
    ...realDisk,
    commit: (run) => {
      state.asked++
      return state.failing ? fault() : run()
    }
  }
  return Object.assign(state, { functions })
}

/** Fails as LMDB does: the error has a second promise, whose rejection must be handled. */
const failedSync = () => {
  const error = Object.assign(new Error("Commit failed (see commitError for details)"), {
    commitError: Promise.reject(new Error("Input/output error"))
  })
  return Promise.reject(error)
}

const used = Effect.fnUntraced(function*(directory: string, settings: { readonly commitTimeout?: number } = {}) {
  const stores = yield* openDirectory({ directory, ...settings })
  yield* stores.log.saveIdentity(someIdentity)
  yield* stores.log.write({ hardState: hardState(1, "n1"), entries: noOps(1, 1, 5) })
  yield* stores.state.checkpoint(aCheckpoint(1, 3, 2))
  return stores
})

const expectFailure = Effect.fnUntraced(function*<A>(effect: Effect.Effect<A, StorageFailed>, words: RegExp) {
  const error = yield* Effect.flip(effect)
  assert.instanceOf(error, StorageFailed)
  assert.match(error.message, words)
})

describe("a commit that fails", () => {
  // scenario: D01
  it.live("stops all further writes, which report the same reason", () =>
    Effect.gen(function*() {
      const disk = faultyDisk(failedSync)
      const directory = yield* temporaryDirectory
      const { log, state } = yield* used(directory).pipe(Effect.provideService(Disk, disk.functions))
      disk.failing = true
      const reason = /commit to the log failed: Input\/output error\. This node stops/
      yield* expectFailure(log.write({ hardState: null, entries: noOps(1, 6, 6) }), reason)
      disk.failing = false
      const asked = disk.asked
      yield* expectFailure(log.write({ hardState: hardState(2, null), entries: [] }), reason)
      yield* expectFailure(log.saveIdentity({ ...someIdentity, founding: true }), reason)
      yield* expectFailure(state.checkpoint(aCheckpoint(1, 5, 2)), reason)
      assert.strictEqual(disk.asked, asked, "the disk was asked again after it had failed")
    }).pipe(Effect.scoped))

  it.live("fails all queued writes, and keeps the durable data for the next start", () =>
    Effect.gen(function*() {
      const disk = faultyDisk(failedSync)
      const directory = yield* temporaryDirectory
      yield* Effect.scoped(
        Effect.gen(function*() {
          const { log } = yield* used(directory).pipe(Effect.provideService(Disk, disk.functions))
          disk.failing = true
          const writes = [6, 7, 8].map((index) =>
            Effect.exit(log.write({ hardState: null, entries: noOps(1, index, index) }))
          )
          const exits = yield* Effect.all(writes, { concurrency: "unbounded" })
          assert.deepStrictEqual(exits.map(Exit.isFailure), [true, true, true])
        })
      )
      const { log } = yield* openDirectory({ directory })
      const recovered = yield* log.recover
      assert.strictEqual(recovered.last, 5)
      assert.deepStrictEqual(recovered.hardState, hardState(1, "n1"))
    }))

  it.live("of the state stops the log too", () =>
    Effect.gen(function*() {
      const disk = faultyDisk(failedSync)
      const { log, state } = yield* used(yield* temporaryDirectory).pipe(Effect.provideService(Disk, disk.functions))
      disk.failing = true
      yield* expectFailure(state.checkpoint(aCheckpoint(1, 5, 2)), /commit to the state failed/)
      disk.failing = false
      yield* expectFailure(log.write({ hardState: null, entries: noOps(1, 6, 6) }), /commit to the state failed/)
    }).pipe(Effect.scoped))
})

describe("a commit that hangs", () => {
  it.live("does not hold up a closing node for the five minutes of the default timeout", () =>
    Effect.gen(function*() {
      const disk = faultyDisk(() => new Promise(() => {}))
      const directory = yield* temporaryDirectory
      const node = DistKvLayer({ start: "bootstrap" }).pipe(
        Layer.provide([MemoryTransport.layerAlone, LmdbStorage.layer({ directory })]),
        Layer.provide(Layer.succeed(Disk, disk.functions))
      )
      const error = yield* Effect.gen(function*() {
        const kv = yield* DistKv
        yield* kv.set("k", "durable")
        disk.failing = true
        return yield* Effect.flip(kv.set("k", "stalled", { timeout: 200 }))
      }).pipe(Effect.provide(node))
      assert.strictEqual(error._tag, "OutcomeUnknown")
    }), 60_000)

  // scenario: D04
  it.live("fails after its timeout, stops the node, and does not block the close", () =>
    Effect.gen(function*() {
      const disk = faultyDisk(() => new Promise(() => {}))
      const directory = yield* temporaryDirectory
      yield* Effect.scoped(
        Effect.gen(function*() {
          const { log } = yield* used(directory, { commitTimeout: 150 }).pipe(
            Effect.provideService(Disk, disk.functions)
          )
          disk.failing = true
          const stuck = /commit to the log has taken more than 15\d ms: the disk is stuck/
          yield* expectFailure(log.write({ hardState: null, entries: noOps(1, 6, 6) }), stuck)
          yield* expectFailure(log.write({ hardState: null, entries: noOps(1, 6, 6) }), stuck)
        })
      )
      const { log } = yield* openDirectory({ directory })
      assert.strictEqual((yield* log.recover).last, 5)
    }))
})

describe("a commit of many changes to a slow disk", () => {
  it.live("gets more time than a small one, and does not stop the node", () =>
    Effect.gen(function*() {
      vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] })
      yield* Effect.addFinalizer(() => Effect.sync(() => vi.useRealTimers()))
      const functions: DiskFunctions = {
        ...realDisk,
        commit: async (run) => {
          // The watch begins after this call, and no other time passes for it.
          await Promise.resolve()
          if (slow) vi.advanceTimersByTime(400)
          await run()
        }
      }
      let slow = false
      const { state } = yield* used(yield* temporaryDirectory, { commitTimeout: 200 }).pipe(
        Effect.provideService(Disk, functions)
      )
      // A write of the mark that is under way has a longer timeout than both delays together.
      slow = true
      yield* state.checkpoint(aCheckpoint(1, 4, 3000))
      yield* expectFailure(state.checkpoint(aCheckpoint(1, 5, 2)), /commit to the state has taken more than 20\d ms/)
    }).pipe(Effect.scoped))
})

describe("a process that was suspended for longer than the commit timeout", () => {
  it.live("notices that its commit has succeeded, and continues", () =>
    Effect.gen(function*() {
      // The disk continues while the process is suspended. Afterwards every timer is due before the completion is
      // delivered.
      const disk = faultyDisk(() => {
        const done = stat(".").then(() => {})
        setImmediate(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300))
        return done
      })
      const { log } = yield* used(yield* temporaryDirectory, { commitTimeout: 100 }).pipe(
        Effect.provideService(Disk, disk.functions)
      )
      disk.failing = true
      yield* log.write({ hardState: null, entries: noOps(1, 6, 6) })
      disk.failing = false
      yield* log.write({ hardState: null, entries: noOps(1, 7, 7) })
    }).pipe(Effect.scoped))
})

describe("an error of LMDB", () => {
  it("asks to replace the node only if it means damage", () => {
    const asks = (reason: string) => isToBeReplaced(storageFailed("the state cannot be read", new Error(reason)))
    assert.isTrue(asks("MDB_CORRUPTED: Located page was wrong type"))
    assert.isTrue(asks("MDB_PAGE_NOTFOUND: Requested page not found"))
    assert.isFalse(asks("MDB_MAP_FULL: Environment mapsize limit reached"))
    assert.isFalse(asks("Input/output error"))
  })
})

describe("the failure that stops a node", () => {
  it("asks to replace the node if the data is damaged, and to restart it if the disk may have failed", () => {
    const damaged = new FailStop().fail("the log cannot be compacted", untrustedData("the log is damaged"))
    assert.isTrue(damaged.replaceNode)
    assert.notInclude(damaged.message, "start it again")
    const stuck = new FailStop().fail("a commit to the log failed", new Error("EIO"))
    assert.isFalse(isToBeReplaced(stuck))
    assert.include(stuck.message, "start it again")
  })
})

describe("the space left", () => {
  it("is counted in the volume's blocks, which may be smaller than its transfer size", () => {
    assert.strictEqual(computeFreeBytes({ bavail: 10, bsize: 2 ** 20, frsize: 4096 }), 40_960)
    assert.strictEqual(computeFreeBytes({ bavail: 10, bsize: 4096 }), 40_960)
  })

  it.live("keeps a reserve large enough for a checkpoint, even if a smaller one is configured", () =>
    Effect.gen(function*() {
      const directory = yield* temporaryDirectory
      const disk: DiskFunctions = { ...realDisk, freeBytes: () => Promise.resolve(100 * 1024 * 1024) }
      const { log } = yield* openDirectory({ directory, reserveBytes: 1000 }).pipe(Effect.provideService(Disk, disk))
      assert.strictEqual(yield* log.spaceLeft, 36 * 1024 * 1024)
    }))

  it.live("is the volume's free space minus the reserve", () =>
    Effect.gen(function*() {
      const directory = yield* temporaryDirectory
      const { log } = yield* openDirectory({ directory, reserveBytes: 0 })
      const free = yield* Effect.promise(() => statfs(directory)).pipe(
        Effect.map(({ bavail, bsize }) => bavail * bsize)
      )
      const left = yield* log.spaceLeft
      assert.isNotNull(left)
      // Other processes write to the same volume.
      assert.closeTo(left ?? 0, free, free / 2)
    }))

  it.live("is negative within the reserve, which is 256 MiB by default", () =>
    Effect.gen(function*() {
      const directory = yield* temporaryDirectory
      const disk: DiskFunctions = { ...realDisk, freeBytes: () => Promise.resolve(100 * 1024 * 1024) }
      const { log } = yield* openDirectory({ directory }).pipe(Effect.provideService(Disk, disk))
      assert.strictEqual(yield* log.spaceLeft, -156 * 1024 * 1024)
    }))

  it.live("fails if it cannot be read", () =>
    Effect.gen(function*() {
      const directory = yield* temporaryDirectory
      const disk: DiskFunctions = { ...realDisk, freeBytes: () => Promise.reject(new Error("no such volume")) }
      const { log } = yield* openDirectory({ directory }).pipe(Effect.provideService(Disk, disk))
      yield* expectFailure(log.spaceLeft, /free space .* no such volume/)
    }))
})
