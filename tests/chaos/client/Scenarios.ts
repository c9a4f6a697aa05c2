/** The scenarios of `npm run chaos -- client`. */
import { logFileFor, until } from "@distkv/harness"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { patienceMs } from "../replicas/Fleet.ts"
import { atLeast, atMost } from "../run/Report.ts"
import { findWayBack, histories, type History, lastRelease } from "../upgrades/Releases.ts"
import type { FaultName } from "./Faults.ts"
import { playIndexes } from "./Indexes.ts"
import { blockAllServices, embedNodes, silenceLeaders } from "./Members.ts"
import type { NodesOptions } from "./Nodes.ts"
import type { Project } from "./Projects.ts"
import { playRollout, prepareRollout } from "./Rollout.ts"
import { routes, type Trial, type TrialSetup } from "./Trial.ts"

export interface Scenario extends Omit<NodesOptions, "program"> {
  readonly description: string
  /** The released versions that it needs. */
  readonly releases?: History
  /** The nodes begin with the first of them instead of the tarball. */
  readonly hasOldNodes?: boolean
  /** Runs before the nodes start. */
  readonly prepare?: (trial: Trial, setup: TrialSetup) => void
  /** Runs after the cluster has formed. */
  readonly run: (trial: Trial, setup: TrialSetup) => Promise<void>
}

const eachNode = (description: string, names: ReadonlyArray<FaultName>): Scenario => ({
  description,
  run: async (trial, { current }) => {
    await trial.startLoads(current, routes)
    for (const name of names) for (const node of trial.nodes.all) await trial.inflict(name, node)
    await trial.audit()
  }
})

const inflictOnLeader = async (trial: Trial, names: ReadonlyArray<FaultName>): Promise<void> => {
  for (const name of names) await trial.inflict(name, (await trial.nodes.waitUntilWhole()).leader)
}

const slow: Scenario = {
  description: "the link of the client has 1 Mbit/s, then that of the leader 512 kbit/s",
  run: async (trial, { current }) => {
    await trial.startLoads(current, ["direct"])
    await inflictOnLeader(trial, ["slow-clients", "slow-node"])
    await trial.audit()
  }
}

const disk: Scenario = {
  description: "the disk of the leader is full",
  hasSmallDisk: true,
  run: async (trial, { current }) => {
    const first = trial.nodes.all[0]!
    await trial.startLoads(current, ["direct", "nginx-http"])
    await trial.nodes.makeLeader(first)
    await trial.inflict("full-disk", first)
    await trial.audit()
  }
}

/** Replaces the first node by a service that embeds it, and lets it lead. */
const leadWithService = async ({ nodes }: Trial, { current }: TrialSetup, ...flags: ReadonlyArray<string>) => {
  const first = nodes.all[0]!
  await nodes.kill(first)
  first.program = [process.execPath, join(current.directory, "service.ts"), ...flags]
  await nodes.start(first)
  await nodes.makeLeader(first)
}

/** Blocks the event loop of the service, and returns the number of terms that began meanwhile. */
const blockService = async (trial: Trial): Promise<number> => {
  const { child, dataDir } = trial.nodes.all[0]!
  const countBlocks = () => readFileSync(logFileFor(dataDir), "utf8").split("wrote after the block").length
  const blocks = countBlocks()
  const before = await trial.nodes.waitUntilWhole()
  trial.note("the service is blocked")
  child?.kill("SIGUSR2")
  await until("the service writes again", patienceMs, () => countBlocks() > blocks || undefined)
  await sleep(1000)
  return (await trial.nodes.waitUntilWhole()).term - before.term
}

const thread: Scenario = {
  description: "a service that leads blocks its event loop for 3 s, without and with `thread: true`",
  run: async (trial, setup) => {
    await leadWithService(trial, setup)
    trial.figures.push(atLeast("elections without a thread", await blockService(trial), 1, ""))
    await leadWithService(trial, setup, "--thread")
    await trial.startLoads(setup.current, ["direct"])
    await trial.nodes.makeLeader(trial.nodes.all[0]!)
    trial.figures.push(atMost("elections with a thread", await blockService(trial), 0, ""))
    await trial.audit({ longestMs: 2000 })
  }
}

const silent: Scenario = {
  description: "the leader is stopped or cut off, under the client, embedded calls, HTTP and Redis commands",
  prepare: ({ nodes }, { current }) => embedNodes(nodes, current, "--with-redis"),
  run: silenceLeaders
}

const blocked: Scenario = {
  description: `three services block their event loop for 500 ms every few seconds, beside three of ${lastRelease}`,
  releases: [lastRelease],
  prepare: ({ nodes }, { current }) => embedNodes(nodes, current),
  run: blockAllServices
}

const oldNodes: Scenario = {
  description: `this client with nodes of ${lastRelease}, whose leader is killed and then stopped`,
  releases: [lastRelease],
  hasOldNodes: true,
  run: async (trial, { current }) => {
    await trial.startLoads(current, ["direct", "nginx-http"])
    await inflictOnLeader(trial, ["killed", "stopped"])
    await trial.audit()
  }
}

/** The client of the release runs all the time, over WebSockets and over HTTP. */
const upgrade = (releases: History, description: string): Scenario => ({
  description,
  releases,
  hasOldNodes: true,
  run: async (trial, { current, release }) => {
    const { nodes } = trial
    const updateEach = async ({ program }: Project, step: string): Promise<void> => {
      for (const node of nodes.all.toReversed()) {
        trial.note(`${step} of ${node.id}`)
        await nodes.update(node, program)
        await nodes.makeLeader(node)
        await sleep(1000)
      }
    }
    if (releases.length > 1) {
      await updateEach(release!, "the unfinished upgrade")
      await nodes.awaitWayBack(releases[0])
    }
    await trial.startLoads(release!, ["direct", "nginx-http"])
    await updateEach(current, "the upgrade")
    await nodes.awaitWayBack(findWayBack(releases.at(-1)!))
    await inflictOnLeader(trial, ["killed"])
    await updateEach(release!, "the rollback")
    await trial.audit()
  }
})

const indexes: Scenario = {
  description: "100 callers sign up with one address, and four other kinds of writers keep the index",
  releases: [lastRelease],
  isOnLoopback: true,
  flags: ["--etcd"],
  run: playIndexes
}

const rollout: Scenario = {
  description: "three services get a field with a default and indexes on it, while the old ones keep writing",
  isOnLoopback: true,
  prepare: prepareRollout,
  run: playRollout
}

export const scenarios: ReadonlyMap<string, Scenario> = new Map([
  ["crashes", eachNode("each node in turn is killed, then stopped", ["killed", "stopped"])],
  [
    "cuts",
    eachNode("each node in turn is cut off from the clients, from its peers, and from both", [
      "cut-from-clients",
      "cut-from-peers",
      "cut-from-all"
    ])
  ],
  ["slow", slow],
  ["disk", disk],
  ["thread", thread],
  ["indexes", indexes],
  ["rollout", rollout],
  ["silent", silent],
  ["blocked", blocked],
  ["old-nodes", oldNodes],
  ["upgrade", upgrade(histories.finished, `the client of ${lastRelease} works through an upgrade and a rollback`)],
  ["upgrade-unfinished", upgrade(histories.unfinished, "the same in a cluster whose last upgrade was never finished")]
])
