/** Fibers that wait for a change of an idle node. */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { DistKv } from "../../src/DistKv.ts"
import { directCalls } from "../../src/service/backend/PublicParts.ts"
import { SimCluster } from "../../src/testing/world/SimCluster.ts"
import { followersOf, leaderOf, set } from "./calls.ts"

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
