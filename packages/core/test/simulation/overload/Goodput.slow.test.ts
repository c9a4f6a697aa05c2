/** I226: a key or a lock that gets more calls than it can serve keeps serving at about its full rate. */
import { assert, it } from "@effect/vitest"
import { calls, Load } from "./Load.ts"

/** So many callers on each node keep the key or the lock busy. */
const callers = { transaction: 2, listing: 2, update: 5, lock: 3, semaphore: 12 }

it.each<[keyof typeof calls, workMs: number, linkMs: number, nodes: number, factor: number, limitMs: number]>([
  ["transaction", 1, 2, 1, 10, 200],
  ["transaction", 25, 1, 1, 3, 600],
  ["transaction", 1, 20, 3, 10, 1500],
  ["transaction", 200, 20, 3, 3, 3000],
  ["listing", 25, 1, 1, 10, 600],
  ["listing", 100, 20, 3, 3, 2000],
  ["update", 25, 1, 1, 10, 600],
  ["update", 200, 20, 1, 3, 3000],
  ["lock", 1, 2, 1, 3, 200],
  ["lock", 1, 20, 3, 3, 1500],
  ["lock", 200, 20, 1, 10, 2000],
  ["semaphore", 25, 5, 1, 3, 400]
])("%s of %i ms, over links of %i ms, on %i nodes, at %i times the capacity", (...row) => {
  const [kind, workMs, linkMs, nodes, factor, limitMs] = row
  const load = new Load(linkMs, nodes)
  const isLock = kind === "lock" || kind === "semaphore"
  const capacity = load.measureCapacity(calls[kind](workMs, 60_000), callers[kind], 8 * callers[kind])
  const soldBefore = load.readSold()
  const call = calls[kind](workMs, limitMs)
  const ends = load.offer(call, factor * capacity, 4 * limitMs)
  const count = (tag: string, from = 0, to = Infinity): number =>
    ends.filter((end) => end.tag === tag && end.at >= from && end.at < to).length

  // The queue has reached its full length by the second half.
  const goodput = count("success", 2 * limitMs, 4 * limitMs) / (2 * limitMs)
  // A collapse leaves almost nothing. The bound allows for the chance in a few dozen successes.
  assert.isAtLeast(goodput / capacity, 0.6)
  const [succeeded, unknown] = [count("success"), count("OutcomeUnknown")]
  assert.strictEqual(succeeded + unknown + count(isLock ? "LockTimeout" : "DeadlineExceeded"), ends.length)
  assert.isAtMost(unknown, Math.ceil(ends.length / 100))
  for (const { tookMs } of ends.filter(({ tag }) => tag === "LockTimeout")) {
    assert.isAtLeast(tookMs, limitMs)
    assert.isAtMost(tookMs, 1.5 * limitMs + 10 * linkMs)
  }
  if (!isLock) {
    const sold = load.readSold() - soldBefore
    assert.isAtLeast(sold, succeeded)
    assert.isAtMost(sold, succeeded + unknown, "a refused call has had an effect")
  }
  for (const id of load.nodes) load.cluster.call(id, call)
})

it("updates recover from an outage that was longer than their timeout", () => {
  const load = new Load(20, 1)
  const { cluster, nodes } = load
  cluster.isolate(nodes[0]!)
  cluster.world.after(1500, () => cluster.heal())
  const ends = load.offer(calls.update(0, 1000), 0.1, 4000)
  assert.deepStrictEqual(new Set(ends.filter(({ at }) => at > 3000).map(({ tag }) => tag)), new Set(["success"]))
})
