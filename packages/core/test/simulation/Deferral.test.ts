/** A busy leader, which sends at once only to as many followers as a quorum needs. */
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import type { DistKv } from "../../src/DistKv.ts"
import { batchMs, checkMs, maxDeferredBytes } from "../../src/raft/rules/Deferral.ts"
import { SimCluster } from "../../src/testing/world/SimCluster.ts"
import { followersOf, get, leaderOf, record, set } from "./calls.ts"

type Call = Effect.Effect<unknown, unknown, DistKv>

const startCluster = (nodes = 3) => {
  const cluster = SimCluster.make({ nodes })
  const leader = leaderOf(cluster)
  cluster.call(leader, set("k", "v"))
  /** Makes one call after the other, and returns the milliseconds of each. */
  const time = (call: Call, count: number, at = leader): ReadonlyArray<number> =>
    Array.from({ length: count }, () => {
      const began = cluster.now
      cluster.call(at, call)
      return cluster.now - began
    })
  /** The followers with the number of their appends during these calls, the most first. */
  const countAppends = (call: Call, count: number) => {
    const packets = record(cluster)
    time(call, count)
    const appends = packets.filter(({ message }) => message._tag === "AppendRequest")
    return cluster.ids.filter((id) => id !== leader)
      .map((id) => ({ id, appends: appends.filter(({ to }) => to === id).length }))
      .sort((a, b) => b.appends - a.appends)
  }
  return { cluster, leader, time, countAppends }
}

const mean = (values: ReadonlyArray<number>): number => values.reduce((sum, value) => sum + value) / values.length

const write = set("k", "v")
const calls: ReadonlyArray<readonly [string, Call]> = [["writes", write], ["reads", get("k")]]

describe("a busy leader", () => {
  it.each([3, 5])("of %i nodes sends every write to a quorum, and batches to the others", (nodes) => {
    const { countAppends, time } = startCluster(nodes)
    time(write, 50)
    const counts = countAppends(write, 200).map(({ appends }) => appends)
    const needed = (nodes - 1) / 2
    assert.isAtMost(counts.reduce((sum, count) => sum + count), 200 * needed + 60 * needed)
    assert.isAbove(counts.at(-1)!, 0)
  })

  it.each(calls)("delays %s once, by at most two checks, if the follower that gets them hangs", (_, call) => {
    const { cluster, countAppends, time } = startCluster()
    const before = time(call, 50)
    const usual = Math.max(...before)
    let counts = countAppends(call, 1)
    // A batch or a heartbeat goes to both.
    for (let i = 0; i < 3 && counts[1]!.appends > 0; i++) counts = countAppends(call, 1)
    cluster.pause(counts[0]!.id)
    const times = time(call, 21)
    assert.isAbove(times[0]!, usual)
    assert.isAtMost(times[0]!, 2 * checkMs + 2 * usual)
    assert.isAtMost(mean(times.slice(1)), 1.5 * mean(before))
  })

  it.each([0, 1])("prefers the follower with the faster link (%i is slow)", (slow) => {
    const { cluster, leader, time } = startCluster()
    const usual = Math.max(...time(write, 50))
    cluster.network.slow(leader, followersOf(cluster)[slow]!, 3 * checkMs)
    time(write, 20)
    assert.isAtMost(Math.max(...time(write, 100)), 2 * usual)
  })

  it("leaves no follower further behind than a batch", () => {
    const { cluster, leader, time } = startCluster()
    const last = (id: string) => cluster.view.node(cluster.node(id).id).log.length
    const written: Array<readonly [at: number, last: number]> = []
    for (let i = 0; i < 300; i++) {
      time(write, 1)
      written.push([cluster.now, last(leader)])
      const due = written.findLast(([at]) => at < cluster.now - batchMs - 2 * checkMs)?.[1] ?? 0
      for (const id of followersOf(cluster)) assert.isAtLeast(last(id), due)
    }
  })

  it.each(calls)("defers nothing for a follower that is called for %s, though its link is slower", (_, call) => {
    const { cluster, leader, time } = startCluster()
    const [called, other] = followersOf(cluster)
    cluster.network.slow(leader, called, checkMs / 2)
    cluster.fork(leader, Effect.forever(write))
    cluster.run(300)
    const packets = record(cluster)
    time(call, 30, called)
    const count = (id: string) =>
      packets.filter(({ message, to }) => to === id && message._tag === "AppendRequest").length
    assert.isAbove(count(called), 0.9 * count(other))
  })

  it("defers no large values, and nothing once it is no longer busy", () => {
    const { cluster, countAppends, time } = startCluster()
    time(write, 50)
    assert.isAtLeast(countAppends(set("k", "v".repeat(maxDeferredBytes)), 20)[1]!.appends, 20)
    cluster.run(200)
    assert.isAtLeast(countAppends(write, 5)[1]!.appends, 5)
  })
})
