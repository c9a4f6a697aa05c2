/** The nodes of a scenario in their containers, with a loader and a bystander. An embedded node is all three. */
import { type Command, logFileFor, spawnNode, start, until } from "@distkv/harness"
import type { ChildProcess } from "node:child_process"
import { join } from "node:path"
import type { Project } from "../client/Projects.ts"
import type { StatusJson } from "../cluster/ChaosNode.ts"
import { limitOperations } from "../disks/Throttles.ts"
import { findGroup } from "../service/Cgroups.ts"
import { ask, awaitSuccess, guard, measure, stop } from "./Processes.ts"
import type { Way } from "./programs/Stores.ts"

export interface Setup {
  readonly directory: string
  readonly project: Project
  /** For each node, the command that runs Node in its memory cgroup. */
  readonly containers: ReadonlyArray<Command>
  readonly scale: number
  readonly iops: number
  readonly lifetimeSeconds: number | undefined
  /** Without these two, the product's defaults apply. */
  readonly timeoutMs: number | undefined
  readonly electionTimeoutMs: number | undefined
}

export interface StoreNode {
  readonly name: string
  readonly directory: string
  readonly container: Command
  readonly raft: string
  readonly url: string
  process: ChildProcess | null
}

export interface Deployment {
  readonly setup: Setup
  readonly way: Way
  nodes: ReadonlyArray<StoreNode>
  isThrottled: boolean
  loader?: ChildProcess | undefined
  bystander?: ChildProcess | undefined
}

/** Long enough to send a large snapshot on a busy machine. */
export const patienceMs = 1_200_000
const secret = crypto.randomUUID()

/** The ports are fixed, since the sandbox has a network of its own. */
export const planDeployment = (setup: Setup, way: Way): Deployment => ({
  setup,
  way,
  isThrottled: false,
  nodes: setup.containers.map((container, i) => ({
    name: `n${i + 1}`,
    directory: join(setup.directory, `n${i + 1}`),
    container,
    raft: `127.0.0.1:${12_000 + i}`,
    url: `http://127.0.0.1:${11_000 + i}`,
    process: null
  }))
})

const startService = (setup: Setup, name: string, node: Command, env?: Record<string, string>): ChildProcess => {
  const log = logFileFor(join(setup.directory, name))
  return guard(start([...node, "service.ts"], log, { cwd: setup.project.directory, env }), log)
}

export const startNode = async (deployment: Deployment, node: StoreNode): Promise<void> => {
  const { isThrottled, nodes, setup, way } = deployment
  const { container, directory, name, raft, url } = node
  const env = {
    DISTKV_SECRET: secret,
    DISTKV_RAFT: raft,
    ...nodes.length > 1 ? { DISTKV_PEERS: nodes.map((one) => one.raft).join() } : { DISTKV_BOOTSTRAP_IF_NEW: "true" },
    ...setup.electionTimeoutMs !== undefined && { DISTKV_ELECTION_TIMEOUT: `${setup.electionTimeoutMs}ms` }
  }
  if (way !== "connect") {
    const variables = way === "open" ? { DATA_DIR: directory } : { ...env, DISTKV_DATA_DIR: directory }
    measure(node.process = startService(setup, name, container, variables), name)
    return await ask(node.process, "use", way, [])
  }
  const program: Command = [...container, setup.project.program]
  const flags = ["--http", new URL(url).host]
  // Only without an IPC channel does the program choose its own heap, as it does for users.
  const { child, listening } = spawnNode({ program, dataDir: directory, flags, env, ipc: false })
  measure(node.process = guard(child, logFileFor(directory)), name)
  if (isThrottled) child.once("exit", limitOperations(node, setup.iops, findGroup(container)))
  await listening(patienceMs)
}

const request = async ({ url }: StoreNode, path: string): Promise<string> => {
  const reply = await fetch(url + path, { signal: AbortSignal.timeout(60_000) })
  const text = await reply.text()
  if (!reply.ok) throw new Error(`${url}${path}: ${reply.status} ${text}`)
  return text
}

export const readMetric = async (node: StoreNode, name: string): Promise<number> => {
  const page = await until(`${node.name} serves its metrics`, patienceMs, () => request(node, "/metrics"), 500)
  return Number(new RegExp(`^distkv_${name} (\\S+)$`, "m").exec(page)![1])
}

/** Waits until these nodes vote, have applied what is committed, and know the same leader among them. */
export const awaitLeader = async (
  { nodes, way }: Pick<Deployment, "nodes" | "way">
): Promise<{ readonly leader: StoreNode; readonly term: number }> => {
  if (way !== "connect") return { leader: nodes[0]!, term: await ask(nodes[0]!.process!, "readTerm") }
  return await until("all nodes vote and serve", patienceMs, async () => {
    const views = await Promise.all(nodes.map(async (node): Promise<StatusJson> => {
      await request(node, "/v1/kv?prefix=none")
      return JSON.parse(await request(node, "/v1/cluster"))
    }))
    const at = views.findIndex(({ nodeId }) => views.every((view) => view.leader === nodeId && view.role !== "learner"))
    return at < 0 ? undefined : { leader: nodes[at]!, term: Number(views[at]!.term) }
  }, 250)
}

/** The loader, whose next commands go to this node, or to the leader. */
export const loaderAt = async (deployment: Deployment, node?: StoreNode): Promise<ChildProcess> => {
  const { loader, way } = deployment
  if (way === "connect") await ask(loader!, "use", way, [(node ?? (await awaitLeader(deployment)).leader).url])
  return loader!
}

export const startAll = async (deployment: Deployment): Promise<void> => {
  const { nodes, setup, way } = deployment
  await Promise.all(nodes.map((node) => startNode(deployment, node)))
  await awaitLeader(deployment)
  const startClient = (name: string): ChildProcess =>
    way === "connect" ? startService(setup, name, [process.execPath]) : nodes[0]!.process!
  deployment.loader = startClient("loader")
  const bystander = deployment.bystander = startClient("bystander")
  if (way === "connect") await Promise.all([loaderAt(deployment), ask(bystander, "use", way, nodes.map((n) => n.url))])
  await ask(bystander, "startBystander", setup.timeoutMs ?? null)
}

export const stopAll = async (deployment: Deployment, signal: NodeJS.Signals = "SIGKILL"): Promise<void> => {
  await Promise.all([stop(deployment.bystander), stop(deployment.loader)])
  deployment.bystander = deployment.loader = undefined
  await Promise.all(deployment.nodes.map((node) => stop(node.process!, signal)))
}

/** Runs `distkv`. With a stopped node, it runs in that node's container, and is measured in its place. */
export const runCommand = ({ setup }: Deployment, args: ReadonlyArray<string>, node?: StoreNode): Promise<void> => {
  const log = join(setup.directory, `${args[0]}.log`)
  const program: Command = node?.container ?? [process.execPath]
  const child = start([...program, setup.project.program, ...args], log, { ipc: false })
  if (node !== undefined) measure(child, node.name)
  return awaitSuccess(child, log)
}
