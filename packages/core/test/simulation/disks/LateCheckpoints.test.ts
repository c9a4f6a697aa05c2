/** A leader whose checkpoints fall behind its writes. */
import { DistKv } from "@distkv/core"
import { SimCluster } from "@distkv/simulator"
import { defaultTiming, leaderOf, set } from "@distkv/simulator/internal/calls"
import { assert, it } from "@effect/vitest"
import { Array as Arr, Effect } from "effect"

const value = "x".repeat(8192)

const start = () => {
  const cluster = SimCluster.make({ nodes: 1, settings: { ...defaultTiming, checkpointBytes: 4096 } })
  return { cluster, device: cluster.node(leaderOf(cluster)).disk.stateDevice }
}

// fails-with: late-checkpoint-refuses-at-once
it("writers that await their calls wait for it, and are not refused", () => {
  const { cluster, device } = start()
  device.faults.minDelayMs = 100
  const writer = (id: number) => Effect.forEach(Arr.range(1, 20), (i) => set(`${id}/${i}`, value))
  cluster.call("n1", Effect.forEach(Arr.range(1, 4), writer, { concurrency: "unbounded" }))
  assert.strictEqual(cluster.call("n1", DistKv.use((kv) => kv.metrics)).overloaded, 0)
})

it("a write that would run out of time is refused, and names the disk", () => {
  const { cluster, device } = start()
  device.faults.minDelayMs = 4000
  const writes = Effect.forEach(Arr.range(1, 100), (i) => set(`${i}`, value, { timeout: 2000 }))
  assert.deepInclude(cluster.call("n1", Effect.flip(writes)), { _tag: "Overloaded", reason: "disk" })
})
