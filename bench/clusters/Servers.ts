/** distkv as servers: processes with SSH and data on disk, called over HTTP by `wrk`. */
import { type Command, end, launchNode, pidOf, programFile, type RunningNode, until } from "@distkv/harness"
import { join } from "node:path"
import type { At, Contender, Restarting } from "../Contender.ts"
import { formatKey } from "../load/Callers.ts"
import { wrk } from "../load/Wrk.ts"
import { defaultLimitMs, longLimitMs } from "./Limits.ts"
import { makeDirectories, nodeIds } from "./Services.ts"

export interface ServersOptions {
  /** Default 3. */
  readonly nodes?: number
  readonly nodeFlags?: ReadonlyArray<string>
  /** Further options of `distkv start`. */
  readonly startFlags?: ReadonlyArray<string>
  /** The same for a single node. */
  readonly flagsOf?: (id: string) => ReadonlyArray<string>
  /** The command that stands for `distkv`. Default: this checkout's program, with `nodeFlags`. */
  readonly programOf?: (id: string) => Command
  readonly env?: Readonly<Record<string, string>>
  readonly name?: string
}

interface ClusterJson {
  readonly nodeId: string
  readonly leader: string | null
  readonly members: ReadonlyArray<{ readonly voter: boolean }>
}

export interface Servers extends Restarting {
  /** `host:port` of the HTTP interfaces, the leader's first. */
  readonly addresses: (at: At) => ReadonlyArray<string>
  /** The Raft ports. */
  readonly peerPorts: () => ReadonlyArray<number>
}

const readCluster = async (http: string): Promise<ClusterJson> => {
  const response = await fetch(`${http}/v1/cluster`, { signal: AbortSignal.timeout(2_000) })
  return await response.json() as ClusterJson
}

/** Writes many keys per call, so that a million take about a minute. */
const fillOverHttp = async (http: string, keys: number, valueBytes: number, from: number): Promise<void> => {
  const perCall = Math.max(1, Math.min(128, Math.floor(262_144 / valueBytes)))
  const value = "x".repeat(valueBytes)
  let next = from
  const writer = async () => {
    while (next < keys) {
      const first = next
      next += perCall
      const entries: Record<string, string> = {}
      for (let i = first; i < Math.min(keys, first + perCall); i++) entries[formatKey(i)] = value
      const response = await fetch(`${http}/key`, { method: "POST", body: JSON.stringify(entries) })
      if (!response.ok) throw new Error(`the keys could not be written: ${await response.text()}`)
      await response.arrayBuffer()
    }
  }
  await Promise.all(Array.from({ length: 8 }, writer))
}

const startNode = (
  folder: string,
  id: string,
  joinFlags: ReadonlyArray<string>,
  { env, flagsOf, nodeFlags = [], programOf, startFlags = [] }: ServersOptions,
  limitMs = defaultLimitMs
): Promise<RunningNode> => {
  const flags = ["--node-id", id, "--raft", "127.0.0.1:0", "--http", "127.0.0.1:0", "--log-level", "warn"]
  return launchNode({
    program: programOf?.(id) ?? [process.execPath, ...nodeFlags, programFile],
    dataDir: join(folder, id),
    flags: [...flags, ...startFlags, ...flagsOf?.(id) ?? [], ...joinFlags],
    env,
    // With an IPC channel, the program could not restart itself with its V8 options.
    ipc: false
  }, limitMs)
}

const known = new Map<string, Servers>()

/** Returns the same cluster for the same folder, so that the sections of a quick run share it. */
export const servers = (folder: string, options: ServersOptions = {}): Servers => {
  const cluster = known.get(folder) ?? make(folder, options)
  known.set(folder, cluster)
  return cluster
}

const make = (folder: string, options: ServersOptions): Servers => {
  const { nodes: size = 3 } = options
  const nodes: Array<RunningNode> = []
  let leader: RunningNode | undefined

  const findLeader = async (): Promise<RunningNode | undefined> => {
    const views = await Promise.all(nodes.map(({ http }) => readCluster(http)))
    const named = views[0]?.leader ?? null
    const agreed = views.every(({ leader, members }) =>
      leader === named && members.filter(({ voter }) => voter).length === size
    )
    return agreed && named !== null ? nodes[views.findIndex(({ nodeId }) => nodeId === named)] : undefined
  }
  const ordered = () => [...nodes.filter((node) => node === leader), ...nodes.filter((node) => node !== leader)]

  return {
    name: options.name ?? "http",
    addresses: (at) => ordered().slice(0, at === "all" ? size : 1).map(({ http }) => new URL(http).host),
    peerPorts: () => nodes.map(({ raft }) => Number(raft.slice(raft.lastIndexOf(":") + 1))),
    folders: () => nodes.map(({ nodeId }) => join(folder, nodeId)),
    ids: () => ordered().map(({ nodeId }) => nodeId),
    start: async () => {
      await makeDirectories(folder, size)
      for (const id of nodeIds(size)) {
        const founder = nodes[0]?.raft
        nodes.push(await startNode(folder, id, founder === undefined ? ["--bootstrap"] : ["--join", founder], options))
      }
    },
    ready: async () => {
      leader = await until(`${options.name ?? "distkv"} elects a leader`, defaultLimitMs, findLeader, 50)
    },
    fill: (keys, valueBytes, from = 0) => fillOverHttp(leader?.http ?? "", keys, valueBytes, from),
    kill: async (id) => {
      const node = nodes.find((one) => one.nodeId === id)
      if (node !== undefined) await end(node.child)
    },
    restart: async (id) => {
      const at = nodes.findIndex((one) => one.nodeId === id)
      nodes[at] = await startNode(folder, id, [], options, longLimitMs)
    },
    serves: async () => {
      await Promise.all(nodes.map(({ http, nodeId: id }) =>
        until(
          `${id} answers a linearizable read`,
          longLimitMs,
          async () => (await fetch(`${http}/v1/kv/${formatKey(0)}`)).ok ? true : undefined,
          10
        )
      ))
    },
    processes: () => ordered().map(({ child, nodeId: id }) => ({ name: id, pid: pidOf(child) })),
    stop: async () => {
      await Promise.all(nodes.splice(0).map(({ child }) => end(child)))
    }
  }
}

/** distkv's servers under `wrk`. */
export const httpContender = (cluster: Servers, at: At): Contender => ({
  name: at === "leader" ? cluster.name : `${cluster.name}, spread`,
  describe: `distkv, three servers over SSH, on disk, wrk at ${at === "leader" ? "the leader" : "all three"}`,
  clusters: [cluster],
  load: (level, ms) => wrk(cluster.addresses(at), level, ms)
})
