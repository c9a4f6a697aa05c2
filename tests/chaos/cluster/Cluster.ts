/** A cluster of real nodes, started as users start them, with a process of clients beside each. */
import type { SettingsInput } from "@distkv/core"
import {
  bundleProgram,
  heapFlags,
  pidOf,
  programFile,
  shareKeys,
  type SpawnedNode,
  spawnNode,
  start,
  until
} from "@distkv/harness"
import { Keys } from "@distkv/transport-ssh"
import { Effect } from "effect"
import { existsSync, mkdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { fileURLToPath } from "node:url"
import { WatchAudit } from "../audit/WatchAudit.ts"
import { makeNamespaces } from "../network/Namespaces.ts"
import type { Network, NetworkKind } from "../network/Network.ts"
import { type Distance, makeProxies } from "../network/Proxies.ts"
import type { Call, FromClients, Workload } from "../workloads/Protocol.ts"
import { ChaosNode } from "./ChaosNode.ts"

const programWithSettings = fileURLToPath(new URL("node.ts", import.meta.url))
const clientsFile = fileURLToPath(new URL("../workloads/main.ts", import.meta.url))
const nodeFlags = [...heapFlags, "--expose-gc", "--import", new URL("memory-probe.mjs", import.meta.url).href]

export interface ClusterOptions {
  readonly directory: string
  readonly nodes: number
  readonly network: NetworkKind
  readonly electionTimeoutMs: number
  readonly heartbeatMs: number
  /** Extra flags of `distkv start`. */
  readonly flags?: ReadonlyArray<string> | undefined
  /** Settings that have no flags. If they are given, the nodes run `node.ts` instead of `distkv`. */
  readonly settings?: SettingsInput | undefined
  /** So many of the last nodes are not started. Default: 0. */
  readonly spares?: number | undefined
  /** Needs the network `proxy`. */
  readonly distance?: Distance | undefined
  /** The first node's HTTP port, which the others follow. Default: a free port at each start. */
  readonly firstHttpPort?: number | undefined
  /** Further variables for the nodes. */
  readonly env?: Readonly<Record<string, string>> | undefined
}

export interface Leader {
  readonly node: ChaosNode
  readonly term: number
}

export class Cluster {
  readonly nodes: Array<ChaosNode> = []
  readonly network: Network
  readonly calls: Array<Call> = []
  readonly watchAudit = new WatchAudit()
  private readonly options: ClusterOptions
  private readonly listeners = new Set<(call: Call) => void>()

  private constructor(options: ClusterOptions, network: Network) {
    this.options = options
    this.network = network
  }

  /** Bundles the program, creates the network and the keys, starts all nodes, and waits until they are voters. */
  static async start(options: ClusterOptions): Promise<Cluster> {
    bundleProgram()
    const network = await (options.network === "namespaces"
      ? makeNamespaces(options.nodes)
      : makeProxies(options.nodes, options.distance))
    const cluster = new Cluster(options, network)
    for (let index = 0; index < options.nodes; index++) cluster.addNode(index)
    for (const { directory } of cluster.nodes) {
      mkdirSync(directory, { recursive: true })
      await Effect.runPromise(Keys.init(directory))
    }
    shareKeys(cluster.nodes.map(({ directory }) => directory))
    const voters = options.nodes - (options.spares ?? 0)
    for (const node of cluster.nodes.slice(0, voters)) await cluster.launch(node)
    await cluster.waitForVoters(60_000, voters)
    return cluster
  }

  private addNode(index: number): void {
    const { directory } = this.options
    const log = join(directory, `clients-${index + 1}.log`)
    const clients = start(this.network.at(index, [process.execPath, clientsFile, String(index)]), log)
    const node = new ChaosNode(index, directory, clients)
    this.nodes.push(node)
    // Without its clients the run would wait forever, so this error is left uncaught and ends it.
    clients.once("exit", (code, signal) => {
      throw new Error(`the clients of ${node.id} ended with ${code ?? signal}:\n${readFileSync(log, "utf8")}`)
    })
    clients.on("message", (message: FromClients) => {
      if (message._tag === "Seen") this.watchAudit.record(node.id, message)
      if (message._tag === "Held") this.watchAudit.leases.hold(message)
      if (message._tag !== "Calls") return
      for (const call of message.calls) {
        this.calls.push(call)
        for (const listener of this.listeners) listener(call)
      }
    })
  }

  /** Starts a node and waits until it listens. Its first start creates the cluster or joins it. */
  async launch(node: ChaosNode): Promise<void> {
    node.http = (await this.spawn(node).listening(60_000)).http
    node.send({ _tag: "Address", http: node.http })
  }

  /** Starts a node without waiting. */
  spawn(node: ChaosNode): SpawnedNode {
    const { directory, electionTimeoutMs, env, firstHttpPort, flags = [], heartbeatMs, settings } = this.options
    const httpPort = firstHttpPort === undefined ? 0 : firstHttpPort + node.index
    const isNew = !existsSync(join(node.directory, "identity.json"))
    const firstAddress = this.network.raftFlags(0).at(-1) ?? ""
    const script = settings === undefined ? [programFile] : [programWithSettings, JSON.stringify(settings)]
    const spawned = spawnNode({
      program: this.network.at(node.index, [process.execPath, ...nodeFlags, ...script]),
      dataDir: node.directory,
      flags: [
        ...["--node-id", node.id, ...this.network.raftFlags(node.index), "--http", `127.0.0.1:${httpPort}`],
        ...["--election-timeout", `${electionTimeoutMs}ms`, "--heartbeat", `${heartbeatMs}ms`, "--log-level", "info"],
        ...!isNew ? [] : node.index === 0 ? ["--bootstrap"] : ["--join", firstAddress],
        ...flags
      ],
      env: { NODE_COMPILE_CACHE: join(directory, "compiled"), ...env }
    })
    node.process = spawned.child
    node.paused = false
    this.network.started(node.index, pidOf(spawned.child))
    return spawned
  }

  /** Calls `listener` with every further call of a client. Returns a function that unsubscribes. */
  listen(listener: (call: Call) => void): () => void {
    this.listeners.add(listener)
    return () => void this.listeners.delete(listener)
  }

  load(workload: Workload): void {
    for (const node of this.nodes) node.send({ _tag: "Load", workload })
  }

  async stopLoad(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.stopLoad()))
  }

  /** The node with the highest term among those that report being leader, if any. */
  async leader(): Promise<Leader | undefined> {
    const views = await Promise.all(
      this.nodes.filter((node) => node.serves).map(async (node) => ({ node, view: await node.status() }))
    )
    let found: Leader | undefined
    for (const { node, view } of views) {
      if (view?.role !== "leader" || view.leader !== node.id) continue
      const term = Number(view.term)
      if (found === undefined || term > found.term) found = { node, term }
    }
    return found
  }

  waitForLeader(limitMs: number): Promise<Leader> {
    return until("a leader is elected", limitMs, () => this.leader(), 10)
  }

  /** Waits until the leader reports so many healthy voters. */
  async waitForVoters(limitMs: number, count: number = this.nodes.length): Promise<void> {
    await until(`${count} nodes are healthy voters`, limitMs, async () => {
      const leader = await this.leader()
      const view = await leader?.node.status()
      const healthy = view?.members.filter((member) => member.voter && member.healthy !== false) ?? []
      return healthy.length === count || undefined
    })
  }

  /** Waits until all serving nodes are connected to each other. */
  async waitForConnections(limitMs: number): Promise<void> {
    await until("all nodes are connected to each other", limitMs, async () => {
      const serving = this.nodes.filter((node) => node.serves)
      const pages = await Promise.all(serving.map((node) => node.request("GET", "/metrics")))
      const isConnected = pages.every(({ body }) =>
        [...body.matchAll(/^distkv_peer_connected\{.*\} 1$/gm)].length >= serving.length - 1
      )
      return isConnected || undefined
    })
  }
}
