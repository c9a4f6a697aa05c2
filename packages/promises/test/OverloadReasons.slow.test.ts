/** A refusal has its reason in the error and in the metrics, on every kind of store. */
import { setMaxListeners } from "node:events"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { assert, it, onTestFinished, vi } from "vitest"
import { connect, DistKvError, open } from "../src/index.ts"
import { forEachKind } from "./Kinds.ts"

const toReason = (error: unknown): unknown =>
  error instanceof DistKvError && error.code === "Overloaded" ? error.reason : error

forEachKind(
  (store, kind) =>
    it("a burst beyond a limit is refused with that reason", { timeout: 120_000 }, async () => {
      const kv = store()
      await kv.set("warm", "up", { timeout: "1m" })
      const ends = await Promise.allSettled(
        Array.from({ length: 200 }, (_, i) => kv.set(`k${i}`, "v", { timeout: "1m" }))
      )
      const reasons = ends.flatMap((end) => end.status === "fulfilled" ? [] : toReason(end.reason))
      assert.deepStrictEqual([...new Set(reasons)], ["limit"])
      const { overloaded, overloadedBy } = await kv.metrics()
      assert.strictEqual(overloadedBy?.limit, overloaded)
      // A client may try a refused call on a further connection, and the node counts each attempt.
      if (["disk", "thread"].includes(kind)) assert.strictEqual(overloaded, reasons.length)
      else assert.isAtLeast(overloaded, reasons.length)
      const expectInText = async (count: typeof overloaded): Promise<void> => {
        const text = await kv.metrics({ format: "prometheus" })
        assert.include(text, `distkv_overload_reasons_total{reason="limit"} ${count}\n`)
      }
      // Over HTTP, the two readings are repeated, because such an attempt may still arrive between them.
      if (kind === "HTTP") await vi.waitFor(async () => expectInText((await kv.metrics()).overloaded), 30_000)
      else await expectInText(overloaded)
    }),
  undefined,
  { settings: { limits: { pendingWrites: 2 } } }
)

const blockEventLoop = (ms: number): void => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)

// fails-with: shed-locks-are-not-counted, shed-locks-have-no-reason
forEachKind((store) =>
  it("the locks that a busy process sheds are in its metrics", { timeout: 120_000 }, async () => {
    const kv = store()
    const [first, others] = [new AbortController(), new AbortController()]
    setMaxListeners(0, others.signal)
    // All this happens in one turn, so that no lock is answered. The first one ends late, as in a flood.
    const flood = Array.from(
      { length: 1100 },
      (_, i) => kv.withLock(`flood-${i}`, () => {}, { signal: (i === 0 ? first : others).signal, timeout: "1m" })
    )
    blockEventLoop(600)
    first.abort()
    const excess = [kv.withLock("a", () => {}, { timeout: 10 }), kv.tryLock("b", { timeout: 10 })]
    blockEventLoop(10)
    others.abort()
    const [ends] = await Promise.all([Promise.allSettled(excess), Promise.allSettled(flood)])
    assert.deepStrictEqual(ends.map((end) => end.status === "rejected" && toReason(end.reason)), ["load", "load"])
    // Over HTTP, the flood's connections can keep a further one waiting for longer than `metrics` does.
    const [metrics, text] = await vi.waitFor(
      async () => [await kv.metrics(), await kv.metrics({ format: "prometheus" })] as const,
      90_000
    )
    assert.strictEqual(metrics.overloadedBy?.load, 2)
    assert.include(text, `distkv_overload_reasons_total{reason="load"} 2\n`)
  })
)

it("the writes that a client could not send are in its metrics", { timeout: 120_000 }, async () => {
  const dataDir = mkdtempSync(join(tmpdir(), "distkv-refusals-"))
  onTestFinished(() => rmSync(dataDir, { recursive: true }))
  await using node = await open({ dataDir, http: { port: 0 }, logLevel: "none" })
  await using kv = await connect({ endpoints: [node.url!], webSocket: false, logLevel: "none" })
  await kv.set("warm", "up", { timeout: "1m" })
  // Over HTTP, each write to one key waits for the answer to the one before it.
  const ends = await Promise.allSettled(Array.from({ length: 3000 }, () => kv.set("one", "v", { timeout: 300 })))
  const refused = ends.filter((end) => end.status === "rejected" && typeof toReason(end.reason) === "string").length
  assert.isAbove(refused, 0)
  const { overloaded, overloadedBy } = await kv.metrics()
  assert.isAtLeast(overloaded, refused)
  assert.isAtLeast(overloadedBy!.limit + overloadedBy!.load, refused)
})
