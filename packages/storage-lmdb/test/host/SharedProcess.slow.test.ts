import { fileSystem } from "@distkv/files/internal"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { setImmediate as nextTurn } from "node:timers/promises"
import { onTestFinished, vi } from "vitest"
import { MarkFile } from "../../src/directory/MarkFile.ts"
import { watched } from "../../src/io/CommitWatch.ts"
import { FailStop } from "../../src/io/Failure.ts"
import { hardState, noOps, openDirectory, someIdentity, temporaryDirectory } from "../directories.ts"

it("a commit that needs many turns of a blocked event loop is not stuck", async () => {
  const commit = async (): Promise<void> => {
    for (let turn = 0; turn < 30; turn++) {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 15)
      await nextTurn()
    }
  }
  const failStop = new FailStop()
  await watched("log", commit(), 100, failStop)
  assert.isNull(failStop.failure)
})

it.live("a mark that hangs stops the store, and keeps the directory locked", () =>
  Effect.gen(function*() {
    onTestFinished(() => void vi.restoreAllMocks())
    const [directory, keep] = [yield* temporaryDirectory, vi.fn<() => void>()]
    yield* Effect.scoped(Effect.gen(function*() {
      const { log } = yield* openDirectory({ directory, log: "segments", commitTimeout: 2000, lock: { keep } })
      yield* log.saveIdentity(someIdentity)
      vi.spyOn(MarkFile.prototype, "write").mockReturnValue(new Promise(() => undefined))
      const { message } = yield* Effect.flip(log.write({ hardState: hardState(1, "n1"), entries: [] }))
      assert.match(message, /the mark .* the disk is stuck/)
    }))
    assert.isNotEmpty(keep.mock.calls)
  }))

it.live("a log takes votes and entries while no file can be opened, and has them after a restart", () =>
  Effect.gen(function*() {
    onTestFinished(() => void vi.restoreAllMocks())
    const open = openDirectory({ directory: yield* temporaryDirectory, log: "segments", segmentBytes: 65_536 })
    const refusal = Object.assign(new Error("too many open files"), { code: "EMFILE" })
    yield* Effect.scoped(Effect.flatMap(open, ({ log }) => log.saveIdentity(someIdentity)))
    yield* Effect.scoped(Effect.gen(function*() {
      const { log } = yield* open
      const opening = vi.spyOn(fileSystem, "open").mockRejectedValue(refusal)
      for (let term = 1; term <= 20; term++) {
        if (term === 17) opening.mockRestore()
        yield* log.write({ hardState: hardState(term, "n1"), entries: noOps(term, 2000 * term - 1999, 2000 * term) })
      }
      vi.spyOn(fileSystem, "rename").mockRejectedValueOnce(refusal)
      yield* log.saveIdentity(someIdentity)
    }))
    assert.strictEqual((yield* (yield* open).log.recover).last, 40_000)
  }))
