import { assert, it } from "vitest"
import { ask } from "./dashboard/Calls.ts"
import { makeDirectory, openForTest, quick } from "./Stores.ts"

interface Counters {
  readonly calls: Readonly<Record<"read" | "write", ReadonlyArray<number>>>
  readonly startedWith: string
}

const sum = (counts: ReadonlyArray<number>): number => counts.reduce((a, b) => a + b)

it.each([false, true])("the dashboard and the metrics count embedded calls (thread: %s)", async (thread) => {
  const kv = await openForTest({ ...quick, dataDir: makeDirectory(), http: { port: 0 }, thread })
  const readCounters = async () => await (await fetch(`${kv.url}/dashboard/counters`)).json() as Counters
  const before = await readCounters()
  await kv.set("key", "1")
  await kv.delete("key")
  for (let i = 0; i < 100; i++) {
    await Promise.all([kv.get("key"), kv.get("key", { consistency: "stale" }), kv.list({ prefix: "" })])
  }
  const { calls, startedWith } = await readCounters()
  assert.strictEqual(sum(calls.write) - sum(before.calls.write), 2)
  // The server may read too, to check its tokens.
  assert.isAtLeast(sum(calls.read) - sum(before.calls.read), 300)
  assert.strictEqual(startedWith, "options")
  const page = await (await fetch(`${kv.url}/metrics`)).text()
  assert.include(page, `distkv_kv_call_duration_seconds_count{op="write"} ${sum(calls.write)}\n`)
  assert.isAbove(Number(/^distkv_kv_call_duration_seconds_sum\{op="write"\} (.*)$/m.exec(page)?.[1]), 0)
  const mounted: Counters = await ask(kv.dashboard({ authorize: () => true }), "GET dashboard/counters")
  assert.deepStrictEqual(mounted.calls.write, calls.write)
}, 60_000)
