/** Disks that the cluster's own data fill. I77 fails a run in which a node writes more than its disk holds. */
import { SimCluster } from "@distkv/simulator"
import { followersOf, get, leaderOf, record, set, status, tagOf } from "@distkv/simulator/internal/calls"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { DistKv } from "../../../src/DistKv.ts"
import { Op } from "../../../src/Txn.ts"

const MiB = 1024 * 1024
const value = "v".repeat(MiB / 2)
const reserveBytes = 16 * MiB

const begin = (logEntries = 100_000) => {
  const cluster = SimCluster.make({ nodes: 3, settings: { limits: { logEntries } } })
  const resize = (ids: ReadonlyArray<string>, roomMiB: number, quota: { quotaBytes?: number } = {}) => {
    for (const id of ids) {
      cluster.node(id).disk.volume.size = { bytes: reserveBytes + roomMiB * MiB, reserveBytes, ...quota }
    }
  }
  resize(cluster.ids, 1000)
  const leader = leaderOf(cluster)
  const write = (count: number, name = (i: number) => `k${i}`) => {
    for (let i = 0; i < count; i++) cluster.call(leader, set(name(i), value))
  }
  /** Returns the number of writes before the first refusal. */
  const fill = (): number => {
    for (let i = 0;; i++) {
      const tag = tagOf(cluster.exit(leader, set(`k${i}`, value)))
      if (tag === "StorageFull") return i
      assert.deepStrictEqual([tag, i < 60], ["success", true])
    }
  }
  const empty = () => {
    const { revision } = cluster.call(leader, Effect.flatMap(DistKv, (kv) => kv.deleteRange({ prefix: "k" })))
    cluster.call(leader, Effect.flatMap(DistKv, (kv) => kv.compact(revision)))
    cluster.run(5000)
  }
  return { cluster, leader, followers: followersOf(cluster), resize, write, fill, empty }
}

describe("a cluster on small disks", () => {
  // fails-with: history-keeps-its-space
  it("cuts its history instead of refusing writes", () => {
    const { cluster, leader, resize, write } = begin()
    resize(cluster.ids, 16)
    cluster.run(1500)
    write(50, () => "k")
    assert.isBelow(cluster.node(leader).disk.state.bytes, 16 * MiB)
  })

  // fails-with: cuts-the-newest-revision-at-once
  it("keeps a newest revision that is too large, until a write needs its space or ten seconds have passed", () => {
    for (const isNeeded of [true, false]) {
      const { cluster, leader, resize } = begin()
      const { revision } = cluster.call(
        leader,
        Effect.flatMap(
          DistKv,
          (kv) => kv.txn({ then: [Op.set("a", value + value), Op.set("b", value.slice(0, 50_000))] })
        )
      )
      const findCut = () => cluster.node(cluster.leader()!).disk.state.meta!.compactRevision
      resize(cluster.ids, 1)
      cluster.run(4000)
      assert.strictEqual(findCut(), revision - 1)
      if (isNeeded) assert.strictEqual(tagOf(cluster.exit(leader, set("k", ""))), "StorageFull")
      else cluster.run(10_000)
      assert.strictEqual(findCut(), revision)
    }
  })

  // fails-with: ignores-full-followers
  it("refuses data once the followers are full, still deletes and ends leases, and then takes data again", () => {
    const { cluster, empty, fill, followers, leader, resize } = begin()
    const { id } = cluster.call(leader, Effect.flatMap(DistKv, (kv) => kv.leases.grant({ ttl: "1 hour" })))
    cluster.call(leader, Effect.flatMap(DistKv, (kv) => kv.set("leased", "", { lease: id })))
    resize(followers, 14)
    cluster.run(1500)
    assert.isAtLeast(fill(), 16)
    cluster.call(leader, Effect.flatMap(DistKv, (kv) => kv.leases.revoke(id)))
    assert.strictEqual(tagOf(cluster.exit(followers[0], get("leased"))), "KeyNotFound")
    empty()
    assert.isAtLeast(fill(), 16)
  })

  // fails-with: ignores-the-quota
  it("keeps to a quota", () => {
    const { cluster, empty, fill, leader, resize } = begin()
    resize(cluster.ids, 1000, { quotaBytes: 6 * MiB })
    cluster.run(1500)
    assert.isAtMost(fill(), 22)
    assert.include(cluster.call(leader, Effect.flip(set("k", ""))).message, "quota")
    empty()
    cluster.call(leader, set("k", value))
  })

  // fails-with: burst-overruns-the-disk
  it("takes only the part of a burst that fits", () => {
    const { cluster, leader, resize } = begin()
    resize(cluster.ids, 4)
    cluster.run(1500)
    const burst = Array.from({ length: 60 }, (_, i) => Effect.exit(set(`k${i}`, value)))
    const ends = cluster.call(leader, Effect.all(burst, { concurrency: "unbounded" }))
    assert.deepStrictEqual(new Set(ends.map(tagOf)), new Set(["success", "StorageFull"]))
  })

  // fails-with: follower-fills-its-disk, stalled-follower-stays-behind
  it("goes on without one full follower, which catches up when the data has shrunk", () => {
    const { cluster, empty, followers: [small], leader, resize, write } = begin()
    resize([small], 4)
    cluster.run(1500)
    write(40)
    cluster.run(3000)
    assert.isBelow(cluster.node(small).disk.last, cluster.node(leader).disk.last)
    assert.isAbove(cluster.node(small).disk.volume.left!, -reserveBytes * 3 / 4)
    empty()
    cluster.converge()
  })

  // fails-with: offers-an-outdated-snapshot
  it("builds a new snapshot if the data had shrunk before a follower refused the old one", () => {
    const { cluster, empty, followers: [small], leader, resize, write } = begin(50)
    resize([small], 4)
    cluster.crash(small)
    write(40)
    for (let i = 0; i < 100; i++) cluster.call(leader, set("late", `${i}`))
    cluster.run(3000)
    const pieces = record(cluster, ({ message }) => message._tag === "SnapshotPiece")
    cluster.restart(small)
    cluster.until("a snapshot is offered", () => pieces.some(({ message }) => message._tag === "SnapshotPiece"))
    empty()
    cluster.network.filter = null
    cluster.converge()
    assert.strictEqual(cluster.call(small, get("late", { consistency: "stale" })), "99")
  })
})

describe("a returning follower without room for a snapshot beside its state", () => {
  /** Ends when it has discarded that state, and loses the rest of the snapshot. */
  const discard = (logEntries: number) => {
    const { cluster, followers: [behind, other], leader, resize, write } = begin(logEntries)
    resize([behind], 12)
    write(14)
    cluster.run(3000)
    // A crash may complete the checkpoint that hangs, so that one must be early too.
    cluster.node(other).disk.stateDevice.hang()
    cluster.call(leader, set("early", ""))
    cluster.run(1500)
    cluster.crash(behind)
    for (let i = 0; i < 2 * logEntries; i++) cluster.call(leader, set("late", `${i}`))
    cluster.run(2500)
    record(cluster, ({ message }) => message._tag === "SnapshotPiece" && message.offset > 0)
    cluster.restart(behind)
    cluster.until("its state is gone", () => cluster.node(behind).disk.state.discardedFor !== null)
    cluster.crash(other)
    cluster.node(other).disk.stateDevice.resume()
    return { cluster, leader, behind, other }
  }

  // fails-with: reads-a-discarded-state
  it("serves no reads until it has the snapshot, also after a restart", () => {
    const { behind, cluster } = discard(2)
    cluster.crash(behind)
    cluster.restart(behind)
    assert.notInclude(["success", "KeyNotFound"], tagOf(cluster.exit(behind, get("k0", { consistency: "stale" }))))
    assert.isFalse(cluster.call(behind, status).ready.applied)
    cluster.converge()
    assert.strictEqual(cluster.call(behind, get("late", { consistency: "stale" })), "3")
  })

  // fails-with: appends-without-a-state, forgets-what-a-snapshot-committed
  it("heals with the other follower alone, whose checkpoint is older than the snapshot", () => {
    const { behind, cluster, leader, other } = discard(2)
    assert.isAtMost(cluster.node(other).disk.state.meta!.applied.index, cluster.node(behind).disk.last)
    cluster.crash(leader)
    cluster.network.filter = null
    cluster.restart(other)
    cluster.until("a leader", () => cluster.leader() === other && cluster.leaderServes(), 30_000)
    assert.strictEqual(cluster.call(behind, get("late")), "3")
  })
})
