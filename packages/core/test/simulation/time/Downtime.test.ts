/**
 * What a cluster knows about time after all its nodes were down: the lives of keys (I141), and the age of revisions.
 */
import { makePrng, SimCluster, type SimClusterOptions } from "@distkv/simulator"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { DistKv } from "../../../src/DistKv.ts"

const minute = 60_000
const settings = { electionTimeout: 1000, heartbeat: 200 }

const start = (options: SimClusterOptions = {}): SimCluster => {
  const cluster = SimCluster.make({ settings, ...options })
  cluster.start()
  cluster.converge()
  return cluster
}

const setKeys = (cluster: SimCluster, ...minutes: ReadonlyArray<number>): void => {
  for (const time of minutes) cluster.call("n1", DistKv.use((kv) => kv.set(`${time}`, "", { ttl: time * minute })))
}

const restartAfter = (cluster: SimCluster, ms: number, ids: ReadonlyArray<string> = cluster.ids): void => {
  for (const id of cluster.ids) if (cluster.node(id).isRunning) cluster.crash(id)
  cluster.run(ms)
  for (const id of ids) cluster.restart(id)
}

const listKeys = (cluster: SimCluster, id = "n1"): ReadonlyArray<string> =>
  cluster.call(id, DistKv.use((kv) => kv.list({ timeout: minute }))).entries.map(({ key }) => key)

describe("by default", () => {
  it.each([1, 3])("the keys of %i nodes that ended meanwhile are gone before the first read or write", (nodes) => {
    const cluster = start({ nodes })
    setKeys(cluster, 10, 20, 30)
    restartAfter(cluster, 10 * minute + 1000)
    assert.deepStrictEqual(listKeys(cluster), ["20", "30"])
    restartAfter(cluster, 10 * minute)
    cluster.call("n1", DistKv.use((kv) => kv.set("20", "", { ifRevision: 0 })))
    assert.closeTo(cluster.call("n1", DistKv.use((kv) => kv.get("30"))).expiresInMs!, 10 * minute, 20_000)
  })

  // fails-with: suspend-is-not-counted
  it.each([1, 2, 3].flatMap((nodes) => [[nodes, "read"], [nodes, "write"], [nodes, "pause"]] as const))(
    "a suspend of %i nodes counts for the older keys only, if a %s comes first",
    (nodes, first) => {
      const cluster = start({ nodes })
      setKeys(cluster, 10, 600)
      cluster.run(2000)
      const leader = cluster.leader()!
      for (const id of cluster.ids) cluster.node(id).host!.jumpWallClock(480 * minute)
      if (first === "pause") cluster.run(minute)
      if (first === "read") assert.deepStrictEqual(listKeys(cluster, leader), ["600"])
      cluster.call(leader, DistKv.use((kv) => kv.set("new", "", { ttl: 5 * minute, timeout: minute })))
      cluster.run(minute)
      assert.deepStrictEqual(listKeys(cluster), ["600", "new"])
      assert.closeTo(cluster.call("n1", DistKv.use((kv) => kv.get("600"))).expiresInMs!, 120 * minute, 3 * minute)
    }
  )

  it.each(["n1", "n2", "n3"])("a clock that jumps ahead on %s ends no key while the cluster runs", (id) => {
    const cluster = start()
    setKeys(cluster, 10)
    cluster.node(id).host!.jumpWallClock(120 * minute)
    cluster.run(minute)
    assert.deepStrictEqual(listKeys(cluster), ["10"])
  })

  it.each(["n1", "n2", "n3"])("a clock that jumps ahead on %s ends no key", (id) => {
    const cluster = start()
    setKeys(cluster, 10)
    restartAfter(cluster, minute)
    cluster.node(id).host!.jumpWallClock(120 * minute)
    assert.deepStrictEqual(listKeys(cluster), ["10"])
  })

  it.each([1, 2, 3, 4, 5, 6])(
    "clocks that differ by hours end no key early, whichever quorum returns: seed %i",
    (seed) => {
      const random = makePrng(seed)
      const offsets = new Map(["n1", "n2", "n3"].map((id) => [id, random.between(0, 600 * minute)]))
      const cluster = start({ seed, clocks: (id) => ({ wallOffsetMs: offsets.get(id) }) })
      setKeys(cluster, 10)
      for (let round = 0; round < 6; round++) {
        const absent = random.pick(cluster.ids)
        const ids = cluster.ids.filter((id) => id !== absent)
        restartAfter(cluster, minute, ids)
        assert.deepStrictEqual(listKeys(cluster, ids[0]), ["10"])
      }
    }
  )

  it("clocks that were all corrected before a key was set do not end it early", () => {
    const cluster = start()
    for (const id of cluster.ids) cluster.node(id).host!.jumpWallClock(120 * minute)
    cluster.run(2000)
    setKeys(cluster, 10)
    const leader = cluster.leader()!
    cluster.crash(leader)
    assert.deepStrictEqual(listKeys(cluster, cluster.ids.find((id) => id !== leader)), ["10"])
  })
})

it("without countDowntime, keys keep the time that they had left", () => {
  const cluster = start({ settings: { ...settings, countDowntime: false } })
  setKeys(cluster, 10)
  restartAfter(cluster, 60 * minute)
  assert.deepStrictEqual(listKeys(cluster), ["10"])
})

it.each([1, 3])("%i nodes that restart every 20 s cut their history, except for the last minute", (nodes) => {
  const limits = { historyRevisions: 4 }
  const cluster = start({ nodes, historyFloorMs: minute, settings: { ...settings, countDowntime: false, limits } })
  const write = DistKv.use((kv) => Effect.repeat(kv.set("a", ""), { times: 5 }))
  const marks = [{ at: -Infinity, revision: 0 }]
  const revisionBefore = (ms: number): number => marks.findLast(({ at }) => at <= cluster.now - ms)!.revision
  for (let round = 0; round < 15; round++) {
    marks.push({ at: cluster.now, revision: cluster.call("n1", write).revision })
    cluster.run(1000)
    const { compactRevision } = cluster.call("n1", DistKv.use((kv) => kv.metrics)).store!
    assert.isAtMost(compactRevision, revisionBefore(minute))
    assert.isAtLeast(compactRevision, revisionBefore(3 * minute))
    restartAfter(cluster, 18_000)
  }
})
