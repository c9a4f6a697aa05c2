/** The order in which a cluster refuses writes as its disks fill. */
import { JobQueue } from "@distkv/jobs"
import { SimCluster } from "@distkv/simulator"
import { followersOf, leaderOf, set, tagOf } from "@distkv/simulator/internal/calls"
import { assert, it } from "@effect/vitest"
import { Effect, Exit, Schema } from "effect"
import { withCacheMark } from "../../../src/formats/CacheMark.ts"
import { DistKv, Op } from "../../../src/index.ts"

type Write = (n: number) => Effect.Effect<unknown, { readonly _tag: string }, DistKv>

const MiB = 1024 * 1024
/** A hundredth of the quota. */
const value = "v".repeat(MiB / 8)
const quotaBytes = 100 * value.length

const cache: Write = (n) => set(`c${n}`, withCacheMark(value))
const cacheInTxn: Write = (n) =>
  Effect.flatMap(DistKv, (kv) => kv.txn({ then: [Op.set(`c${n}`, withCacheMark(value))] }))
const addJob: Write = () => Effect.flatMap(JobQueue.make("q", Schema.String), (queue) => queue.add(value))
const setKey: Write = (n) => set(`k${n}`, value)

const begin = (limited: "all" | "leader" | "followers" = "all") => {
  const cluster = SimCluster.make({ nodes: 3 })
  const size = { bytes: 1000 * MiB, reserveBytes: 16 * MiB }
  for (const { disk } of cluster.nodes.values()) disk.volume.size = size
  const leader = leaderOf(cluster)
  const followers = followersOf(cluster)
  for (const id of { all: cluster.ids, leader: [leader], followers }[limited]) {
    cluster.node(id).disk.volume.size = { ...size, quotaBytes }
  }
  cluster.run(1500)
  /** Sends writes at once through a follower, and returns how many were accepted. */
  const burst = (count: number, write: Write): number => {
    const writes = Array.from({ length: count }, (_, n) => Effect.exit(write(n)))
    const ends = cluster.call(followers[0], Effect.all(writes, { concurrency: "unbounded" }))
    for (const end of ends) assert.include(["success", "StorageFull"], tagOf(end))
    return ends.filter(Exit.isSuccess).length
  }
  return { burst, cluster, leader }
}

it("refuses cache entries at four fifths, new jobs at nine tenths, and other keys last", () => {
  const { burst } = begin()
  const cached = burst(120, cache)
  assert.closeTo(cached, 80, 2)
  assert.strictEqual(burst(1, cacheInTxn), 0)
  assert.closeTo(cached + burst(30, addJob), 90, 2)
  assert.strictEqual(burst(7, setKey), 7)
})

it("cuts the history instead of refusing a cache that replaces its entries", () => {
  assert.strictEqual(begin().burst(150, (n) => cache(n % 50)), 150)
})

it("takes cache entries again after the cache was cleared", () => {
  const { burst, cluster, leader } = begin()
  burst(90, cache)
  cluster.call(leader, Effect.flatMap(DistKv, (kv) => kv.deleteRange({ prefix: "c" })))
  cluster.run(1500)
  assert.strictEqual(burst(40, cache), 40)
})

it("keeps room on small followers", () => {
  const { burst, cluster } = begin("followers")
  let cached = 0
  for (let round = 0; round < 20; round++) {
    cached += burst(5, (n) => cache(5 * round + n))
    cluster.run(1500)
  }
  assert.closeTo(cached, 80, 5)
})

it("refuses nothing early for a small leader, which can hand over", () => {
  assert.strictEqual(begin("leader").burst(95, cache), 95)
})
