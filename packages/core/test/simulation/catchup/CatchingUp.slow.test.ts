/** A follower behind a narrow link, while writers are faster than that link. */
import { SimCluster } from "@distkv/simulator"
import { followersOf, joinAsLearner, leaderOf, set, tagOf } from "@distkv/simulator/internal/calls"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { DistKv } from "../../../src/DistKv.ts"
import type { NodeId } from "../../../src/domain/Identity.ts"

const KiB = 1024
const value = "x".repeat(16 * KiB)
const electionTimeoutMs = 300

/** Three voters whose log no longer begins at its start. */
const startCluster = (seed = 1, electionTimeout = electionTimeoutMs) => {
  const limits = { logBytes: 128 * KiB, inflightBytes: 128 * KiB, historyBytes: 128 * KiB }
  const cluster = SimCluster.make({
    seed,
    settings: { electionTimeout, checkpointInterval: 60, checkpointBytes: 256 * KiB, limits }
  })
  const leader = leaderOf(cluster)
  for (let i = 0; i < 128; i++) cluster.call(leader, set(`k${i}`, value))
  cluster.run(electionTimeoutMs)
  return { cluster, leader, follower: followersOf(cluster)[0] }
}

/** Puts a node at a round trip of 80 ms from the leader, behind a link of its own. */
const moveAway = (cluster: SimCluster, id: string, kibPerSecond: number): void => {
  cluster.network.slow(cluster.leader()!, id, 40)
  cluster.network.slow(id, cluster.leader()!, 40)
  cluster.network.narrow(cluster.leader()!, id, kibPerSecond * KiB / 1000)
}

/** Four writers, with about 3 MiB a second. Returns how their writes have ended so far. */
const startWriters = (cluster: SimCluster, node: string): ReadonlyArray<string> => {
  const ends: Array<string> = []
  for (let i = 0; i < 4; i++) {
    const write = Effect.map(Effect.exit(set(`k${i}`, value)), (exit) => ends.push(tagOf(exit)))
    cluster.fork(node, Effect.forever(Effect.delay(write, 16)))
  }
  return ends
}

const measureKibPerSecond = (cluster: SimCluster, ends: ReadonlyArray<string>, ms = 1000): number => {
  const before = ends.length
  cluster.run(ms)
  return ends.slice(before).filter((end) => end === "success").length * 16 * 1000 / ms
}

const findLag = ({ view }: SimCluster, leader: string, id: string): number =>
  view.node(leader as NodeId).last!.commit - view.node(id as NodeId).last!.applied

const isVoter = ({ view }: SimCluster, leader: string, id: string): boolean => {
  const { configs, log } = view.node(leader as NodeId)
  return log[configs.at(-1)! - 1]!.voters!.some((voter) => voter === id)
}

/** Collects the last indexes of the snapshots that are sent from now on. */
const watchSnapshots = (cluster: SimCluster): ReadonlySet<number> => {
  const seen = new Set<number>()
  cluster.network.filter = ({ message }) => {
    if (message._tag === "SnapshotPiece") seen.add(message.id.last.index)
    return "deliver"
  }
  return seen
}

/** A voter that has been away, and has been receiving its snapshot for a second. */
const startReturning = (kibPerSecond: number) => {
  const { cluster, follower, leader } = startCluster()
  const ends = startWriters(cluster, leader)
  cluster.isolate(follower)
  cluster.run(3 * electionTimeoutMs)
  cluster.heal()
  moveAway(cluster, follower, kibPerSecond)
  const snapshots = watchSnapshots(cluster)
  cluster.run(1000)
  return { cluster, ends, follower, leader, snapshots }
}

describe("under writers that are faster than its link", () => {
  it.each([1, 2, 3])("a new node gets its vote with one snapshot, and no write fails (seed %i)", (seed) => {
    const { cluster, follower, leader } = startCluster(seed)
    const ends = startWriters(cluster, seed === 2 ? follower : leader)
    const snapshots = watchSnapshots(cluster)
    moveAway(cluster, "n4", 600 + 400 * seed)
    cluster.addNode("n4").start()
    cluster.until("its vote (I78)", () => isVoter(cluster, leader, "n4"), 15_000)
    assert.deepStrictEqual([snapshots.size, [...new Set(ends)]], [1, ["success"]])
  })

  it("a voter stays within reach of the log, and the writers are free again once its link is", () => {
    const { cluster, follower, leader } = startCluster()
    const snapshots = watchSnapshots(cluster)
    const ends = startWriters(cluster, leader)
    moveAway(cluster, follower, 1500)
    assert.isAbove(measureKibPerSecond(cluster, ends, 6000), 1000)
    cluster.until("its catching up (I78)", () => findLag(cluster, leader, follower) < 20, 5000)
    assert.isEmpty(snapshots)
    cluster.heal()
    cluster.run(electionTimeoutMs)
    assert.isAbove(measureKibPerSecond(cluster, ends), 2500)
  })

  it("a voter keeps its log although the writers could use up its room within an election timeout", () => {
    const { cluster, follower, leader } = startCluster(1, 3000)
    const snapshots = watchSnapshots(cluster)
    startWriters(cluster, leader)
    moveAway(cluster, follower, 1200)
    cluster.run(5000)
    assert.isEmpty(snapshots)
  })

  it("a voter that hangs frees the writers, and later goes on with the same snapshot", () => {
    const { cluster, ends, follower, leader, snapshots } = startReturning(1200)
    cluster.pause(follower)
    assert.isBelow(measureKibPerSecond(cluster, ends, electionTimeoutMs), 1000)
    cluster.run(2000)
    assert.isAbove(measureKibPerSecond(cluster, ends, electionTimeoutMs), 2500)
    cluster.resume(follower)
    cluster.until("its catching up (I78)", () => findLag(cluster, leader, follower) < 20, 20_000)
    assert.deepStrictEqual([snapshots.size, [...new Set(ends)]], [1, ["success"]])
  })

  it("a voter that answers, but whose disk hangs, frees the writers", () => {
    const { cluster, ends, follower } = startReturning(1200)
    cluster.node(follower).disk.stateDevice.hang()
    cluster.run(40 * electionTimeoutMs)
    assert.isAbove(measureKibPerSecond(cluster, ends, 4000), 2500)
  })

  it("a voter that crawls leaves the writers their minimum, and in the end their full speed", () => {
    const { cluster, ends } = startReturning(200)
    assert.closeTo(measureKibPerSecond(cluster, ends, 4000), 512, 16)
    cluster.run(5000)
    assert.isAbove(measureKibPerSecond(cluster, ends), 2500)
  })

  it("a learner that stays one slows nobody", () => {
    const { cluster, leader } = startCluster()
    cluster.addNode("n4", "await")
    cluster.restart("n4")
    moveAway(cluster, "n4", 1000)
    const snapshots = watchSnapshots(cluster)
    cluster.fork("n4", joinAsLearner(leader))
    assert.isAbove(measureKibPerSecond(cluster, startWriters(cluster, leader), 2000), 2500)
    assert.isNotEmpty(snapshots)
  })
})

describe("writes that wait for a voter", () => {
  it("keep their order, and those that would wait too long are refused without effect", () => {
    const { cluster, leader } = startReturning(1000)
    const writes = Array.from({ length: 400 }, (_, i) => Effect.exit(set(`burst/${i}`, i % 2 === 0 ? value : "small")))
    const exits = cluster.call(leader, Effect.all(writes, { concurrency: "unbounded" }))
    assert.sameMembers([...new Set(exits.map(tagOf))], ["success", "Overloaded"])
    const revisions = exits.flatMap((exit) => exit._tag === "Success" ? [exit.value.revision] : [])
    assert.deepStrictEqual(revisions, revisions.toSorted((a, b) => a - b))
    const { entries } = cluster.call(leader, DistKv.use((kv) => kv.list({ prefix: "burst/" })))
    assert.lengthOf(entries, revisions.length)
  })
})

describe("a distant learner", () => {
  it("gets its vote although more than a thousand entries are always on their way to it", () => {
    const cluster = SimCluster.make({ nodes: 1, settings: { electionTimeout: 2000, heartbeat: 100 } })
    const leader = leaderOf(cluster)
    cluster.network.faults.minDelayMs = 200
    for (let i = 0; i < 80; i++) cluster.fork(leader, Effect.forever(Effect.delay(set(`k${i}`, "1"), 20)))
    cluster.addNode("n2").start()
    cluster.until("its vote (I78)", () => isVoter(cluster, leader, "n2"), 6000)
    assert.isAbove(findLag(cluster, leader, "n2"), 500, "half of them have not arrived")
  })
})
