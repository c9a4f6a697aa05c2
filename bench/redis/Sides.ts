/** The sides of the section `redis`: replicas of a service, and whatever serves Redis' protocol to them. */
import { drawPort, end, until } from "@distkv/harness"
import { join, resolve } from "node:path"
import { longLimitMs } from "../clusters/Limits.ts"
import { install, ioredis, packOwn, packRelease } from "../footprint/Installs.ts"
import { bullmq, type Replicas, startDurableRedis, startEmbedded, startReplicas } from "../jobs/Replicas.ts"
import type { RedisSide } from "./Figures.ts"
import { findNode, findOwner, startNodes } from "./Nodes.ts"

export interface Side {
  readonly replicas: Replicas
  /** The port that each replica uses. */
  readonly ports: ReadonlyArray<number>
  /** Each replica has a node in its own process. */
  readonly isEmbedded: boolean
  /** The index of the replica whose node executes the commands. */
  readonly findOwner: () => Promise<number>
}

const startInside = async (project: string, folder: string, count: number, thread: boolean): Promise<Side> => {
  const ports = [await drawPort(), await drawPort(), await drawPort()].slice(0, count)
  const replicas = await startEmbedded(folder, project, ports, thread)
  const askForOwner = async (): Promise<number | undefined> => {
    const index = (await replicas.ask("isOwner")).indexOf(1)
    return index < 0 ? undefined : index
  }
  return { replicas, ports, isEmbedded: true, findOwner: () => until("an owner", longLimitMs, askForOwner) }
}

/**
 * The replicas run beside `distkv run`, whose own command only sleeps. If it had to pass their IPC channel on, it could
 * not restart itself with its options for V8.
 */
const startWithRun = async (project: string, folder: string): Promise<Side> => {
  const program = [process.execPath, join(project, "node_modules", ".bin", "distkv")] as const
  const nodes = await startNodes(folder, { program, runs: ["sleep", "infinity"] })
  await findNode(nodes, ({ members }) => members.filter(({ standing }) => standing === "voter").length === nodes.length)
  const ports = nodes.map(({ port }) => port)
  const servers = nodes.map(({ child, pid }) => ({ pid, stop: () => end(child) }))
  const replicas = startReplicas(ports.map((redisPort) => ({ redisPort, project })), servers)
  return { replicas, ports, isEmbedded: false, findOwner: async () => nodes.indexOf(await findOwner(nodes)) }
}

const startWithServer = async (project: string): Promise<Side> => {
  await install(project, bullmq, ioredis)
  const server = await startDurableRedis(project)
  const ports = [server.port, server.port, server.port]
  const replicas = startReplicas(ports.map((redisPort) => ({ redisPort, project })), [server])
  return { replicas, ports, isEmbedded: false, findOwner: async () => 0 }
}

/** The result gives a project with that commit or packed file, or else with this checkout. It installs only once. */
const makeInstaller = (source: string | undefined): (folder: string) => Promise<string> => {
  let project: string | undefined
  const findFile = async (to: string): Promise<string> => {
    if (source?.endsWith(".tgz")) return resolve(source)
    return (await (source === undefined ? packOwn() : packRelease(to, source))).distkv
  }
  return async (folder) => project ??= (await install(folder, await findFile(`${folder}-packed`), bullmq, ioredis)).root
}

export const makeStarts = (
  packed: string | undefined,
  against: string,
  thread: boolean
): Record<RedisSide, (folder: string) => Promise<Side>> => {
  const [installOwn, installRelease] = [makeInstaller(packed), makeInstaller(against)]
  return {
    "three": async (folder) => startInside(await installOwn(folder), folder, 3, thread),
    "one": async (folder) => startInside(await installOwn(folder), folder, 1, thread),
    "release": async (folder) => startInside(await installRelease(folder), folder, 3, thread),
    "run": async (folder) => startWithRun(await installOwn(folder), folder),
    "release-run": async (folder) => startWithRun(await installRelease(folder), folder),
    "redis": startWithServer
  }
}
