/** A refusal has its reason in the error and in the metrics, on every kind of store. */
import { assert, it } from "vitest"
import { DistKvError } from "../src/index.ts"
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
      const text = await kv.metrics({ format: "prometheus" })
      assert.include(text, `distkv_overload_reasons_total{reason="limit"} ${overloaded}\n`)
    }),
  undefined,
  { settings: { limits: { pendingWrites: 2 } } }
)
