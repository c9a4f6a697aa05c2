/** Unchanged BullMQ under `distkv/register`, through kills, partitions, updates, a bucket, and a move from Redis. */
import { type Command, drawPort, end, needTool, readOutput, start, until, Violation } from "@distkv/harness"
import { Queue } from "bullmq"
import type { Redis } from "ioredis"
import { mkdirSync, rmSync } from "node:fs"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { pathToFileURL } from "node:url"
import type { Network } from "../network/Network.ts"
import { makeProxies } from "../network/Proxies.ts"
import { atLeast, atMost, type Figure, info } from "../run/Report.ts"
import { connectRedis } from "./RedisClient.ts"
import { Replica, stallMs } from "./Replicas.ts"

/** The program of a replica. */
export const source: string = 'await import("distkv/register")\nawait import("./bullmq.mjs")\n'
const all = [0, 1, 2]

/** Three replicas, each with a client in this process. */
export class Service {
  readonly replicas: Array<Replica> = []
  readonly urls: Array<string> = []
  readonly clients: Array<Redis> = []
  readonly network: Network
  /** The ids of the jobs that were acknowledged. */
  readonly added: Array<string> = []

  private constructor(network: Network) {
    this.network = network
  }

  /**
   * After a stop signal, each replica uses Redis for `drainStepMs` longer than the previous one. `command` replaces the
   * program under `distkv/register`.
   */
  static async start(
    project: string,
    variables: Readonly<Record<string, string>> = {},
    drainStepMs: number = 0,
    command?: Command
  ): Promise<Service> {
    const service = new Service(await makeProxies(all.length))
    const peers = all.map((i) => service.network.raftFlags(i).at(-1)!)
    const shared = {
      DISTKV_PEERS: peers.join(),
      DISTKV_SECRET: crypto.randomUUID(),
      DISTKV_LOG_LEVEL: "info",
      ...variables
    }
    for (const i of all) {
      const [redis, http] = [`127.0.0.1:${await drawPort()}`, await drawPort()]
      service.urls.push(`redis://${redis}`)
      service.replicas.push(
        new Replica(`n${i}`, project, source, {
          ...shared,
          DISTKV_DATA_DIR: `n${i}`,
          DISTKV_RAFT: service.network.raftAddress(i),
          DISTKV_ADVERTISE: peers[i]!,
          DISTKV_HTTP: `127.0.0.1:${http}`,
          DISTKV_REDIS: redis,
          DASHBOARD_PORT: String(http),
          DRAIN_MS: String(i * drainStepMs),
          REDIS_URL: service.urls[i]!,
          PORT: String(await drawPort()),
          NODE_COMPILE_CACHE: join(project, "compiled")
        }, command)
      )
    }
    await service.launch(...all)
    service.clients.push(...service.urls.map(connectRedis))
    return service
  }

  async launch(...indexes: ReadonlyArray<number>): Promise<void> {
    const started = indexes.map((i) => this.replicas[i]!.start())
    for (const i of indexes) this.network.started(i, this.replicas[i]!.child!.pid!)
    await Promise.all(started)
  }

  /** Drops all traffic between this replica and the others, until the network is healed. */
  cutOff(victim: number): void {
    for (const other of all.filter((i) => i !== victim)) {
      this.network.silence(victim, other)
      this.network.silence(other, victim)
    }
  }

  findOwner(): Promise<number> {
    return until("one owner", stallMs, async () => {
      for (const replica of this.replicas) replica.checkAlive()
      const pages = await Promise.all(
        this.replicas.map(async ({ storeUrl }) => (await fetch(`${storeUrl}/metrics`)).text())
      )
      const owners = all.filter((i) => pages[i]!.includes("\ndistkv_redis_is_owner 1"))
      return owners.length === 1 ? owners[0] : undefined
    }, 200)
  }

  /** A replica serves before it has its vote back, and until then the loss of another one can end the quorum. */
  async awaitVoters(): Promise<void> {
    for (const { name, storeUrl } of this.replicas) {
      await until(`${name} knows three voters`, stallMs, async () => {
        const response = await fetch(`${storeUrl}/v1/cluster`)
        const { members } = await response.json() as { readonly members: ReadonlyArray<{ readonly standing: string }> }
        return members.filter(({ standing }) => standing === "voter").length === all.length || undefined
      }, 200)
    }
  }

  /** Adds jobs through these clients. No call may fail, and each job has one attempt. */
  async add(count: number, clients: ReadonlyArray<Redis> = this.clients, delay: number = 0): Promise<void> {
    let left = count
    await Promise.all(clients.flatMap((connection) => {
      const queue = new Queue("mails", { connection, skipVersionCheck: true }).on("error", () => {})
      const addOne = () => queue.add("mail", {}, { jobId: crypto.randomUUID(), delay, removeOnComplete: true })
      return Array.from({ length: 8 }, async () => {
        while (left-- > 0) this.added.push((await addOne()).id!)
      })
    }))
  }

  async auditJobs(): Promise<Figure> {
    for (let missing = Infinity; missing > 0;) {
      missing = await until(`progress with ${missing} unfinished or lost jobs`, stallMs, async () => {
        for (const replica of this.replicas) replica.checkAlive()
        const failed = await this.clients[0]!.zcard("bull:mails:failed")
        if (failed > 0) throw new Violation(`${failed} jobs are stored as failed`)
        const done = new Set(await this.clients[0]!.smembers("done"))
        const { length } = this.added.filter((id) => !done.has(id))
        return length < missing ? length : undefined
      }, 1000)
      await sleep(1000)
    }
    return info("acknowledged jobs, all completed", this.added.length, "")
  }
}

const jobsPerKill = 2500

/** Two of three faults are kills, and three of four hit the owner. Only a killed replica may lose a connection. */
export const bullmqInStorm = async (project: string, jobs: number = 50_000): Promise<ReadonlyArray<Figure>> => {
  const service = await Service.start(project, { COUNTS: "true" })
  const rounds = Math.ceil(1.5 * jobs / jobsPerKill)
  const values: Array<number> = []
  let isOver = false
  let closes = 0
  const count = async (client: Redis, i: number): Promise<void> => {
    const replica = service.replicas[i]!
    let pid = replica.child!.pid!
    client.on("ready", () => pid = replica.child?.pid ?? pid)
    client.on("close", () => closes += Number(!replica.killed.has(pid)))
    for (; !isOver; await sleep(5)) values.push(await client.incr("counter"))
  }
  const disturb = async (round: number): Promise<void> => {
    const victim = (await service.findOwner() + Number(round % 4 === 0)) % all.length
    await sleep(300)
    if (round % 3 !== 0) return await service.replicas[victim]!.kill().then(() => service.launch(victim))
    service.cutOff(victim)
    await sleep(round % 2 === 0 ? 3000 : 8000)
    service.network.heal()
  }
  const play = async (): Promise<void> => {
    for (let round = 1; round <= rounds; round++) {
      await Promise.all([service.add(Math.round(jobs * round / rounds) - service.added.length), disturb(round)])
      console.log(`round ${round} of ${rounds}: ${service.added.length} jobs added`)
    }
    isOver = true
  }
  await Promise.all([play(), ...service.clients.map(count)])
  const kills = service.replicas.reduce((sum, { killed }) => sum + killed.size, 0)
  // The client of a killed replica repeats its one unanswered INCR.
  const surplus = Number(await service.clients[0]!.get("counter")) - values.length
  return [
    await service.auditJobs(),
    info("kills", kills, ""),
    info("partitions", Math.floor(rounds / 3), ""),
    atLeast("values from INCR", values.length, rounds, ""),
    atMost("values that came twice", values.length - new Set(values).size, 0, ""),
    atMost("increments without a reply", surplus, kills, ""),
    atMost("connections that living replicas have closed", closes, 0, "")
  ]
}

/** The replicas check their own clients, and one that has ended by itself is a violation. */
export const updateWithClients = async (project: string, jobs: number = 3000): Promise<ReadonlyArray<Figure>> => {
  const service = await Service.start(project, { COUNTS: "true" })
  const updates = Math.ceil(jobs / 300)
  let handOvers = 0
  for (let turn = 0; turn < updates * all.length; turn++) {
    const i = turn % all.length
    if (await service.findOwner() === i) handOvers++
    await Promise.all([service.add(100), service.replicas[i]!.stopForUpdate(0).then(() => service.launch(i))])
  }
  return [await service.auditJobs(), atLeast("updates of the owner", handOvers, updates, "")]
}

/**
 * After each round, the replicas start from the bucket with the next of `sources`. All rounds but the last write enough
 * for an image, which may be unfinished when the replicas stop.
 */
export const scaleToZero = async (
  project: string,
  jobs: number = 600,
  sources: ReadonlyArray<string> = [source, source]
): Promise<ReadonlyArray<Figure>> => {
  mkdirSync(join(project, "bucket"))
  const bucket = pathToFileURL(join(project, "bucket")).href
  const variables = { DISTKV_EPHEMERAL: "true", DISTKV_BACKUP: bucket, DISTKV_SHUTDOWN_TIMEOUT: "30s" }
  const service = await Service.start(project, variables, 4000)
  const keys: Array<string> = []
  const valueOf = (key: string): string => key.padEnd(100_000, key)
  for (const [round, next] of sources.entries()) {
    const count = round < sources.length - 1 ? 85 * 2 ** round : 10
    await service.add(jobs / 2, service.clients, 5000)
    for (let i = 0; i < count; i++) {
      const key = `k${keys.length}`
      await service.clients[0]!.set(key, valueOf(key))
      keys.push(key)
    }
    await Promise.all(service.replicas.map((replica) => replica.stopForUpdate(0)))
    for (const replica of service.replicas) {
      rmSync(replica.dataDir, { recursive: true })
      replica.source = next
    }
    await service.launch(...all)
    const values = await until("the keys", stallMs, () => service.clients[1]!.mget(keys))
    const lost = keys.find((key, i) => values[i] !== valueOf(key))
    if (lost !== undefined) throw new Violation(`${lost} has not come back from the bucket`)
  }
  return [
    await service.auditJobs(),
    info("keys that came back", keys.length, ""),
    atLeast(
      "last writes of draining replicas",
      await service.clients[0]!.scard("drained"),
      sources.length * all.length,
      ""
    )
  ]
}

/** The jobs go from Redis to a spare database of distkv, back to Redis, and then to the workers' database. */
export const moveFromRedis = async (project: string, jobs: number = 2000): Promise<ReadonlyArray<Figure>> => {
  needTool("redis-server", "apt-get install redis-server")
  const port = String(await drawPort())
  const command = ["redis-server", "--bind", "127.0.0.1", "--port", port, "--save", ""] as const
  const server = start(command, join(project, "redis.log"), { cwd: project, ipc: false })
  const service = await Service.start(project)
  const [redis, distkv] = [`redis://127.0.0.1:${port}`, service.urls[0]!]
  const copy = (from: string, to: string): Promise<string> =>
    readOutput([process.execPath, join(project, "node_modules", ".bin", "distkv"), "redis", "copy", from, to])
  for (const delay of [0, 20_000]) await service.add(jobs / 2, [connectRedis(redis)], delay)
  await copy(`${redis}/0`, `${distkv}/1`)
  await copy(`${distkv}/1`, `${redis}/2`)
  await copy(`${redis}/2`, `${distkv}/3`)
  await end(server)
  await service.clients[0]!.swapdb(0, 3)
  return [await service.auditJobs()]
}
