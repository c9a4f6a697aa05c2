/** Nodes that are short of CPU time: they run for moments, between pauses that grow with the overload. */
import { SimCluster } from "@distkv/simulator"
import { defaultTiming, followersOf, leaderOf, set, tagOf } from "@distkv/simulator/internal/calls"
import { assert, describe, it } from "@effect/vitest"
import { LeaderLoad } from "../../src/raft/rules/LeaderLoad.ts"

const start = (seed = 1, writes = 1) => {
  const cluster = SimCluster.make({ seed, settings: defaultTiming })
  const leader = leaderOf(cluster)
  for (const id of cluster.ids) cluster.call(id, set("k", "v"))
  const random = cluster.world.random.fork("pauses")
  const outcomes: Array<string> = []
  /** Each node gets its writes whenever it runs. The longest pause is reached after ten seconds. */
  const starve = (ids: ReadonlyArray<string>, longestMs: number, forMs: number): void => {
    const began = cluster.now
    const runsAt = new Map(ids.map((id) => [id, began]))
    while (cluster.now < began + forMs) {
      const [id, at] = [...runsAt].reduce((a, b) => a[1] <= b[1] ? a : b)
      cluster.run(Math.max(0, at - cluster.now))
      cluster.resume(id)
      for (let i = 0; i < writes; i++) cluster.fork(id, set("k", "v")).addObserver((exit) => outcomes.push(tagOf(exit)))
      cluster.run(5)
      cluster.pause(id)
      runsAt.set(id, cluster.now + random.between(90, 90 + longestMs * Math.min(1, (cluster.now - began) / 10_000)))
    }
    for (const id of ids) cluster.resume(id)
  }
  return { cluster, leader, outcomes, starve }
}

describe("nodes that are short of CPU time", () => {
  // fails-with: hands-over-to-the-starved, starved-nodes-refuse-nothing
  it.each([1, 2, 3])("keep their leader, and refuse writes that would be late (seed %i)", (seed) => {
    const { cluster, outcomes, starve } = start(seed)
    const { elections } = cluster.view
    starve(cluster.ids, 1400, 90_000)
    assert.strictEqual(cluster.view.elections, elections)
    assert.sameMembers([...new Set(outcomes)], ["success", "Overloaded"])
  })

  // fails-with: starved-nodes-have-no-grace
  it("wait for a leader that is silent for two and a half election timeouts", () => {
    const { cluster, leader, starve } = start()
    const { elections } = cluster.view
    starve(cluster.ids, 600, 15_000)
    cluster.pause(leader)
    starve(followersOf(cluster), 0, 2500)
    cluster.resume(leader)
    cluster.run(2000)
    assert.strictEqual(cluster.view.elections, elections)
  })

  it("lose the leadership to one that has enough", () => {
    const { cluster, leader, starve } = start()
    starve([leader], 800, 30_000)
    assert.notStrictEqual(cluster.leader(), leader)
  })

  // fails-with: hands-over-its-overload
  it("keep it if a flood of calls may be the cause", () => {
    const { cluster, leader, starve } = start(1, 500)
    const { elections } = cluster.view
    starve([leader], 700, 20_000)
    assert.strictEqual(cluster.view.elections, elections)
  })

  // fails-with: takes-a-burst-for-a-flood
  it.each([20, 200])("lose it if the calls of %i callers only pile up during their stalls", (callers) => {
    const { cluster, leader } = start()
    // Otherwise the first stall would cause an election.
    cluster.network.silentLinks.isReported = false
    cluster.run(10_000)
    for (let stalls = 0; stalls < 15 && cluster.leader() === leader; stalls++) {
      for (let i = 0; i < callers; i++) cluster.fork(leader, set("k", "v"))
      cluster.run(25)
      cluster.pause(leader)
      cluster.run(700)
      cluster.resume(leader)
    }
    assert.notStrictEqual(cluster.leader(), leader)
  })

  // fails-with: overload-excuses-for-ever
  it("have that excuse for two minutes of each flood", () => {
    const load = new LeaderLoad(1000, -1000, 0)
    let served = 0
    const countExcusedSeconds = (from: number): number =>
      Array.from({ length: 200 }, (_, second) => {
        load.beat(1000 * (from + second), true, served += 50_000)
        return load.explainsDelays
      }).filter(Boolean).length
    assert.deepStrictEqual([0, 200, 420].map(countExcusedSeconds), [120, 0, 120])
  })

  it("still replace a leader that has crashed", () => {
    const { cluster, leader, starve } = start()
    const followers = followersOf(cluster)
    starve(cluster.ids, 300, 10_000)
    cluster.crash(leader)
    starve(followers, 300, 10_000)
    assert.isTrue(cluster.leaderServes())
  })

  it("fail over as fast as ever once they have recovered", () => {
    const { cluster, leader, starve } = start()
    starve(cluster.ids, 1400, 20_000)
    // A leader announces its shortage for ten more election timeouts. The followers' own ends at once.
    starve(followersOf(cluster), 600, 10_000)
    cluster.run(2000)
    assert.strictEqual(cluster.leader(), leader)
    cluster.crash(leader)
    cluster.run(2100)
    assert.isTrue(cluster.leaderServes())
  })

  it("fail over at most one and a half election timeouts later just after the leader has recovered", () => {
    const { cluster, leader, starve } = start()
    starve(cluster.ids, 1400, 20_000)
    cluster.run(2000)
    cluster.crash(leader)
    cluster.run(2100 + 1500)
    assert.isTrue(cluster.leaderServes())
  })
})

describe.each([1, 2, 3])("a leader that alone is short of CPU time (seed %i)", (seed) => {
  /** Two election timeouts, one and a half more, and a heartbeat until a follower looks again. Then the election. */
  const failoverMs = 3500 + 100 + 50

  const startStarved = (): ReturnType<typeof start> => {
    const started = start(seed)
    const { cluster, leader, starve } = started
    starve([leader], 200, 5000)
    // The followers' timeouts begin with this write.
    cluster.call(leader, set("k", "v"))
    assert.strictEqual(cluster.leader(), leader)
    return started
  }

  /** True if the leader is still the same after a pause that is longer than any usual election timeout. */
  const survivesPause = (cluster: SimCluster, leader: string): boolean => {
    const { elections } = cluster.view
    cluster.pause(leader)
    cluster.run(2300)
    cluster.resume(leader)
    cluster.run(2000)
    return cluster.view.elections === elections && cluster.leader() === leader
  }

  const measureFailover = (cluster: SimCluster, leader: string): number => {
    const began = cluster.now
    cluster.until("another leader", () => cluster.leader() !== leader && cluster.leaderServes())
    return cluster.now - began
  }

  // fails-with: campaigns-against-a-starved-leader
  it("keeps the leadership through a pause of more than two election timeouts", () => {
    const { cluster, leader } = startStarved()
    assert.isTrue(survivesPause(cluster, leader))
  })

  it("loses it in such a pause once it has recovered", () => {
    const { cluster, leader } = startStarved()
    cluster.run(13_000)
    assert.strictEqual(cluster.leader(), leader)
    assert.isFalse(survivesPause(cluster, leader))
  })

  // fails-with: campaigns-against-a-starved-leader
  it("is replaced at most one and a half election timeouts later than usual if it freezes for good", () => {
    const { cluster, leader } = startStarved()
    cluster.pause(leader)
    const ms = measureFailover(cluster, leader)
    assert.isAbove(ms, 2400)
    assert.isBelow(ms, failoverMs)
  })

  // The link to a frozen leader ends by itself, which would hide a wait without an end.
  // fails-with: waits-for-a-starved-leader-for-ever
  it("is replaced as soon if only its pings still arrive", () => {
    const { cluster, leader } = startStarved()
    cluster.network.filter = ({ from }) => from === leader ? "drop" : "deliver"
    assert.isBelow(measureFailover(cluster, leader), failoverMs)
  })
})
