/** The scenarios of `npm run chaos -- client`. */
import { logFileFor, until } from "@distkv/harness"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { patienceMs } from "../replicas/Fleet.ts"
import { atLeast, atMost } from "../run/Report.ts"
import type { FaultName } from "./Faults.ts"
import { playIndexes } from "./Indexes.ts"
import { blockAllServices, embedNodes, silenceLeaders } from "./Members.ts"
import type { NodesOptions } from "./Nodes.ts"
import { routes, type Trial, type TrialSetup } from "./Trial.ts"

export interface Scenario extends Omit<NodesOptions, "program"> {
  readonly description: string
  /** The released version that it needs. */
  readonly release?: string
  /** The nodes run that release instead of the tarball. */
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
  description: "three services each block their event loop for 500 ms every few seconds, beside three of 0.8.0",
  release: "0.8.0",
  prepare: ({ nodes }, { current }) => embedNodes(nodes, current),
  run: blockAllServices
}

const oldNodes = (release: string): Scenario => ({
  description: `this client with nodes of ${release}, whose leader is killed and then stopped`,
  release,
  hasOldNodes: true,
  isOnLoopback: release === "0.1.0",
  run: async (trial, { current }) => {
    await trial.startLoads(current, ["direct"])
    await inflictOnLeader(trial, ["killed", "stopped"])
    // At those nodes, a lock begins with a grant of its own.
    await trial.audit(release === "0.2.0" ? { unrepeatable: ["grant", "revoke", "lock with its wait"] } : {})
  }
})

/** Old clients do not hide faults, so there are none. */
const oldClient = (release: string): Scenario => ({
  description: `the client of ${release} with these nodes`,
  release,
  isOnLoopback: release === "0.1.0",
  run: async (trial, setup) => {
    await trial.startLoads(setup.release!, ["direct"])
    await sleep(3000)
    await trial.audit()
  }
})

const indexes: Scenario = {
  description: "100 callers sign up with one address, and four other kinds of writers keep the index",
  release: "0.8.0",
  isOnLoopback: true,
  flags: ["--etcd"],
  run: playIndexes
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
  ["silent", silent],
  ["blocked", blocked],
  ["nodes-0.2.0", oldNodes("0.2.0")],
  ["client-0.2.0", oldClient("0.2.0")],
  ["nodes-0.1.0", oldNodes("0.1.0")],
  ["client-0.1.0", oldClient("0.1.0")]
])
