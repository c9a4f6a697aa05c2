/** A follower that hears its leader, but applies nothing, because its disk is full. */
import { SimCluster } from "@distkv/simulator"
import { sampleToken } from "@distkv/simulator/internal"
import { followersOf, leaderOf, set, tagOf } from "@distkv/simulator/internal/calls"
import { assert, describe, it } from "@effect/vitest"
import { Effect, type Fiber, Stream } from "effect"
import { DistKv } from "../../../src/DistKv.ts"
import { accessOf } from "../../../src/service/access/Access.ts"
import { findNodeCalls } from "../../../src/service/backend/NodeCalls.ts"

const electionTimeout = 1000
const MiB = 1024 * 1024
const reserveBytes = 8 * MiB

interface Scene {
  readonly cluster: SimCluster
  readonly leader: string
  readonly follower: string
  /** Fills the follower's disk, and commits an entry that it has no room for. */
  readonly stall: () => void
  readonly free: () => void
}

const begin = (): Scene => {
  const cluster = SimCluster.make({ nodes: 3, settings: { electionTimeout, heartbeat: 100 } })
  for (const id of cluster.ids) cluster.node(id).disk.volume.size = { bytes: 1000 * MiB, reserveBytes }
  const leader = leaderOf(cluster)
  const [follower] = followersOf(cluster)
  const resize = (bytes: number): void => {
    cluster.node(follower).disk.volume.size = { bytes, reserveBytes }
    cluster.run(1500)
  }
  const stall = (): void => {
    resize(2 * MiB)
    cluster.call(leader, set("large", "v".repeat(MiB)))
    cluster.run(100)
    assert.isBelow(cluster.node(follower).disk.last, cluster.node(leader).disk.last)
  }
  return { cluster, leader, follower, stall, free: () => resize(1000 * MiB) }
}

const findEnd = (fiber: Fiber.Fiber<unknown, { readonly _tag: string }>): string | undefined => {
  const exit = fiber.pollUnsafe()
  return exit && tagOf(exit)
}

const watchRemotely = DistKv.use((kv) => Stream.runDrain(findNodeCalls(kv)!.watch({ key: "k" })))
const findShownLeader = DistKv.useSync((kv) => findNodeCalls(kv)!.summary().leader)

describe("a stalled follower", () => {
  it("ends the watches of remote clients after three election timeouts, and new ones at once", () => {
    const { cluster, follower, stall } = begin()
    const remote = cluster.fork(follower, watchRemotely)
    const local = cluster.fork(follower, DistKv.use((kv) => Stream.runDrain(kv.watch({ key: "k" }))))
    stall()
    cluster.run(2.5 * electionTimeout)
    assert.isUndefined(remote.pollUnsafe())
    cluster.run(electionTimeout)
    const later = cluster.fork(follower, watchRemotely)
    cluster.run(electionTimeout / 4)
    assert.deepStrictEqual([remote, later, local].map(findEnd), ["NoLeader", "NoLeader", undefined])
  })

  it("shows its servers no leader until it follows again", () => {
    const { cluster, follower, free, leader, stall } = begin()
    stall()
    cluster.run(4 * electionTimeout)
    assert.isNull(cluster.call(follower, findShownLeader))
    free()
    cluster.converge()
    assert.strictEqual(cluster.call(follower, findShownLeader), leader)
  })

  it("does not rely on a token that may have been revoked", () => {
    const { cluster, follower, leader, stall } = begin()
    const isCurrent = DistKv.useSync((kv) => accessOf(kv)!.known.isCurrent)
    cluster.call(leader, DistKv.use((kv) => accessOf(kv)!.tokens.create(sampleToken(1))))
    cluster.call(follower, DistKv.use((kv) => accessOf(kv)!.known.confirm("leader", 1000)))
    assert.isTrue(cluster.call(follower, isCurrent))
    stall()
    cluster.run(4 * electionTimeout)
    assert.isFalse(cluster.call(follower, isCurrent))
  })

  it("renews no leases, so that a waiter which cannot see its turn keeps nobody from a lock", () => {
    const { cluster, follower, leader, stall } = begin()
    const contenders = [leader, follower, leader].map((id) => {
      cluster.run(500)
      return cluster.fork(id, DistKv.use((kv) => kv.withLock("a", { ttl: 5000 })(Effect.sleep(5000))))
    })
    stall()
    cluster.run(20_000)
    assert.deepStrictEqual(contenders.map(findEnd), ["success", "LockLost", "success"])
  })
})

describe("a follower that is not stalled", () => {
  it("keeps its remote watches while nothing is written, under steady writes, and after a pause", () => {
    const { cluster, follower, leader } = begin()
    const remote = cluster.fork(follower, watchRemotely)
    cluster.run(5 * electionTimeout)
    cluster.fork(leader, Effect.forever(Effect.andThen(set("k", ""), Effect.sleep(20))))
    cluster.run(5 * electionTimeout)
    cluster.pause(follower)
    cluster.run(5 * electionTimeout)
    cluster.resume(follower)
    cluster.run(electionTimeout)
    assert.isUndefined(remote.pollUnsafe())
  })
})
