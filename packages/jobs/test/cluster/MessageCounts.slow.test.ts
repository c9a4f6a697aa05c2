/** The messages that ordinary loads take, with default settings and callers on all nodes. */
import type { DistKv } from "@distkv/core"
import { clockGrainMs } from "@distkv/core/internal/simulator"
import { SimCluster } from "@distkv/simulator"
import { defaultTiming, followersOf, get, leaderOf, record, set } from "@distkv/simulator/internal/calls"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { Shop } from "../queues/Shop.ts"

const seconds = 3

const countIdle = (cluster: SimCluster): number => {
  cluster.run(4000)
  const packets = record(cluster)
  cluster.run(seconds * 1000)
  return packets.length
}

/** The messages for each call, beyond those of an idle cluster. */
const countPerCall = (
  cluster: SimCluster,
  perSecond: number,
  call: Effect.Effect<unknown, unknown, DistKv>
): number => {
  for (const id of cluster.ids) cluster.call(id, call)
  const idle = countIdle(cluster)
  const [packets, began, calls] = [record(cluster), cluster.now, seconds * perSecond]
  for (let n = 1; n <= calls; n++) {
    cluster.call(cluster.ids[n % cluster.ids.length]!, call)
    cluster.run(Math.max(0, began + n * 1000 / perSecond - cluster.now))
  }
  return (packets.length - idle) / calls
}

const start = (seed = 1, settings = {}): SimCluster => {
  const cluster = SimCluster.make({ seed, settings: { ...defaultTiming, ...settings } })
  cluster.call(leaderOf(cluster), set("k", "v"))
  return cluster
}

describe("three voters", () => {
  // fails-with: commits-are-acknowledged, known-outcomes-are-sent, nothing-is-deferred
  it("take at most 4 messages for a lone write", () => {
    assert.isAtMost(countPerCall(start(), 50, set("k", "v")), 3.7)
  })

  it("take at most 2.5 messages for a lone read", () => {
    assert.isAtMost(countPerCall(start(), 200, get("k")), 2.5)
  })

  it("take at most 15 messages for a lone job", () => {
    const shop = new Shop({}, { settings: defaultTiming })
    for (const id of shop.cluster.ids) shop.work(id, () => Effect.void, { leaseTtl: "30s" })
    assert.isAtMost(countPerCall(shop.cluster, 30, shop.use((queue) => queue.add(1))), 15)
    assert.lengthOf(shop.runs, 3 + 30 * seconds)
  })

  it("take at most 15 messages in an idle second, unless a heartbeat is set", () => {
    assert.isAtMost(countIdle(start()) / seconds, 15)
    assert.closeTo(countIdle(start(1, { heartbeat: 100 })) / seconds, 40, 2)
  })
})

describe("skipped heartbeats", () => {
  // fails-with: lost-heartbeats-wait
  it("cause no election on links that lose a fifth of their packets", () => {
    for (const seed of [1, 2, 3]) {
      const cluster = start(seed)
      const random = cluster.world.random.fork("loss")
      const packets = record(cluster, () => random.chance(0.2))
      cluster.run(120_000)
      assert.isEmpty(packets.filter(({ message }) => message._tag === "VoteRequest"))
    }
  })

  // fails-with: skipped-beats-delay-expiry
  it("do not delay the end of a key", () => {
    const cluster = start()
    cluster.run(4000)
    for (const ttl of [1000, 1100, 1200]) {
      cluster.call(followersOf(cluster)[0], set("short", "v", { ttl }))
      cluster.run(ttl + clockGrainMs + 130)
      assert.strictEqual(cluster.call(cluster.leader()!, Effect.flip(get("short")))._tag, "KeyNotFound")
    }
  })
})
