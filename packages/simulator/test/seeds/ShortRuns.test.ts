/** A time to live passes over restarts of the whole cluster, however short its runs are. */
import { DistKv } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { leaderOf, set } from "../../src/calls.ts"
import { SimCluster } from "../../src/world/SimCluster.ts"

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

  it("loses no time at a close while the disk is busy with an earlier entry", () => {
    const cluster = SimCluster.make({ nodes: 1, settings: { electionTimeout: "2 seconds" } })
    const id = leaderOf(cluster)
    const node = cluster.node(id)
    cluster.call(id, set("k", "", { ttl }))
    cluster.run(900)
    node.disk.logDevice.hang()
    // The clock is logged after a second.
    cluster.run(900)
    node.close()
    cluster.run(500)
    node.disk.logDevice.resume()
    cluster.until("the node has closed", () => !node.isRunning)
    cluster.restart(id)
    cluster.until("it leads", () => cluster.leaderServes())
    assert.isBelow(cluster.call(id, DistKv.use((kv) => kv.get("k"))).expiresInMs!, ttl - 1600)
  })

  it("loses less than half of a run that ends with a crash", () => {
    assert.isAbove(timePassed(1, 3500, (cluster, id) => cluster.crash(id)), runs * 3500 / 2)
  })
})
