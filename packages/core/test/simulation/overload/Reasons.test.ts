/** A refusal names its reason, and the node of its caller counts it once. */
import { DistKv } from "@distkv/core"
import { SimCluster } from "@distkv/simulator"
import { followersOf, leaderOf, set } from "@distkv/simulator/internal/calls"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"

/** Makes two writes at once, of which the leader has room for one. Returns the reason that the second is given. */
const findReason = (cluster: SimCluster, id: string): string | undefined => {
  cluster.call(id, set("warm", "up"))
  const writes = [set("a", "x".repeat(800)), Effect.flip(set("b", "x".repeat(800)))] as const
  const [, error] = cluster.call(id, Effect.all(writes, { concurrency: 2 }))
  return error._tag === "Overloaded" ? error.reason : error._tag
}

const listCounts = (cluster: SimCluster, id: string) =>
  Object.entries(cluster.call(id, DistKv.use((kv) => kv.metrics)).overloadedBy!).filter(([, count]) => count > 0)

const settings = { limits: { uncommittedBytes: 1000 } }

// fails-with: late-refusals-are-not-counted
it("a refusal of the leader is counted where the call was made", () => {
  const cluster = SimCluster.make({ settings })
  const [leader, [follower]] = [leaderOf(cluster), followersOf(cluster)]
  assert.deepStrictEqual([findReason(cluster, follower), listCounts(cluster, leader)], ["limit", []])
  assert.deepStrictEqual(listCounts(cluster, follower), [["limit", 1]])
  assert.deepStrictEqual([findReason(cluster, leader), listCounts(cluster, leader)], ["limit", [["limit", 1]]])
})
