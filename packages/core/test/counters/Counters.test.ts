/** Counters on the nodes of a simulated cluster. */
import { SimCluster } from "@distkv/simulator"
import { followersOf, leaderOf, set } from "@distkv/simulator/internal/calls"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { Counter, DistKv, type IncrementOptions } from "../../src/index.ts"

const most = Number.MAX_SAFE_INTEGER

/** Keys are swept with heartbeats, which are rare here. */
const start = () => {
  const cluster = SimCluster.make({ nodes: 3, settings: { electionTimeout: 3000, heartbeat: 600 } })
  const leader = leaderOf(cluster)
  const [follower] = followersOf(cluster)
  const run = <A, E>(effect: Effect.Effect<A, E, DistKv>): A => cluster.call(follower, effect)
  const add = (options?: IncrementOptions) => run(Counter.increment("n", options))
  return { cluster, leader, follower, run, add, kv: run(DistKv.use(Effect.succeed)) }
}

const addAtOnce = (calls: ReadonlyArray<IncrementOptions>) =>
  Effect.forEach(
    calls,
    (options) =>
      Effect.match(Counter.increment("n", options), { onSuccess: ({ value }) => value, onFailure: ({ _tag }) => _tag }),
    {
      concurrency: "unbounded"
    }
  )

describe("a counter", () => {
  // fails-with: increment-prolongs-its-window
  it("ends with the window of its first increment, also before it is swept", () => {
    const { add, cluster, kv, run } = start()
    let unswept = 0
    for (let i = 0; i < 4; i++) {
      assert.include(add({ window: 1000 }), { value: 1, endsInMs: 1000 })
      assert.strictEqual(run(kv.get("n")).version, 1)
      cluster.run(900)
      const late = add({ by: -3, window: i % 2 === 0 ? "1h" : undefined })
      assert.strictEqual(late.value, -2)
      assert.isBelow(late.endsInMs!, 250)
      cluster.run(late.endsInMs! + 15)
      const { revision } = run(kv.list({ consistency: "stale" }))
      unswept += run(kv.list({ atRevision: revision })).entries.length
    }
    assert.isAbove(unswept, 0)
    assert.include(add(), { value: 1, endsInMs: null })
  })

  it("keeps its lease, and its value when it gets a window", () => {
    const { add, kv, run } = start()
    const { id } = run(kv.leases.grant({ ttl: "1h" }))
    run(kv.set("n", "41", { lease: id }))
    assert.include(add(), { value: 42, endsInMs: null })
    assert.strictEqual(run(kv.get("n")).leaseId, id)
    assert.include(add({ by: 0, window: "1m" }), { value: 42, endsInMs: 60_000 })
    assert.isNull(run(kv.get("n")).leaseId)
  })

  it("refuses a value that is no counter", () => {
    const { run } = start()
    for (const value of ["", "x", "1.5", "01", "+1", "-0", "1e3", "1\n", "9007199254740992", "1".repeat(200_000)]) {
      run(set("n", value))
      assert.include(run(Effect.flip(Counter.increment("n"))).message, '"n" is not a safe integer')
    }
  })

  // fails-with: sum-hides-an-overflow, overflow-fails-a-whole-sum
  it("refuses only the calls that overflow", () => {
    const { run } = start()
    run(set("n", `${most - 2}`))
    assert.deepStrictEqual(run(addAtOnce([{}, {}, {}])), [most - 1, most, "InvalidRequest"])
    assert.deepStrictEqual(run(addAtOnce([{}, { by: -1 }])), ["InvalidRequest", most - 1])
    assert.deepStrictEqual(run(addAtOnce([{ by: -most }, { by: 1 - most }])), [-1, -most])
  })
})

describe("an increment", () => {
  // fails-with: window-ends-early
  it("never begins a window early, whenever the clock was last logged", () => {
    const { add, cluster, run } = start()
    for (const ms of [1, 3, 5, 50]) {
      run(Counter.increment("other"))
      cluster.run(ms)
      const began = cluster.now
      assert.strictEqual(add({ window: 100 }).value, 1)
      cluster.run(began + 97 - cluster.now)
      assert.strictEqual(add({ window: 100 }).value, 2)
      cluster.run(100)
    }
  })

  // fails-with: sum-ignores-the-window
  it("shares a write with its neighbours that have the same window", () => {
    const { add, run } = start()
    const { revision } = add()
    assert.deepStrictEqual(run(addAtOnce([{}, { by: 0 }, { by: 5 }, { window: "1m" }, { window: 60_000 }])), [
      2,
      2,
      7,
      8,
      9
    ])
    const last = add()
    assert.strictEqual(last.revision, revision + 3)
    assert.isNotNull(last.endsInMs)
  })

  it("is answered although the first caller of its sum was interrupted", () => {
    const first = Effect.raceFirst(Counter.increment("n"), Effect.void)
    assert.strictEqual(start().run(Effect.andThen(first, Counter.increment("n"))).value, 2)
  })

  // fails-with: repeated-increment-reads-the-present
  it("that is repeated gets its first answer, also in a later window and from another leader", () => {
    const { add, cluster, kv, leader, run } = start()
    const options = { window: 1000, idempotencyKey: { ...run(kv.openSession()), sequence: 1 }, timeout: 60_000 }
    add({ window: 1000 })
    cluster.run(500)
    const first = cluster.call(leader, Counter.increment("n", options))
    cluster.run(2000)
    add({ by: 10, window: "1h" })
    cluster.crash(leader)
    assert.deepStrictEqual(add(options), first)
    assert.strictEqual(add().value, 11)
  })
})
