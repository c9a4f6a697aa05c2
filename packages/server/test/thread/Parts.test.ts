/** The parts that carry things between two threads, each by itself. */
import { StorageFailed } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Cause, Duration, Effect, Logger, Redacted } from "effect"
import * as path from "node:path"
import { pathToFileURL } from "node:url"
import { Worker } from "node:worker_threads"
import { selectExecArgv } from "../../src/options/ExecArgv.ts"
import { makeGateMemory, passGate, shutGateSync } from "../../src/thread/CommitGate.ts"
import { packFailure, unpackFailure } from "../../src/thread/Failures.ts"
import type { Report } from "../../src/thread/Messages.ts"
import { packPlan, unpack } from "../../src/thread/Options.ts"
import { maxWaitingReports, Reporter } from "../../src/thread/Reporter.ts"
import { findEntry } from "../../src/thread/Spawning.ts"

describe("another thread gets", () => {
  it.effect("options with their secrets and durations", () =>
    Effect.gen(function*() {
      const times = [Duration.nanos(1500n), Duration.seconds(2), Duration.infinity]
      const options = { secret: [Redacted.make("s")], times, list: ["secret", [1, 2]], none: null, absent: undefined }
      const copy = (unpack(structuredClone(yield* packPlan({ options }))) as { options: typeof options }).options
      assert.strictEqual(Redacted.value(copy.secret[0]!), "s")
      assert.deepStrictEqual(copy.times.map(Duration.toMillis), [0.0015, 2000, Infinity])
      assert.deepStrictEqual({ ...copy, secret: options.secret, times }, options)
    }))

  it("errors with their class and fields, and defects with their stack", () => {
    const cross = (cause: Cause.Cause<unknown>) => Cause.squash(unpackFailure(structuredClone(packFailure(cause)!)))
    const failed = cross(Cause.fail(new StorageFailed({ message: "torn", replaceNode: true, cause: new Error("EIO") })))
    assert.instanceOf(failed, StorageFailed)
    assert.deepStrictEqual([failed.message, failed.replaceNode, String(failed.cause)], ["torn", true, "Error: EIO"])
    const defect = Object.assign(new TypeError("bug"), { cause: () => 0 })
    assert.strictEqual((cross(Cause.die(defect)) as Error).stack, defect.stack)
  })

  it.effect("a limited number of log lines while it is blocked, and then hears of the others", () =>
    Effect.gen(function*() {
      const posted: Array<Report> = []
      const reporter = new Reporter({ postMessage: (report) => void posted.push(report) })
      const lines = Effect.replicateEffect(Effect.logInfo("line"), maxWaitingReports + 5, { discard: true })
      yield* Effect.provide(lines, Logger.layer([reporter.logger]))
      assert.lengthOf(posted, maxWaitingReports)
      reporter.taken()
      const last = posted.at(-1)
      assert.match(last?._tag === "Log" ? String(last.message) : "", /^5 log lines/)
    }))

  it("the options of Node that restrict it or find its modules", () => {
    const kept = ["-C", "edge", "--conditions=x", "--permission", "--allow-fs-read", "/srv", "--allow-addons"]
    const given = ["--import", "./otel.js", ...kept, "--input-type=module", "--max-old-space-size=64", "-e", "0"]
    assert.deepStrictEqual(selectExecArgv(given), kept)
  })
})

it.effect("a bundle without the thread's entry says how to get it", () =>
  Effect.gen(function*() {
    for (const url of [pathToFileURL(path.join(import.meta.dirname, "app.js")).href, undefined]) {
      assert.include((yield* Effect.flip(findEntry(url))).message, "mark distkv as external")
    }
  }))

it("an exit waits for the running commit of another thread, and lets no other begin", async () => {
  const [gate, done] = [makeGateMemory(), new Int32Array(new SharedArrayBuffer(4))]
  const module = new URL("../../src/thread/CommitGate.ts", import.meta.url).href
  const worker = new Worker(
    `const { parentPort, workerData: [gate, done] } = require("node:worker_threads")
    import("${module}").then(({ passGate }) => passGate(gate, async () => {
      parentPort.postMessage("begun")
      await new Promise((resolve) => setTimeout(resolve, 100))
      Atomics.store(done, 0, 1)
    }))`,
    { eval: true, execArgv: [], workerData: [gate, done] }
  )
  await new Promise((resolve, reject) => worker.once("message", resolve).once("error", reject))
  shutGateSync(gate)
  assert.strictEqual(Atomics.load(done, 0), 1)
  void passGate(gate, async () => void Atomics.store(done, 0, 2))
  assert.strictEqual(Atomics.load(done, 0), 1)
  await worker.terminate()
})
