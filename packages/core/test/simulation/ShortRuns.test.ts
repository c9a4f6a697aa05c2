/** A time to live passes over restarts of the whole cluster, however short its runs are. */
import { assert, describe, it } from "@effect/vitest"
import { DistKv } from "../../src/DistKv.ts"
import { SimCluster } from "../../src/testing/world/SimCluster.ts"
import { leaderOf, set } from "./calls.ts"

const ttl = 60_000
const runs = 4

/** Runs a cluster several times for `runMs`. Returns how much of a key's time has passed. */
const timePassed = (nodes: number, runMs: number, end: (cluster: SimCluster, id: string) => void): number => {
  const cluster = SimCluster.make({ nodes })
  cluster.call(leaderOf(cluster), set("k", "", { ttl }))
  for (let run = 0; run < runs; run++) {
    cluster.run(runMs)
    for (const id of new Set([leaderOf(cluster), ...cluster.ids])) end(cluster, id)
    for (const id of cluster.ids) cluster.restart(id)
    cluster.until("a leader serves", () => cluster.leaderServes())
  }
  cluster.check()
  return ttl - cluster.call(leaderOf(cluster), DistKv.use((kv) => kv.get("k"))).expiresInMs!
}

describe("a time to live", () => {
  for (const nodes of [1, 3]) {
    it(`loses no time at a graceful close of ${nodes} node(s)`, () => {
      // A new leader's clock starts within a heartbeat.
      assert.isAbove(timePassed(nodes, 700, (cluster, id) => cluster.close(id)), runs * (700 - 150))
    })
  }

  it("loses less than half of a run that ends with a crash", () => {
    assert.isAbove(timePassed(1, 3500, (cluster, id) => cluster.crash(id)), runs * 3500 / 2)
  })
})
