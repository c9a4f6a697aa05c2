/** Three processes of `distkv start --redis` or `distkv run`, and Redis' own tools as their clients. */
import { drawPort, launchNode, maximum, type NodeOptions, readOutput, type RunningNode, until } from "@distkv/harness"
import { randomUUID } from "node:crypto"
import { mkdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { longLimitMs } from "../clusters/Limits.ts"

export interface Node extends RunningNode {
  readonly port: number
  /** Where Node writes its diagnostic report at SIGUSR2. */
  readonly reportFile: string
}

interface Status {
  readonly nodeId: string
  readonly role: string
  readonly members: ReadonlyArray<{ readonly standing: string }>
  readonly redis: { readonly owner: string | null; readonly keys: number; readonly usedMemory: number }
}

interface DiagnosticReport {
  readonly workers: ReadonlyArray<{ javascriptHeap: Record<"totalCommittedMemory" | "externalMemory", number> }>
}

const host = "127.0.0.1"

export const readStatus = async ({ http }: Node): Promise<Status> =>
  await (await fetch(`${http}/v1/cluster`)).json() as Status

/** Waits for a node whose status passes the test. */
export const findNode = (nodes: ReadonlyArray<Node>, test: (status: Status) => boolean): Promise<Node> =>
  until(
    "a leader or an owner",
    longLimitMs,
    async () => nodes[(await Promise.all(nodes.map(readStatus))).findIndex(test)]
  )

export const findOwner = (nodes: ReadonlyArray<Node>): Promise<Node> =>
  findNode(nodes, ({ nodeId, redis, role }) => role === "leader" && redis.owner === nodeId)

export const startNodes = async (
  folder: string,
  how: Pick<NodeOptions, "program" | "runs"> = {}
): Promise<ReadonlyArray<Node>> => {
  mkdirSync(folder, { recursive: true })
  const peers = [await drawPort(), await drawPort(), await drawPort()].map((port) => `${host}:${port}`)
  const env = { DISTKV_SECRET: randomUUID(), DISTKV_PEERS: peers.join(), DISTKV_REDIS_MAX_MEMORY: "1GiB" }
  const nodes = await Promise.all(peers.map(async (raft, i) => {
    const port = await drawPort()
    const flags = ["--raft", raft, "--http", `${host}:0`, "--redis", `${host}:${port}`]
    const reportFile = join(folder, `n${i}.report.json`)
    const NODE_OPTIONS = `--report-on-signal --report-exclude-network --report-exclude-env --report-filename=${
      JSON.stringify(reportFile)
    }`
    const options = { ...how, dataDir: join(folder, `n${i}`), flags, env: { ...env, NODE_OPTIONS }, ipc: false }
    return { ...await launchNode(options, longLimitMs), port, reportFile }
  }))
  await until("an answer", longLimitMs, () => callRedis(nodes[0]!.port, "PING"))
  return nodes
}

/** The heap and the buffers of the node's largest thread, which is that of the commands. Garbage counts too. */
export const readThreadBytes = async ({ pid, reportFile }: Node): Promise<number> => {
  process.kill(pid, "SIGUSR2")
  const read = () => JSON.parse(readFileSync(reportFile, "utf8")) as DiagnosticReport
  const { workers } = await until("a diagnostic report", longLimitMs, read)
  return maximum(workers.map(({ javascriptHeap: heap }) => heap.totalCommittedMemory + heap.externalMemory))
}

export const callRedis = (port: number, ...words: ReadonlyArray<string>): Promise<string> =>
  readOutput(["redis-cli", "-e", "-h", host, "-p", String(port), ...words])

/** Runs one test of `redis-benchmark`. */
export const runBenchmark = async (
  port: number,
  flags: string
): Promise<Record<"perSecond" | "p50" | "p99" | "longestMs", number>> => {
  const output = await readOutput(["redis-benchmark", "-h", host, "-p", String(port), "--csv", ...flags.split(" ")])
  const cells = JSON.parse(`[${output.trim().split("\n").at(-1)}]`) as ReadonlyArray<string>
  return { perSecond: Number(cells[1]), p50: Number(cells[4]), p99: Number(cells[6]), longestMs: Number(cells.at(-1)) }
}
