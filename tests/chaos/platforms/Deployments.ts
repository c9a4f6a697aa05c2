/** What platforms do to a service by default. */
import { system, until } from "@distkv/harness"
import { setTimeout as sleep } from "node:timers/promises"
import { readCluster } from "../replicas/Calls.ts"
import { patienceMs } from "../replicas/Fleet.ts"
import type { Trial } from "../replicas/Trial.ts"
import { atMost, info } from "../run/Report.ts"
import { secondsSince } from "../sandbox/Sandbox.ts"
import type { Platform, Scenario } from "./Platform.ts"

export const rolling = (count: number): Scenario => ({
  description: `a Kubernetes Deployment of ${count} with a readiness probe is updated`,
  run: async (platform) => {
    await platform.serve(count)
    await platform.roll(true)
  }
})

export const noProbe: Scenario = {
  description: "a Deployment of 4 without a probe is updated",
  run: async (platform, trial) => {
    await platform.serve(4)
    // The last old replica may seal the backup before a new one has joined.
    trial.expectedClusters++
    await platform.roll(false)
  }
}

export const ecs: Scenario = {
  description: "ECS starts all new tasks, and then stops all old ones",
  run: async (platform) => {
    const old = await platform.serve(3)
    await platform.serve(3)
    await platform.stop(old)
  }
}

export const scale: Scenario = {
  description: "10 replicas become 2, 1 and 3; the oldest go first",
  run: async (platform, trial) => {
    await platform.serve(10)
    for (const count of [2, 1]) {
      await platform.stop(trial.fleet.running.slice(0, -count))
      await trial.waitUntilServing()
    }
    await platform.serve(2)
  }
}

export const two: Scenario = {
  description: "the leader of two replicas with expect: 2 is evicted",
  run: async (platform, trial) => {
    platform.set({ DISTKV_EXPECT: "2" })
    trial.expectedVoters = 2
    await platform.serve(2)
    await platform.stop([await trial.findLeader()])
    await trial.waitUntilServing()
    await platform.serve(1)
  }
}

export const recreate: Scenario = {
  description: "all stop and three start (Recreate); then all stop, and one starts before the others (scaling to zero)",
  run: async (platform, trial) => {
    trial.expectedClusters = 3
    await platform.stop(await platform.serve(3))
    await platform.stop(await platform.serve(3))
    await trial.waitUntilServing(await platform.start(1))
    await platform.serve(2)
  }
}

export const fly: Scenario = {
  description: "Fly stops each machine in turn with SIGINT and 5 s, and then all at once",
  run: async (platform, trial) => {
    for (const replica of await platform.serve(3)) {
      await platform.stop([replica], "SIGINT", 5000)
      await platform.serve(1)
    }
    await platform.stop(trial.fleet.running, "SIGINT", 5000)
    trial.expectedClusters++
    await platform.serve(3)
  }
}

/** Kills three replicas, and waits until new ones serve. Returns the time of the kill (milliseconds, monotonic). */
const killAll = async (platform: Platform, trial: Trial, overlaps: boolean): Promise<number> => {
  platform.set({ TAKEOVER_MS: "10000" })
  const old = await platform.serve(3)
  if (overlaps) await platform.serve(3)
  await sleep(3000)
  const killedAt = performance.now()
  await trial.fleet.stop("SIGKILL", ...old)
  trial.expectedClusters++
  if (!overlaps) await platform.start(3)
  await sleep(3000)
  await trial.waitUntilServing()
  trial.figures.push(info("serving again after", secondsSince(killedAt), "s"))
  return killedAt
}

export const railway: Scenario = {
  description: "Railway starts new replicas, and then kills the old ones without notice; takeoverAfter is 10 s",
  run: async (platform, trial) => void await killAll(platform, trial, true)
}

export const killedWithInterval: Scenario = {
  description: "with a backupInterval of 1 s, all replicas are killed, and new ones take over after 10 s",
  run: async (platform, trial) => {
    const { fleet, writes } = trial
    platform.set({ BACKUP_INTERVAL_MS: "1000" })
    const killedAt = await killAll(platform, trial, false)
    const lost = new Set(await writes.findLost(fleet.running[0]!))
    const first = writes.acknowledged.find(({ key }) => lost.has(key))
    trial.figures.push(
      info("writes that the kill lost", lost.size, ""),
      atMost("age of the oldest of them", Math.round(killedAt - (first?.at ?? killedAt)), 2000, "ms")
    )
    writes.acknowledged = writes.acknowledged.filter(({ at, key }) => !lost.has(key) || at > killedAt + 1000)
  }
}

export const zones: Scenario = {
  description: "six replicas are in three zones, and the leader's zone is cut off",
  run: async (platform, trial) => {
    const { fleet } = trial
    const names = ["a", "a", "b", "b", "c", "c"]
    const all = await platform.serve(names.map((ZONE) => ({ variables: { ZONE } })))
    await until("each zone has a voter", patienceMs, async () => {
      const views = await Promise.all(all.map(readCluster))
      const votes = views.map(({ members, nodeId }) => members.some(({ id, voter }) => voter && id === nodeId))
      return new Set(names.filter((_, i) => votes[i])).size === 3 || undefined
    }, 200)
    const zone = names[all.indexOf(await trial.findLeader())]
    const inside = all.filter((_, i) => names[i] === zone)
    const outside = all.filter((replica) => !inside.includes(replica))
    const undos = inside.flatMap((one) => outside.map((other) => fleet.hosts.silence(one.host, other.host)))
    await trial.findLeader(outside)
    await trial.waitUntilServing(outside)
    // The job's lease ends meanwhile.
    await sleep(8000)
    for (const undo of undos) undo()
    await trial.waitUntilServing()
  }
}

export const ipv6: Scenario = {
  description: "the name has only IPv6 addresses",
  run: async (platform, { fleet }) => {
    fleet.hosts.usesIpv6 = true
    await platform.serve(3)
    await platform.roll(true)
  }
}

export const readyOnly: Scenario = {
  description: "a Service lists ready pods only: the log names the remedy, and that works without a restart",
  run: async (platform, trial) => {
    trial.fleet.hosts.setListing(false)
    const replicas = await platform.start(3)
    const isAdvised = () => replicas.every(({ readLog }) => readLog().includes("publishNotReadyAddresses")) || undefined
    await until("each log names publishNotReadyAddresses", patienceMs, isAdvised, 200)
    trial.fleet.hosts.setListing(true)
    await trial.waitUntilServing()
  }
}

export const fsGroup: Scenario = {
  description: "a replica restarts on a volume whose files fsGroup has opened to the group",
  run: async (platform, { fleet }) => {
    const { host, volume } = (await platform.serve(3))[0]!
    await fleet.stop("SIGKILL", fleet.running[0]!)
    system("chmod", "--recursive", "g+rwX", volume)
    await platform.serve([{ host, volume }])
  }
}
