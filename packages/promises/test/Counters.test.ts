import type * as Core from "@distkv/core"
import { assert, expectTypeOf, it } from "vitest"
import { type DistKv, type Entry, type IncrementOptions, Op, open, type TxnResult } from "../src/index.ts"
import { openForTest, rejection } from "./Stores.ts"

it("advanceTime ends a window", async () => {
  await using kv = await open({ memory: true, logLevel: "none" })
  const hit = () => kv.increment("n", { window: "1h" })
  assert.include(await hit(), { value: 1, endsInMs: 3_600_000 })
  await kv.advanceTime("1h")
  assert.include(await hit(), { value: 1, endsInMs: 3_600_000 })
  await kv.advanceTime("30m")
  const { endsInMs, value } = await hit()
  assert.strictEqual(value, 2)
  assert.closeTo(endsInMs!, 1_800_000, 300_000)
  await kv.advanceTime(endsInMs!)
  assert.strictEqual((await hit()).value, 1)
})

// fails-with: write-overtakes-a-sum
it("concurrent increments share a write, which later writes do not overtake, and which close awaits", async () => {
  const kv = await openForTest()
  const hit = () => kv.increment("n")
  const [a, b, , c, , d] = await Promise.all([
    hit(),
    hit(),
    kv.set("n", "7"),
    hit(),
    kv.delete("n"),
    hit(),
    kv.close({ timeout: "60s" })
  ])
  assert.deepStrictEqual([a.value, b.value, c.value, d.value, a.revision], [1, 2, 8, 1, b.revision])
})

it("a refused increment names its cause, and changes nothing", async () => {
  const kv = await openForTest()
  const { revision } = await kv.set("text", "x")
  const mistakes = [
    [{ by: 1.5 }, "by must be a whole number"],
    [{ by: "1" }, "by must be a whole number"],
    [{ by: null }, "by must be a whole number"],
    [{ by: 2 ** 53 }, "by must be a whole number"],
    [{ window: 0 }, "window must be more than 0"],
    [{ window: "soon" }, "is not a duration"],
    [{ ttl: "1m" }, 'unknown option "ttl"'],
    [5, "must be an object"]
  ] as ReadonlyArray<readonly [IncrementOptions, string]>
  const refuse = async (call: Promise<unknown>, cause: string) =>
    assert.include((await rejection("InvalidRequest", call)).message, cause)
  for (const [options, cause] of mistakes) {
    await refuse(kv.increment("n", options), cause)
    await refuse(kv.txn({ then: [Op.increment("n", options)] }), cause)
  }
  await refuse(kv.increment(""), "a key must be")
  await refuse(kv.txn({ then: [Op.increment("n"), Op.increment("text")] }), '"text" is not a safe integer')
  await refuse(kv.txn({ then: [Op.increment("n"), Op.increment("n")] }), "change each key only once")
  await refuse(kv.txn({ then: [{ set: { ...Op.increment("n").set, ttl: 5 } }] }), "no other options")
  assert.strictEqual((await rejection("Aborted", kv.increment("n", { signal: AbortSignal.abort() }))).applied, "no")
  assert.strictEqual((await kv.list()).revision, revision)
})

type GivenOp<Call extends (txn: never) => unknown> = Parameters<Call>[0] extends
  { then?: ReadonlyArray<infer O> | undefined } ? O : unknown

/** This and the next stop compiling if one of the released unions gains a member. */
const nameOperation = (op: Op | Core.Op): string => {
  if ("set" in op) return `set of ${op.set.value.length} bytes, for ${typeof op.set.ttl}`
  return "delete" in op || "deleteRange" in op || "get" in op || "list" in op ? "other" : op satisfies never
}

const readResponse = (response: (TxnResult | Core.TxnResult)["responses"][number] | Core.TxnResponse): unknown => {
  if (response === null) return null
  if ("value" in response) return response.key
  if ("created" in response || "deleted" in response) return response
  return "entries" in response ? response.more : response satisfies never
}

it("the released unions of operations and responses gain no member, and an increment has its own types", async () => {
  const kv = await openForTest()
  const { responses } = await kv.txn({ then: [Op.increment("n"), Op.set("k", ""), Op.get("n")] })
  expectTypeOf<GivenOp<DistKv["txn"]>>().toEqualTypeOf<Op>()
  expectTypeOf<GivenOp<Core.DistKv["Service"]["txn"]>>().toEqualTypeOf<Core.Op>()
  expectTypeOf(responses[0].value).toEqualTypeOf<number>()
  expectTypeOf(responses[1]).not.toHaveProperty("value")
  expectTypeOf(responses[2]).toEqualTypeOf<Entry | null>()
  assert.deepStrictEqual(responses[0], { created: true, value: 1, endsInMs: null })
  assert.deepStrictEqual([nameOperation(Op.get("n")), readResponse(responses[2])], ["other", "n"])
})
