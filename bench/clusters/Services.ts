/**
 * Services that generate their own load: distkv embedded in the calling processes (three nodes in memory in one
 * process, or one node on disk in each of three), and the same service on npm's `etcd3` client.
 */
import { end, maximum, pidOf, shareKeys, until } from "@distkv/harness"
import { Keys } from "@distkv/transport-ssh"
import { Effect } from "effect"
import type { ChildProcess } from "node:child_process"
import { mkdirSync } from "node:fs"
import { join } from "node:path"
import type { At, Cluster, Contender, Level, LoadResult } from "../Contender.ts"
import type { CallerResult } from "../load/Callers.ts"
import { mergeHistograms, summarizeLatency } from "../load/Percentiles.ts"
import type { EtcdCluster } from "./EtcdCluster.ts"
import { defaultLimitMs, longLimitMs } from "./Limits.ts"
import { startScript } from "./Programs.ts"
import type {
  Assignment,
  ClientReply,
  ClientRequest,
  CountReply,
  CountRequest,
  NodeReport,
  ResultReply,
  ServiceReply,
  ServiceRequest
} from "./Protocol.ts"

/** n1, n2, … */
export const nodeIds = (count: number): ReadonlyArray<string> => Array.from({ length: count }, (_, i) => `n${i + 1}`)

/** Creates a data directory with a key for each node, and lets the nodes accept each other. */
export const makeDirectories = async (folder: string, nodes: number): Promise<ReadonlyArray<string>> => {
  const directories = nodeIds(nodes).map((id) => join(folder, id))
  for (const directory of directories) {
    mkdirSync(directory, { recursive: true })
    await Effect.runPromise(Keys.init(directory))
  }
  shareKeys(directories)
  return directories
}

const launch = (assignment: Assignment) =>
  startScript(new URL("service.ts", import.meta.url), [JSON.stringify(assignment)])

/** Sends a request to a service or a client, and waits for the reply. A reply of failure becomes an error. */
export const request = <Reply extends ServiceReply | ClientReply | CountReply | ResultReply = ServiceReply>(
  child: ChildProcess,
  message: ServiceRequest | ClientRequest | CountRequest,
  limitMs = longLimitMs
): Promise<Reply> =>
  new Promise((resolve, reject) => {
    const settle = (settled: () => void) => {
      clearTimeout(timer)
      child.off("exit", gone).off("message", answered)
      settled()
    }
    const gone = (code: number | null) => settle(() => reject(new Error(`a service ended with ${String(code)}`)))
    const answered = (answer: Reply) =>
      settle(() => answer.answer === "failed" ? reject(new Error(answer.message)) : resolve(answer))
    const timer = setTimeout(
      () => settle(() => reject(new Error(`a service does not answer: ${message.ask}`))),
      limitMs
    )
    child.on("exit", gone).on("message", answered)
    child.send(message)
  })

const requestStatus = async (child: ChildProcess): Promise<NodeReport> => {
  const answer = await request(child, { ask: "status" }, defaultLimitMs)
  if (answer.answer !== "status") throw new Error(`a service answered a request for its status with "${answer.answer}"`)
  return answer.report
}

/** Merges the results of processes that ran at the same time. */
export const mergeResults = (all: ReadonlyArray<CallerResult>): LoadResult => ({
  operations: all.reduce((sum, { operations }) => sum + operations, 0),
  errors: all.reduce((sum, { errors }) => sum + errors, 0),
  seconds: maximum(all.map(({ seconds }) => seconds)),
  latency: summarizeLatency(mergeHistograms(all.map(({ latencies }) => latencies)))
})

/** Spreads the callers as evenly as possible. */
const loadAll = async (children: ReadonlyArray<ChildProcess>, level: Level, ms: number): Promise<LoadResult> => {
  const shares = children.map((child, i) => ({
    child,
    clients: Math.floor((level.clients + children.length - 1 - i) / children.length)
  }))
  const answers = await Promise.all(
    shares.filter(({ clients }) => clients > 0)
      .map(({ child, clients }) => request(child, { ask: "load", level: { ...level, clients }, ms }))
  )
  return mergeResults(answers.flatMap((answer) => answer.answer === "load" ? [answer.result] : []))
}

/** Three nodes, in one process or in three. */
export interface Services extends Cluster {
  readonly load: (at: At, level: Level, ms: number) => Promise<LoadResult>
}

const make = (name: string, begin: (children: Array<ChildProcess>) => Promise<void>): Services => {
  const children: Array<ChildProcess> = []
  let leader: ChildProcess | undefined
  const requireLeader = () => {
    if (leader === undefined) throw new Error(`${name} has no leader`)
    return leader
  }
  return {
    name,
    start: () => begin(children),
    ready: async () => {
      leader = await until(`${name} elects a leader`, defaultLimitMs, async () => {
        const reports = await Promise.all(children.map(requestStatus))
        const agreed = reports.every(({ leader, ready, voters }) =>
          ready && voters === 3 && leader !== null && leader === reports[0]?.leader
        )
        return agreed ? children[reports.findIndex(({ leads }) => leads)] : undefined
      }, 50)
    },
    fill: async (keys, valueBytes, from = 0) => {
      await request(requireLeader(), { ask: "fill", keys, valueBytes, from })
    },
    load: (at, level, ms) => {
      const others = at === "all" ? children.filter((child) => child !== leader) : []
      return loadAll([requireLeader(), ...others], level, ms)
    },
    processes: () =>
      [...children.filter((child) => child === leader), ...children.filter((child) => child !== leader)]
        .map((child) => ({
          name: children.length === 1 ? "all" : `n${children.indexOf(child) + 1}`,
          pid: pidOf(child)
        })),
    stop: async () => {
      await Promise.all(children.splice(0).map((child) => end(child)))
    }
  }
}

const known = new Map<string, Services>()

/** Returns the same cluster for the same folder, so that the sections of a quick run share it. */
export const onDisk = (folder: string): Services => {
  const cluster = known.get(folder) ?? makeOnDisk(folder)
  known.set(folder, cluster)
  return cluster
}

const makeOnDisk = (folder: string): Services =>
  make("embedded", async (children) => {
    let first: string | null = null
    const directories = await makeDirectories(folder, 3)
    for (const [i, directory] of directories.entries()) {
      const child = launch({ kind: "node", directory, nodeId: `n${i + 1}`, join: first })
      children.push(child)
      first ??= await until("the first node creates a cluster", defaultLimitMs, async () => {
        const { address, leads } = await requestStatus(child)
        return leads ? address : undefined
      })
    }
  })

/** Embedded nodes, with the callers in their processes. */
export const embeddedContender = (services: Services, at: At): Contender => ({
  name: at === "leader" ? "embedded" : "embedded, spread",
  describe: `distkv, three processes over SSH, on disk, the callers in ${
    at === "leader" ? "the leader's" : "all three"
  }`,
  clusters: [services],
  load: (level, ms) => services.load(at, level, ms)
})

/** Three services that call etcd through the `etcd3` client. As with embedded nodes, the callers run inside them. */
export const etcd3Contender = (etcd: EtcdCluster): Contender => {
  const contender = servicesByCluster.get(etcd) ?? makeEtcd3(etcd)
  servicesByCluster.set(etcd, contender)
  return contender
}

/** Each etcd cluster keeps its services. */
const servicesByCluster = new WeakMap<EtcdCluster, Contender>()

const makeEtcd3 = (etcd: EtcdCluster): Contender => {
  const children: Array<ChildProcess> = []
  const clients: Cluster = {
    name: "etcd3",
    start: async () => {
      const hosts = etcd.endpoints("all").map((endpoint) => `http://${endpoint}`)
      for (let i = 0; i < 3; i++) children.push(launch({ kind: "etcd3", hosts }))
      await Promise.all(children.map(requestStatus))
    },
    ready: async () => {
      await Promise.all(children.map(requestStatus))
    },
    fill: (keys, valueBytes, from) => etcd.fill(keys, valueBytes, from),
    processes: () => children.map((child, i) => ({ name: `s${i + 1}`, pid: pidOf(child) })),
    stop: async () => {
      await Promise.all(children.splice(0).map((child) => end(child)))
    }
  }
  return {
    name: "etcd3",
    describe: "three services on the etcd3 client of npm, beside three etcd nodes",
    clusters: [etcd, clients],
    load: (level, ms) => loadAll(children, level, ms)
  }
}
