/** Three replicas of a service: each with an embedded node, or all with one Redis. */
import { cpuMicros, drawPort, end, pidOf } from "@distkv/harness"
import { randomUUID } from "node:crypto"
import { join } from "node:path"
import { startScript } from "../clusters/Programs.ts"
import type { CountReply } from "../clusters/Protocol.ts"
import { request } from "../clusters/Services.ts"
import type { Latency } from "../Contender.ts"
import { install, ioredis } from "../footprint/Installs.ts"
import { type Redis, startRedis } from "../footprint/Redis.ts"
import { mergeHistograms, summarizeLatency } from "../load/Percentiles.ts"
import type { Place } from "./Backends.ts"
import type { Step } from "./replica.ts"

export const bullmq = "bullmq@6.9.0"

export interface Replicas {
  /** Has each replica take the step, and returns their answers. */
  readonly ask: (step: Step["ask"], amount?: number, ms?: number) => Promise<ReadonlyArray<number>>
  readonly askOne: (index: number, step: Step["ask"], amount: number) => Promise<number>
  /** The latency of what was timed since the last call of this; null if nothing was. */
  readonly takeLatency: () => Promise<Latency | null>
  /** Those of the servers too. */
  readonly pids: ReadonlyArray<number>
  /** The processor time of all processes so far. */
  readonly readMicros: () => number
  /** Leaves the servers running. */
  readonly stopClients: () => Promise<unknown>
  readonly stop: () => Promise<void>
}

export const startReplicas = (
  places: ReadonlyArray<Place>,
  servers: ReadonlyArray<Omit<Redis, "port">> = []
): Replicas => {
  const script = new URL("replica.ts", import.meta.url)
  const children = places.map((place, i) => startScript(script, [`${i}`], { BENCH_PLACE: JSON.stringify(place) }))
  const pids = [...children.map(pidOf), ...servers.map(({ pid }) => pid)]
  const stopClients = () => Promise.all(children.map((child) => end(child)))
  const askAll = (step: Step) => Promise.all(children.map((child) => request<CountReply>(child, step)))
  return {
    pids,
    stopClients,
    ask: async (ask, amount = 0, ms = 0) => (await askAll({ ask, amount, ms })).map(({ count }) => count),
    askOne: async (index, ask, amount) => (await request<CountReply>(children[index]!, { ask, amount, ms: 0 })).count,
    takeLatency: async () => {
      const replies = await askAll({ ask: "takeLatencies", amount: 0, ms: 0 })
      const all = mergeHistograms(replies.map(({ latencies }) => latencies!))
      return all.totalCount === 0 ? null : summarizeLatency(all)
    },
    readMicros: () => pids.reduce((sum, pid) => sum + cpuMicros(pid), 0),
    stop: async () => {
      await stopClients()
      await Promise.all(servers.map(({ stop }) => stop()))
    }
  }
}

/**
 * With a `project`, they run the package that it has installed, by default with the node on a thread. With
 * `redisPorts`, there is a replica for each of these, and it uses Redis' protocol.
 */
export const startEmbedded = async (
  folder: string,
  project?: string,
  redisPorts?: ReadonlyArray<number>,
  thread: boolean = project !== undefined
): Promise<Replicas> => {
  const host = "127.0.0.1"
  const ports = [await drawPort(), await drawPort(), await drawPort()].slice(0, redisPorts?.length)
  const cluster = { peers: ports.map((port) => `${host}:${port}`), expect: 3, secret: randomUUID() }
  const common = { ...ports.length > 1 && cluster, signals: false, logLevel: "error", timeout: "2m" } as const
  return startReplicas(ports.map((port, i) => ({
    project,
    ...redisPorts && { redisPort: redisPorts[i]! },
    node: { ...common, thread, dataDir: join(folder, `${port}`), raft: { host, port } }
  })))
}

/** It never rewrites its file, since that runs in a child process, whose time would not be counted. */
export const startDurableRedis = (folder: string): Promise<Redis> =>
  startRedis(folder, ["--appendonly", "yes", "--appendfsync", "always", "--auto-aof-rewrite-percentage", "0"])

export const startWithRedis = async (project: string): Promise<Replicas> => {
  await install(project, bullmq, ioredis)
  const redis = await startDurableRedis(project)
  return startReplicas([1, 2, 3].map(() => ({ redisPort: redis.port, project })), [redis])
}
