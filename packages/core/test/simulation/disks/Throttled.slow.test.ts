/** Disks with a limit of operations a second. */
import { DistKv } from "@distkv/core"
import { followersOf } from "@distkv/simulator/internal/calls"
import { assert, describe, it } from "@effect/vitest"
import { DiskLoad } from "./DiskLoad.ts"

const metrics = DistKv.use((kv) => kv.metrics)

describe("throttled disks", () => {
  it.each([[1, 120, 150], [3, 120, 150], [5, 100, 120], [1, 300, 500]])(
    "of %i nodes at %i IOPS slow down %i writes a second, and the leader stays (I204 to I206)",
    (nodes, iops, perSecond) => {
      const load = new DiskLoad(nodes, nodes + iops)
      load.throttle(iops)
      const first = load.write(perSecond, 8)
      load.takeLongestWaitMs()
      const later = load.write(perSecond, 22)
      assert.strictEqual(load.status().disk?.state, "slow")
      assert.isTrue(load.status().ready.storage)
      load.cluster.run(6000)
      assert.hasAllKeys({ ...first, ...later }, ["success", "Overloaded"])
      assert.isAbove(later["success"]!, 22 * iops / 2)
      assert.isBelow(load.takeLongestWaitMs(), 1500)
      assert.strictEqual(load.elections, 0)
    }
  )

  it("refuse nothing below their speed, and lose their limit when they are fast again (I204)", () => {
    const load = new DiskLoad(1)
    load.throttle(120)
    assert.hasAllKeys(load.write(50, 20), ["success"])
    load.throttle(Number.POSITIVE_INFINITY)
    const before = load.cluster.call("n1", metrics).checkpoints
    assert.hasAllKeys(load.write(1000, 5), ["success"])
    assert.isBelow(load.cluster.call("n1", metrics).checkpoints - before, 12)
    assert.isUndefined(load.status().disk)
  })

  it("are told apart from those that only have a high latency, whose checkpoints stay rare", () => {
    const load = new DiskLoad(1)
    const { logDevice, stateDevice } = load.cluster.node("n1").disk
    for (const { faults } of [logDevice, stateDevice]) faults.minDelayMs = 8
    const before = load.cluster.call("n1", metrics).checkpoints
    load.write(100, 25)
    assert.isAtMost(load.cluster.call("n1", metrics).checkpoints - before, 4)
  })

  it("are soon told apart from a follower's disk that has stalled once", () => {
    const load = new DiskLoad(2)
    const { logDevice, stateDevice } = load.cluster.node(followersOf(load.cluster)[0]).disk
    stateDevice.hang()
    load.write(50, 10.5)
    logDevice.hang()
    load.write(50, 1.5)
    for (const device of [logDevice, stateDevice]) device.resume()
    load.write(50, 2, { timeout: 1000 })
    const tally = load.write(50, 3, { timeout: 1000 })
    load.cluster.run(2000)
    assert.deepStrictEqual(tally, { success: 150 })
  })

  it("leave a write that has waited enough time for a commit of over two seconds (I205)", () => {
    const load = new DiskLoad(1)
    load.throttle(120)
    const tally = load.write(200, 15)
    const { logDevice } = load.cluster.node("n1").disk
    logDevice.hang()
    load.cluster.run(2000)
    logDevice.resume()
    load.cluster.run(6000)
    assert.hasAllKeys(tally, ["success", "Overloaded"])
  })

  it("are told apart from a stall of a second, which refuses no write that can outlast it", () => {
    const load = new DiskLoad(1)
    const { logDevice } = load.cluster.node("n1").disk
    logDevice.hang()
    const tally = load.write(50, 1.2, { timeout: 2000 })
    logDevice.resume()
    load.cluster.run(2000)
    assert.deepStrictEqual(tally, { success: 60 })
  })

  it("delete keys that expire together in small checkpoints (I204)", () => {
    const load = new DiskLoad(1)
    load.write(3000, 1, { ttl: 20_000 })
    load.cluster.run(3000)
    load.throttle(120)
    load.write(100, 5)
    load.takeLongestWaitMs()
    const tally = load.write(10, 70)
    assert.isBelow(load.takeLongestWaitMs(), 1500)
    assert.hasAllKeys(tally, ["success"])
    assert.strictEqual(load.cluster.call("n1", metrics).store?.ttlKeys, 0)
  })

  it("delete no more expired keys while the next checkpoint is full (I204)", () => {
    const load = new DiskLoad(1)
    load.write(1000, 1, { ttl: 20_000 })
    load.cluster.run(3000)
    load.throttle(120)
    load.write(100, 5)
    load.cluster.run(3000)
    load.cluster.node("n1").disk.stateDevice.hang()
    load.cluster.run(20_000)
    assert.closeTo(load.cluster.call("n1", metrics).store!.ttlKeys, 850, 149)
  })

  it("cost a leader its office if the others are fast, and then slow nobody (I206)", () => {
    const load = new DiskLoad(3)
    load.throttle(120, [load.leader])
    load.write(150, 20)
    assert.notStrictEqual(load.cluster.leader(), load.leader)
    assert.hasAllKeys(load.write(150, 10), ["success"])
    assert.strictEqual(load.elections, 1)
  })

  it("of all followers slow down a leader with a fast disk (I205)", () => {
    const load = new DiskLoad(3)
    load.throttle(120, followersOf(load.cluster))
    load.write(300, 20)
    const tally = load.write(300, 30)
    assert.include(load.status().disk?.problem, "the voters' disks")
    load.cluster.run(6000)
    assert.hasAllKeys(tally, ["success", "Overloaded"])
    assert.isAbove(tally["success"]!, 30 * 40)
    assert.strictEqual(load.elections, 0)
  })
})
