/** The first checkpoint after a disk has become slow, which has no limit yet. */
import { followersOf } from "@distkv/simulator/internal/calls"
import { assert, it } from "@effect/vitest"
import { DiskLoad } from "./DiskLoad.ts"

it("a leader stays through it if the other disks are slow too (I206)", () => {
  const load = new DiskLoad(3)
  load.throttle(200, followersOf(load.cluster))
  load.throttle(75, [load.leader])
  load.write(4000, 0.1)
  load.write(40, 8)
  assert.isAbove(load.takeLongestWaitMs(), 5000)
  assert.strictEqual(load.elections, 0)
})

it("that checkpoint comes early although the disk once had a harmless latency (I204)", () => {
  const load = new DiskLoad(1)
  const { faults } = load.cluster.node("n1").disk.logDevice
  faults.minDelayMs = 15
  load.write(100, 3)
  faults.minDelayMs = 0
  load.write(20, 5)
  load.cluster.run(2000)
  load.throttle(120)
  load.write(60, 14)
  assert.isBelow(load.takeLongestWaitMs(), 2000)
})
