/** When a node makes checkpoints, and fibers that wait for a change of an idle node. */
import { SimCluster } from "@distkv/simulator"
import { followersOf, leaderOf, set } from "@distkv/simulator/internal/calls"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { DistKv } from "../../src/DistKv.ts"
import { directCalls } from "../../src/service/backend/PublicParts.ts"

describe("a busy node", () => {
  it("makes a checkpoint every five seconds, and one as soon as the writes pause", () => {
    const cluster = SimCluster.make({
      nodes: 1,
      settings: { checkpointInterval: "1 second", limits: { logEntries: 100 } }
    })
    const leader = leaderOf(cluster)
    const count = () => cluster.call(leader, Effect.flatMap(DistKv, (kv) => kv.metrics)).checkpoints
    cluster.run(2000)
    const before = count()
    cluster.fork(leader, Effect.timeout(Effect.forever(Effect.delay(set("k", "v"), 5)), 7000))
    const counts = [4500, 1000, 1400, 400].map((ms) => {
      cluster.run(ms)
      return count() - before
    })
    assert.deepStrictEqual(counts, [0, 1, 1, 2])
  })

  it("makes one every ten seconds while small writes trickle in, and one soon after the last", () => {
    const cluster = SimCluster.make({ nodes: 1, settings: { checkpointInterval: "1 second" } })
    const leader = leaderOf(cluster)
    const count = () => cluster.call(leader, Effect.flatMap(DistKv, (kv) => kv.metrics)).checkpoints
    cluster.run(2000)
    const before = count()
    cluster.fork(leader, Effect.timeout(Effect.forever(Effect.delay(set("k", "v"), 200)), 13_000))
    const counts = [9500, 1500, 2000, 800].map((ms) => {
      cluster.run(ms)
      return count() - before
    })
    assert.deepStrictEqual(counts, [0, 1, 1, 2])
  })

  it("makes one earlier after 4,000 entries", () => {
    const cluster = SimCluster.make({ nodes: 1, settings: { checkpointInterval: "1 second" } })
    const leader = leaderOf(cluster)
    const count = () => cluster.call(leader, Effect.flatMap(DistKv, (kv) => kv.metrics)).checkpoints
    cluster.run(2000)
    const before = count()
    const burst = Effect.all(Array.from({ length: 30 }, () => set("k", "v")), { concurrency: "unbounded" })
    cluster.fork(leader, Effect.forever(Effect.andThen(Effect.forkChild(burst), Effect.sleep(15))))
    const counts = [1800, 600].map((ms) => {
      cluster.run(ms)
      return count() - before
    })
    assert.deepStrictEqual(counts, [0, 1])
  })
})

describe("an idle node", () => {
  it("makes no checkpoints, and one within the interval after a write", () => {
    const cluster = SimCluster.make({ nodes: 3, settings: { checkpointInterval: "1 second" } })
    const counts = () =>
      cluster.ids.map((id) => cluster.call(id, Effect.flatMap(DistKv, (kv) => kv.metrics)).checkpoints)
    const leader = leaderOf(cluster)
    cluster.run(5000)
    const before = counts()
    cluster.run(5000)
    assert.deepStrictEqual(counts(), before)
    cluster.call(leader, set("k", "v"))
    cluster.run(1300)
    assert.deepStrictEqual(counts(), before.map((count) => count + 1))
  })

  it("reports the loss of its leader, but not a write", () => {
    const cluster = SimCluster.make({ nodes: 3 })
    const leader = leaderOf(cluster)
    cluster.run(1000)
    const change = cluster.fork(followersOf(cluster)[0], Effect.flatMap(DistKv, (kv) => directCalls(kv)!.nextChange()))
    cluster.call(leader, set("k", "v"))
    cluster.run(1000)
    assert.isUndefined(change.pollUnsafe())
    cluster.crash(leader)
    cluster.until("the report", () => change.pollUnsafe() !== undefined)
    assert.deepStrictEqual(change.pollUnsafe(), Exit.void)
  })
})
