/** The first start of a cluster, and later starts of all its replicas. */
import { setTimeout as sleep } from "node:timers/promises"
import { atMost } from "../../run/Report.ts"
import { secondsSince } from "../../sandbox/Sandbox.ts"
import { readCluster } from "../Calls.ts"
import type { Placement, Stop } from "../Fleet.ts"
import type { Scenario, Trial } from "../Trial.ts"

/** Starts replicas. All running ones must serve within 10 s, including the time that Node takes to start. */
const startLast = async (trial: Trial, name: string, placements: ReadonlyArray<Placement>): Promise<void> => {
  trial.fleet.startAll(placements)
  const began = performance.now()
  await trial.waitUntilServing()
  trial.figures.push(atMost(name, secondsSince(began), 10, "s"))
}

export const together: Scenario = {
  description: "three replicas start at once",
  run: (trial) => startLast(trial, "serving after the start", [{}, {}, {}])
}

export const staggered: Scenario = {
  description: "three replicas start a minute apart",
  isIdle: true,
  run: async (trial) => {
    const { fleet, writes } = trial
    for (const count of [1, 2]) {
      fleet.start()
      await sleep(60_000)
      for (const { clusterId, replica } of await Promise.all(fleet.running.map(readCluster))) {
        trial.check(clusterId === null, `${count} of 3 replicas have founded a cluster`)
        trial.check(replica?.waiting?.includes(`only ${count} of 3`) === true, `a replica says: ${replica?.waiting}`)
      }
    }
    trial.check(writes.acknowledged.length === 0, "a write was acknowledged before the last start")
    await startLast(trial, "serving after the last start", [{}])
  }
}

/** Stops all replicas, and starts each volume on a new host. With `swaps`, it gets the address of another replica. */
const move = async (trial: Trial, how: Stop, swaps: boolean): Promise<void> => {
  const { fleet } = trial
  const old = fleet.running
  await fleet.stop(how, ...old)
  const placements = old.map(({ volume }, i): Placement => {
    return swaps ? { volume, host: old[(i + 1) % old.length]!.host } : { volume }
  })
  await startLast(trial, `${how}, ${swaps ? "swapped" : "new"} addresses: serving after`, placements)
  await trial.audit()
  const { members } = await readCluster(await trial.findLeader())
  trial.check(members.length === old.length, `the cluster has ${members.length} members after the move`)
}

export const moved: Scenario = {
  description: "all replicas stop, and start with their disks at other addresses",
  run: async (trial) => {
    await trial.found()
    await move(trial, "SIGTERM", false)
    await move(trial, "SIGKILL", false)
    await move(trial, "SIGTERM", true)
  }
}
