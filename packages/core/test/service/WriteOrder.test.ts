/** Writes that the callers of one node make to one key take effect in their order. */
import { SimCluster } from "@distkv/simulator"
import { followersOf, leaderOf, set } from "@distkv/simulator/internal/calls"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { DistKv } from "../../src/DistKv.ts"
import { Op } from "../../src/Txn.ts"

const isInOrder = (cluster: SimCluster, id: string, writes: ReadonlyArray<ReturnType<typeof set>>): boolean => {
  const revisions = cluster.call(id, Effect.all(writes, { concurrency: "unbounded" })).map(({ revision }) => revision)
  return revisions.every((revision, i) => revision > (revisions[i - 1] ?? 0))
}

// fails-with: forwarded-write-overtakes
it("a follower forwards no small write past a large one that waits for the window", () => {
  const cluster = SimCluster.make({ nodes: 3, seed: 1, settings: { limits: { inflightBytes: 100_000 } } })
  leaderOf(cluster)
  const writes = [60_000, 60_000, 1, 60_000, 1].map((size) => set("k", "x".repeat(size)))
  assert.isTrue(isInOrder(cluster, followersOf(cluster)[0], writes))
})

it("a write with an idempotency key stays behind one that waits for the follower's session", () => {
  const cluster = SimCluster.make({ nodes: 3, seed: 1 })
  const { session } = cluster.call(leaderOf(cluster), DistKv.use((kv) => kv.openSession()))
  const writes = [
    set("k", "1"),
    set("k", "2", { idempotencyKey: { session, sequence: 1 } })
  ]
  assert.isTrue(isInOrder(cluster, followersOf(cluster)[0], writes))
})

// fails-with: write-overtakes-a-parked-one
it("a write stays behind one with a ttl, for which a new leader must first learn the time", () => {
  const cluster = SimCluster.make({ nodes: 1, seed: 1 })
  const id = leaderOf(cluster)
  cluster.call(id, set("k", "0", { ttl: "1h" }))
  cluster.node(id).crash()
  cluster.node(id).start()
  cluster.until("the start", () => cluster.node(id).services !== null)
  assert.isTrue(isInOrder(cluster, id, [set("k", "1", { ttl: "1h" }), set("k", "2")]))
})

// fails-with: revocation-overtakes-a-measured-txn
it("a revocation stays behind a txn whose reads of the past are still being measured", () => {
  const cluster = SimCluster.make({ nodes: 3, seed: 1 })
  const leader = leaderOf(cluster)
  const kv = cluster.call(leader, Effect.service(DistKv))
  const { id } = cluster.call(leader, kv.leases.grant({ ttl: "1m" }))
  const { revision } = cluster.call(leader, kv.set("holder", "me", { lease: id }))
  const write = kv.txn({ then: [Op.set("document", "v"), Op.get("holder", { atRevision: revision })] })
  const [written, revoked] = cluster.call(leader, Effect.all([write, kv.leases.revoke(id)], { concurrency: 2 }))
  assert.isBelow(written.revision, revoked.revision)
})
