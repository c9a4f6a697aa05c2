/** The cluster of one run. It has the timing of production, and constant delays, so that the steps alone decide. */
import { DistKv } from "@distkv/core"
import { allInvariants } from "../invariants/index.ts"
import { SimCluster } from "../world/SimCluster.ts"

/** A run begins this long before a new year in UTC, so that hourly, daily and monthly schedules fire in it. */
export const midnightMs = 10_000

/** `n1` leads at first, so that a list of steps means the same with any seed. */
export const startCluster = (seed: number, nodes: number): SimCluster => {
  const clocks = { wallOffsetMs: -120_000 }
  const settings = { electionTimeout: undefined, heartbeat: undefined }
  const cluster = SimCluster.make({ seed, nodes, settings, clocks: () => clocks, events: 20 })
  // They test distkv itself, and would take a fifth of the time.
  for (const invariant of allInvariants) cluster.view.omit(invariant(cluster.view).id)
  for (const { disk } of cluster.nodes.values()) {
    for (const { faults } of [disk.logDevice, disk.stateDevice]) {
      Object.assign(faults, { minDelayMs: 1, meanDelayMs: 0 })
    }
  }
  cluster.start()
  if (cluster.leader() !== "n1") cluster.call("n1", DistKv.use((kv) => kv.transferLeadership("n1")))
  cluster.converge()
  cluster.run(Math.ceil(cluster.now) - cluster.now)
  const jumpMs = -midnightMs - cluster.now - clocks.wallOffsetMs
  clocks.wallOffsetMs += jumpMs
  for (const { host } of cluster.nodes.values()) host?.jumpWallClock(jumpMs)
  cluster.world.root.jumpWallClock(clocks.wallOffsetMs)
  return cluster
}
