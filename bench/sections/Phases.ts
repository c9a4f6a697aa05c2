/** Background activity in a cluster under load. A phase has one or more consecutive parts. */
import { until } from "@distkv/harness"
import { setTimeout as sleep } from "node:timers/promises"
import { longLimitMs } from "../clusters/Limits.ts"
import { readMetrics } from "../clusters/Metrics.ts"
import type { Servers } from "../clusters/Servers.ts"

export interface Phase {
  readonly name: string
  /** The names of the parts in the table. */
  readonly parts: ReadonlyArray<string>
  /** Runs before the load begins. */
  readonly prepare?: (cluster: Servers) => Promise<void>
  /** Runs during the load, for about `ms` unless the activity decides its duration. `next` starts the next part. */
  readonly during: (cluster: Servers, ms: number, next: () => Promise<void>) => Promise<void>
}

const download = async (address: string): Promise<void> => {
  const response = await fetch(`http://${address}/v1/snapshot`)
  if (!response.ok || response.body === null) throw new Error(`no snapshot: ${response.status}`)
  const pieces = response.body.getReader()
  while (!(await pieces.read()).done);
}

/** A follower with less lag has caught up. Some lag is normal under load. */
const maxLag = 500

const readLag = async (leader: string, id: string): Promise<number> => {
  const response = await fetch(`http://${leader}/v1/cluster`)
  const { members } = await response.json() as {
    readonly members: ReadonlyArray<{ readonly id: string; readonly lag: number | null }>
  }
  return members.find((member) => member.id === id)?.lag ?? Number.POSITIVE_INFINITY
}

/** Restarts a killed follower, and waits until it has caught up. */
const restartAndCatchUp = async (cluster: Servers, id: string): Promise<void> => {
  await cluster.restart(id)
  const leader = cluster.addresses("leader")[0] ?? ""
  const hasCaughtUp = async () => await readLag(leader, id) < maxLag ? true : undefined
  await until(`${id} catches up`, longLimitMs, hasCaughtUp, 50)
}

export const alone: Phase = { name: "alone", parts: ["no other activity"], during: (_, ms) => sleep(ms) }

export const snapshots: Phase = {
  name: "snapshots",
  parts: ["snapshots of the leader, one after the other"],
  during: async (cluster, ms) => {
    const ends = performance.now() + ms
    while (performance.now() < ends) await download(cluster.addresses("leader")[0] ?? "")
  }
}

const lastFollower = (cluster: Servers) => cluster.ids().at(-1) ?? ""

export const catchUp: Phase = {
  name: "catch-up",
  parts: ["two of three nodes", "the third starts and catches up from the log", "all three again"],
  during: async (cluster, ms, next) => {
    const follower = lastFollower(cluster)
    await cluster.kill(follower)
    await sleep(ms / 2)
    await next()
    await restartAndCatchUp(cluster, follower)
    await next()
    await sleep(ms / 2)
  }
}

/** The size of the values that make the state large. */
const bulkBytes = 256 * 1024

/** More than the log keeps, so a follower that missed this much needs a snapshot. */
export const minMissedBytes = 96 * 2 ** 20

/**
 * A follower is down while `stateBytes` are written, and then installs a snapshot. The values go to keys after the
 * first `keys`. Later rounds rewrite only enough to force another snapshot.
 */
export const install = (keys: number, stateBytes: number): Phase => {
  let isFilled = false
  return {
    name: "install",
    parts: [
      "two of three nodes, with that state",
      "the third installs a snapshot of it",
      "all three again, with that state"
    ],
    prepare: async (cluster) => {
      await cluster.kill(lastFollower(cluster))
      await cluster.fill(keys + Math.ceil((isFilled ? minMissedBytes : stateBytes) / bulkBytes), bulkBytes, keys)
      isFilled = true
    },
    during: async (cluster, ms, next) => {
      const follower = lastFollower(cluster)
      await sleep(ms / 2)
      await next()
      await restartAndCatchUp(cluster, follower)
      await next()
      const address = cluster.addresses("all").at(-1) ?? ""
      const installed = (await readMetrics(address)).get("snapshots_installed_total") ?? 0
      if (installed === 0) throw new Error(`${follower} caught up without a snapshot`)
      await sleep(ms / 2)
    }
  }
}
