/** Disks that stall, and leaders that are under strain while they send a snapshot. */
import { SimCluster } from "@distkv/simulator"
import { defaultTiming, followersOf, get, leaderOf, set, tagOf } from "@distkv/simulator/internal/calls"
import { assert, describe, it } from "@effect/vitest"
import { DiskLoad } from "./DiskLoad.ts"

describe("a stall", () => {
  it.each([1, 2, 3])("of all %i disks makes the nodes unready, and keeps the leader (I203, I206)", (nodes) => {
    const load = new DiskLoad(nodes)
    const { cluster, leader } = load
    for (const id of cluster.ids) cluster.node(id).disk.logDevice.hang()
    const patient = load.write(10, 2, { timeout: 30_000 })
    const hurried = load.write(10, 2)
    cluster.run(21_000)
    assert.deepStrictEqual(hurried, { Overloaded: 20 })
    assert.strictEqual(cluster.call(leader, get("k")), "v")
    for (const id of cluster.ids) {
      assert.strictEqual(load.status(id).disk?.state, "stalled")
      assert.isFalse(load.status(id).ready.storage)
    }
    for (const id of [...cluster.ids.filter((one) => one !== leader), leader]) {
      cluster.node(id).disk.logDevice.resume()
      cluster.run(300)
    }
    assert.deepStrictEqual(patient, { success: 20 })
    for (const id of cluster.ids) assert.isTrue(load.status(id).ready.storage)
    assert.strictEqual(load.elections, 0)
  })

  it("stops its node after five minutes (I203)", () => {
    const { cluster } = new DiskLoad(1)
    cluster.node("n1").disk.logDevice.hang()
    const tryWrite = (): string => tagOf(cluster.exit("n1", set("k", "v", { timeout: 1000 })))
    tryWrite()
    cluster.run(295_000)
    assert.strictEqual(tryWrite(), "Overloaded")
    cluster.run(70_000)
    assert.strictEqual(tryWrite(), "StorageFailed")
  })

  it("of the leader's checkpoint alone hands the leadership on", () => {
    const load = new DiskLoad(3)
    load.cluster.node(load.leader).disk.stateDevice.hang()
    assert.hasAllKeys(load.write(10, 18), ["success"])
    assert.strictEqual(load.status().disk?.state, "stalled")
    assert.notStrictEqual(load.cluster.leader(), load.leader)
  })

  it("ends a leadership if a voter that the leader cannot reach completes a quorum", () => {
    const load = new DiskLoad(3)
    const { cluster, leader } = load
    const pair: ReadonlyArray<string> = [leader, followersOf(cluster)[0]]
    cluster.network.filter = ({ from, message, to }) =>
      message._tag === "TimeoutNow" || (pair.includes(from) && pair.includes(to)) ? "drop" : "deliver"
    cluster.node(leader).disk.logDevice.hang()
    load.write(10, 8)
    assert.isTrue(cluster.leaderServes() && cluster.leader() !== leader)
  })
})

describe("a leader that sends a snapshot", () => {
  it("stays although its process keeps pausing, and hands over afterwards (I207)", () => {
    const limits = { logEntries: 5, snapshotBytesPerSecond: 40_000 }
    const cluster = SimCluster.make({ settings: { ...defaultTiming, limits } })
    const leader = leaderOf(cluster)
    const [behind] = followersOf(cluster)
    cluster.crash(behind)
    cluster.run(12_000)
    for (let i = 0; i < 40; i++) cluster.call(leader, set(`k${i}`, "v".repeat(20_000)))
    cluster.run(3000)
    cluster.restart(behind)
    const keepPausing = (): void => {
      for (let i = 0; i < 10; i++) {
        cluster.run(700)
        cluster.pause(leader)
        cluster.run(700)
        cluster.resume(leader)
      }
    }
    keepPausing()
    assert.strictEqual(cluster.leader(), leader)
    cluster.converge(60_000)
    keepPausing()
    assert.notStrictEqual(cluster.leader(), leader)
  })
})
