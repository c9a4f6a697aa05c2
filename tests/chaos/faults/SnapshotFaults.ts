/**
 * Counts snapshot installations, and kills nodes during one.
 *
 * scenario: S02 S06
 */
import type { SettingsInput } from "@distkv/core"
import { until } from "@distkv/harness"
import { setTimeout as sleep } from "node:timers/promises"
import type { ChaosNode } from "../cluster/ChaosNode.ts"
import type { Cluster } from "../cluster/Cluster.ts"
import { type Fault, kill } from "./Fault.ts"

const MiB = 1024 * 1024

/**
 * With these settings, a node needs a snapshot after a few seconds of downtime, and the transfer takes a few seconds.
 * The history is short, so that it does not enlarge the snapshot. The log may grow to 32 times its limits for a lagging
 * follower, which covers the writes during a transfer. Otherwise the node would need one snapshot after another.
 */
export const smallLog: SettingsInput = {
  checkpointInterval: "100 millis",
  limits: { logEntries: 1000, logBytes: MiB, historyRevisions: 1000, snapshotBytesPerSecond: 4 * MiB }
}

/** Bulk values that give snapshots a minimum size. */
export const ballast = { keys: 64, bytes: 128 * 1024 }

/** Counts installed snapshots. It misses one if the node exits before the next sample. */
export class InstallCounter {
  total = 0
  private readonly seen = new Map<string, { readonly pid: number | undefined; readonly count: number }>()
  private readonly cluster: Cluster

  constructor(cluster: Cluster) {
    this.cluster = cluster
  }

  async sample(): Promise<void> {
    await Promise.all(
      this.cluster.nodes.filter((node) => node.serves).map(async (node) => {
        const pid = node.process?.pid
        const { body, status } = await node.request("GET", "/metrics")
        const [, text] = /^distkv_snapshots_installed_total (\d+)$/m.exec(body) ?? []
        if (status !== 200 || text === undefined || node.process?.pid !== pid) return
        const before = this.seen.get(node.id)
        const count = Number(text)
        this.total += count - (before?.pid === pid ? before?.count ?? 0 : 0)
        this.seen.set(node.id, { pid, count })
      })
    )
  }
}

const parseMetric = (metrics: string, name: string): number =>
  Number(new RegExp(`^${name} (\\d+)$`, "m").exec(metrics)?.[1] ?? Number.NaN)

/** A node's commit index, and the index at which its log begins. */
const readLogRange = async (node: ChaosNode): Promise<{ readonly committed: number; readonly begins: number }> => {
  const { body } = await node.request("GET", "/metrics")
  const committed = parseMetric(body, "distkv_raft_proposals_committed_index")
  return { committed, begins: committed - parseMetric(body, "distkv_raft_log_entries") }
}

/** False for a node that does not answer yet. */
const isReceiving = (node: ChaosNode): Promise<boolean> =>
  node.request("GET", "/metrics").then(({ body }) => parseMetric(body, "distkv_snapshot_receiving") === 1, () => false)

/** The counter of nodes that were killed while they received or installed a snapshot. */
const killed = "nodes killed while installing a snapshot"

export const killAtInstall: Fault = {
  name: "kill a node while it installs a snapshot",
  weight: ({ smallLogs }) => smallLogs ? 3 : 0,
  needs: "it needs --log small",
  effect: killed,
  run: async (context) => {
    const { cluster, random, tally } = context
    const { node: leader } = await cluster.waitForLeader(30_000)
    const victim = random.pick(cluster.nodes.filter((node) => node !== leader))
    await kill(context, victim, false)
    const { committed } = await readLogRange(leader)
    const needsOne = until(
      `${victim.id} needs a snapshot`,
      10_000,
      async () => (await readLogRange(leader)).begins > committed ? true : undefined
    )
    // The leader may keep its log for another lagging node.
    const isBehind = await needsOne.catch(() => false)
    await cluster.launch(victim)
    if (!isBehind) return
    const begins = until(
      "the snapshot transfer begins",
      10_000,
      async () => await isReceiving(victim) ? true : undefined,
      10
    )
    if (!await begins.catch(() => false)) return
    await sleep(random.between(0, 1200))
    const wasReceiving = await isReceiving(victim)
    await kill(context, victim, false)
    if (wasReceiving) tally.add(killed)
    await cluster.launch(victim)
  }
}
