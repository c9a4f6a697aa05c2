/** The processes of a row: three nodes in containers, three callers, and this one as the bystander. */
import { type Command, drawPort, end, pidOf, start, until } from "@distkv/harness"
import type * as Promises from "@distkv/promises"
import type { ChildProcess } from "node:child_process"
import { randomUUID } from "node:crypto"
import { createRequire } from "node:module"
import { join } from "node:path"
import { etcdWithoutGenerator } from "../clusters/EtcdCluster.ts"
import { defaultLimitMs } from "../clusters/Limits.ts"
import type { ResultReply } from "../clusters/Protocol.ts"
import { servers } from "../clusters/Servers.ts"
import { nodeIds, request } from "../clusters/Services.ts"
import type { Assignment, Steps } from "./caller.ts"
import { type Container, makeContainer } from "./Container.ts"
import { listedKeys, value } from "./Loads.ts"
import { type Call, connectEtcd } from "./Protocols.ts"

export type Setup = Pick<Assignment, "way" | "load" | "project"> & { readonly folder: string }

type Results<Step extends keyof Steps> = Promise<ReadonlyArray<Awaited<ReturnType<Steps[Step]>>>>

interface Processes {
  readonly endpoints: ReadonlyArray<string>
  /** Those of the nodes. */
  readonly pids: ReadonlyArray<number>
  readonly callers: ReadonlyArray<ChildProcess>
}

export interface Deployment extends Processes, Pick<Container, "limitCpu"> {
  /** The bystander's client; null with etcd. */
  readonly kv: Promises.DistKv | null
  /** A write by the bystander. */
  readonly write: Call
}

/** Registers what ends a part of the deployment. */
type Defer = (stop: () => unknown) => void

/** Has each caller take a step. */
export const ask = <Step extends keyof Steps>(
  callers: ReadonlyArray<ChildProcess>,
  step: Step,
  amount: number = 0,
  ms: number = 0
): Results<Step> =>
  Promise.all(callers.map(async (child) => {
    const reply = await request<ResultReply>(child, { ask: step, amount, ms }, ms + 4 * defaultLimitMs)
    return reply.result
  })) as Results<Step>

const startCaller = (assignment: Setup & Assignment, i: number, defer: Defer, container?: Container): ChildProcess => {
  const command: Command = [process.execPath, join(import.meta.dirname, "caller.ts"), JSON.stringify(assignment)]
  const child = start(container?.wrap(command) ?? command, join(assignment.folder, `caller${i + 1}.log`))
  defer(() => end(child))
  return child
}

const startEmbedded = async (setup: Setup, containers: ReadonlyArray<Container>, defer: Defer): Promise<Processes> => {
  const [host, ports] = ["127.0.0.1", await Promise.all(containers.map(drawPort))]
  const common = { peers: ports.map((port) => `${host}:${port}`), expect: 3, secret: randomUUID(), signals: false }
  const callers = ports.map((port, i) => {
    const node = { ...common, dataDir: join(setup.folder, `n${i + 1}`), raft: { host, port }, http: { host, port: 0 } }
    return startCaller({ ...setup, endpoints: [], node }, i, defer, containers[i])
  })
  return { callers, pids: callers.map(pidOf), endpoints: (await ask(callers, "ready")).map((url) => url!) }
}

const startServers = async (setup: Setup, containers: ReadonlyArray<Container>, defer: Defer): Promise<Processes> => {
  const program: Command = [process.execPath, join(setup.project, "node_modules", ".bin", "distkv")]
  const cluster = setup.way === "etcd"
    ? etcdWithoutGenerator(setup.folder, 3)
    : servers(setup.folder, { programOf: (id) => containers[nodeIds(3).indexOf(id)]!.wrap(program) })
  defer(cluster.stop)
  await cluster.start()
  const pids = cluster.processes().map(({ pid }) => pid)
  if (setup.way === "etcd") pids.forEach((pid, i) => containers[i]!.add(pid))
  await cluster.ready()
  const endpoints = ("addresses" in cluster ? cluster.addresses : cluster.endpoints)("all").map((at) => `http://${at}`)
  const callers = endpoints.map((_, i) =>
    startCaller({ ...setup, endpoints: [...endpoints.slice(i), ...endpoints.slice(0, i)] }, i, defer)
  )
  await ask(callers, "ready")
  return { callers, pids, endpoints }
}

/** Also writes the keys that gets and lists read. */
const connectBystander = async (
  { project, way }: Setup,
  endpoints: ReadonlyArray<string>,
  defer: Defer
): Promise<Pick<Deployment, "kv" | "write">> => {
  const batches = Map.groupBy(listedKeys, (_, i) => Math.floor(i / 100)).values()
  if (way === "etcd") {
    const { calls, close } = connectEtcd(endpoints[0]!)
    defer(close)
    for (const keys of batches) await Promise.all(keys.map(calls["sets"]!))
    return { kv: null, write: calls["sets"]! }
  }
  const { connect }: typeof Promises = createRequire(`${project}/`)("distkv/promises")
  const kv = await connect({ endpoints, signals: false })
  defer(() => kv.close({ timeout: "2s" }))
  await until(
    "three nodes vote",
    defaultLimitMs,
    async () => (await kv.status()).members.filter(({ standing }) => standing === "voter")[2]
  )
  for (const keys of batches) await kv.setMany(keys.map((key) => [key, value]), { timeout: defaultLimitMs })
  return { kv, write: (key) => kv.set(key, value) }
}

/** The nodes begin without a quota. */
export const withDeployment = async (setup: Setup, use: (deployment: Deployment) => Promise<void>): Promise<void> => {
  const containers = nodeIds(3).map(() => makeContainer(2 ** 30))
  const limitCpu: Container["limitCpu"] = (millicores) => containers.forEach((one) => one.limitCpu(millicores))
  const stops: Array<() => unknown> = containers.map(({ remove }) => remove)
  const defer: Defer = (stop) => stops.unshift(stop)
  try {
    const processes = await (setup.way === "embedded" ? startEmbedded : startServers)(setup, containers, defer)
    const bystander = await connectBystander(setup, processes.endpoints, defer)
    await use({ ...processes, ...bystander, limitCpu })
  } finally {
    limitCpu(null)
    for (const stop of stops) await stop()
  }
}
