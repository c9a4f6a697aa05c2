/** Three processes of a service, in a project that has installed the tarball. */
import { type Command, drawPort, end, isAlive, start, until, Violation } from "@distkv/harness"
import type { ChildProcess } from "node:child_process"
import { cpSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { installTarball, withVersionsOf } from "../client/Projects.ts"
import { limitMemory } from "./Cgroups.ts"
import { isCrash, readRuns } from "./Runs.ts"

/** Something must happen within this time. No bound depends on how much happens. */
export const stallMs = 120_000
/** How long the service remembers ids and keeps receipts. */
export const keepMs = 60_000
export const reportMs = 10_000
export const password = "sesame"

const host = "127.0.0.1"
const probe = join(import.meta.dirname, "..", "cluster", "memory-probe.mjs")

/** Runs the source that a replica writes beside its data directory. */
const makeCommand = (dataDir: string): Command => [process.execPath, "--expose-gc", "--import", probe, `${dataDir}.ts`]

export class Replica {
  readonly name: string
  readonly url: string
  readonly storeUrl: string
  readonly redisUrl: string
  readonly dataDir: string
  readonly project: string
  /** The ids of the processes that `kill` has ended. */
  readonly killed: Set<number> = new Set()
  /** The program of its next start. */
  source: string
  child: ChildProcess | null = null
  readonly #env: Readonly<Record<string, string>>
  readonly #command: Command

  /** `command` replaces the one that runs `source`. */
  constructor(name: string, project: string, source: string, env: Readonly<Record<string, string>>, command?: Command) {
    this.name = name
    this.url = `http://${host}:${env["PORT"]}`
    this.storeUrl = `http://${host}:${env["DASHBOARD_PORT"]}`
    this.redisUrl = `redis://${host}:${env["REDIS_PORT"]}`
    this.dataDir = join(project, name)
    this.project = project
    this.source = source
    this.#env = { ...env, DATA_DIR: this.dataDir }
    this.#command = command ?? makeCommand(this.dataDir)
  }

  async start(): Promise<void> {
    writeFileSync(`${this.dataDir}.ts`, this.source)
    this.#spawn()
    await this.awaitServing()
  }

  /** Any answer counts, since the programs listen only once their store is open. */
  async awaitServing(): Promise<void> {
    await until(`${this.name} serves`, stallMs, async () => {
      this.checkAlive()
      return (await fetch(`${this.url}/health`)).text()
    }, 200)
  }

  checkAlive(): void {
    if (this.child !== null && !isAlive(this.child)) throw new Violation(`${this.name} has ended by itself`)
  }

  async kill(): Promise<void> {
    const child = await this.#takeChild()
    this.killed.add(child.pid!)
    await end(child)
  }

  /** Stops it as a deployment does. A program without a listener of its own ends by the signal. */
  stopForUpdate(expected: number | "SIGTERM"): Promise<void> {
    return this.stopBy((child) => {
      child.disconnect()
      child.kill("SIGTERM")
    }, expected)
  }

  /** Waits until it has ended with this status after `stop`. */
  async stopBy(stop: (child: ChildProcess) => unknown, expected: number | "SIGTERM"): Promise<void> {
    const child = await this.#takeChild()
    stop(child)
    const status = await until(
      `${this.name} ends when it is stopped`,
      stallMs,
      () => child.exitCode ?? child.signalCode ?? undefined
    )
    if (status !== expected && !this.#wasCrashedByJob(child)) {
      throw new Violation(`${this.name} has ended with ${status} instead of ${expected}`)
    }
  }

  /** A process that a job has crashed is started again, as by a supervisor. */
  #spawn(): void {
    const child = this.child = start(this.#command, `${this.dataDir}.log`, { cwd: this.project, env: this.#env })
    child.once("exit", () => {
      if (this.child === child && !child.killed && this.#wasCrashedByJob(child)) this.#spawn()
    })
  }

  #wasCrashedByJob({ pid, signalCode }: ChildProcess): boolean {
    return signalCode === "SIGKILL" && readRuns(this.project).some((run) => isCrash(run) && run.pid === pid)
  }

  async #takeChild(): Promise<ChildProcess> {
    await this.awaitServing()
    const child = this.child!
    this.child = null
    return child
  }
}

export const installService = (project: string, tarball: string, libraries: ReadonlyArray<string> = []): void => {
  const { pinned = [], others = [] } = Object.groupBy(libraries, (name) => /.@/.test(name) ? "pinned" : "others")
  installTarball(project, tarball, [
    ...pinned,
    ...withVersionsOf("tests/toolchains/projects/redis", "bullmq", "ioredis", "redis", ...others),
    ...withVersionsOf("examples", "express", "express-rate-limit", "express-session", "zod")
  ])
  cpSync(join(import.meta.dirname, "programs"), project, { recursive: true })
}

/** They get the variables of both programs, and the names that the README gives to its directories. */
export const startReplicas = async (
  project: string,
  source: string,
  containerMiB?: number
): Promise<ReadonlyArray<Replica>> => {
  const draw = async (): Promise<string> => String(await drawPort())
  const ports = [await draw(), await draw(), await draw()]
  const shared = {
    PEERS: ports.map((port) => `${host}:${port}`).join(),
    SECRET: crypto.randomUUID(),
    COOKIE_SECRET: crypto.randomUUID(),
    PASSWORD: password,
    HOST: host,
    REPORT_AT: `*/${reportMs / 1000} * * * * *`,
    KEEP_SECONDS: String(keepMs / 1000),
    NODE_COMPILE_CACHE: join(project, "compiled")
  }
  return await Promise.all(ports.map(async (RAFT) => {
    const env = {
      ...shared,
      RAFT,
      RAFT_PORT: RAFT,
      PORT: await draw(),
      DASHBOARD_PORT: await draw(),
      REDIS_PORT: await draw()
    }
    const name = `n${RAFT}`
    const command = limitMemory(name, containerMiB, makeCommand(join(project, name)))
    const replica = new Replica(name, project, source, env, command)
    await replica.start()
    return replica
  }))
}
