/** Voters and a spare node on small volumes, with a client. A node that ends by itself fails the trial at once. */
import { end, launchNode, programFile, readOutput, system, until, Violation } from "@distkv/harness"
import { connect, type DistKv } from "distkv/promises"
import { readFileSync, rmSync } from "node:fs"
import { writeFile } from "node:fs/promises"
import { join } from "node:path"
import type { ChaosNode } from "../cluster/ChaosNode.ts"
import { Cluster } from "../cluster/Cluster.ts"
import { readMetrics } from "../cluster/Metrics.ts"
import { mountSmall } from "../faults/Disks.ts"
import { atLeast, type Figure, info } from "../run/Report.ts"
import { secondsSince } from "../sandbox/Sandbox.ts"
import { mountDevice } from "./Throttles.ts"
import { MiB, Volumes } from "./Volumes.ts"
import { Writers } from "./Writers.ts"

export interface TrialSetup {
  readonly directory: string
  readonly seed: number
  readonly volumeMiB: number
  readonly reserveMiB: number
  readonly stateMiB: number
  readonly roundTripMs: number
  readonly writers: number
  readonly rounds: number
  readonly electionTimeoutMs: number
  readonly iops: number
  readonly seconds: number
}

export interface Layout {
  /** The index of the node that is far from the others. */
  readonly distant: number | null
  /** Default: 3. */
  readonly voters?: number
  /** The volumes are block devices, instead of file systems in memory. */
  readonly hasDevices?: boolean
  /** Further flags of `distkv start`. */
  readonly flags?: ReadonlyArray<string>
}

/** The sandbox has a network of its own. */
const firstHttpPort = 11_001
export const patienceMs = 240_000

export class Trial {
  readonly figures: Array<Figure> = []
  readonly problems: Array<string> = []
  readonly setup: TrialSetup
  readonly cluster: Cluster
  readonly kv: DistKv
  readonly writers: Writers
  readonly volumes: Volumes
  /** The nodes that must be running. */
  readonly running: Set<ChaosNode>
  private readonly backups: Array<{ readonly file: string; readonly since: number }> = []

  private constructor(setup: TrialSetup, cluster: Cluster, kv: DistKv) {
    this.setup = setup
    this.cluster = cluster
    this.kv = kv
    this.writers = new Writers(kv)
    this.volumes = new Volumes(cluster.nodes, setup.reserveMiB * MiB)
    this.running = new Set(cluster.nodes.slice(0, -1))
  }

  static async start(setup: TrialSetup, layout: Layout, fail: (error: unknown) => void): Promise<Trial> {
    const { directory, electionTimeoutMs, reserveMiB, roundTripMs, volumeMiB } = setup
    const { distant, flags = [], hasDevices = false, voters = 3 } = layout
    const indexes = Array.from({ length: voters + 1 }, (_, index) => index)
    const mount = hasDevices ? mountDevice : mountSmall
    system("ip", "link", "set", "lo", "up")
    for (const index of indexes) mount(join(directory, `n${index + 1}`), volumeMiB)
    const cluster = await Cluster.start({
      directory,
      nodes: indexes.length,
      spares: 1,
      network: "proxy",
      distance: distant === null ? undefined : { node: distant, roundTripMs },
      electionTimeoutMs,
      heartbeatMs: Math.min(100, electionTimeoutMs / 5),
      firstHttpPort,
      flags: ["--disk-reserve", `${reserveMiB}MiB`, ...flags],
      env: { NODE_OPTIONS: `--import ${new URL("commit-probe.mjs", import.meta.url).href}` }
    })
    const endpoints = indexes.map((index) => `http://127.0.0.1:${firstHttpPort + index}`)
    const trial = new Trial(setup, cluster, await connect({ endpoints }))
    setInterval(() => {
      for (const { alive, id, log } of trial.running) {
        if (!alive) fail(new Violation(`${id} has stopped:\n${readFileSync(log, "utf8").slice(-1500)}`))
      }
    }, 100)
    return trial
  }

  /** Runs a step, and reports how long it took. */
  async step<A>(name: string, run: () => Promise<A>): Promise<A> {
    const began = performance.now()
    console.log(`  ${new Date().toISOString().slice(11, 19)} ${name}`)
    const result = await run()
    this.figures.push(info(name, secondsSince(began), "s"))
    return result
  }

  async kill(node: ChaosNode): Promise<void> {
    if (!node.alive) throw new Violation(`${node.id} has stopped: see ${node.log}`)
    this.running.delete(node)
    await node.kill()
  }

  async launch(node: ChaosNode): Promise<void> {
    await this.cluster.launch(node)
    this.running.add(node)
  }

  /** Waits until all running nodes are healthy voters, and have applied what is committed now. */
  async waitUntilWhole(): Promise<void> {
    for (const node of this.running) {
      await until(`${node.id} catches up`, patienceMs, () => node.requestJson("GET", "/v1/kv?prefix=none"), 200)
    }
    await this.cluster.waitForVoters(patienceMs, this.running.size)
  }

  /** Starts a node that must need a snapshot, and waits until it has caught up. */
  async catchUp(node: ChaosNode): Promise<void> {
    await this.launch(node)
    await this.waitUntilWhole()
    const metrics = await readMetrics(node)
    this.figures.push(
      atLeast(`snapshots that ${node.id} installed`, metrics.get("snapshots_installed_total") ?? 0, 1, ""),
      info(
        `bytes of snapshots that ${node.id} received`,
        (metrics.get("snapshot_received_bytes_total") ?? 0) / MiB,
        "MiB"
      )
    )
  }

  /** Takes a backup, which the audit restores. */
  async backUp(): Promise<void> {
    const backup = {
      file: join(this.setup.directory, `${this.backups.length}.backup`),
      since: this.writers.ledger.time
    }
    await writeFile(backup.file, this.kv.snapshot({ timeout: 60_000 }))
    this.backups.push(backup)
  }

  /** Compares every node's own state with the ledger. */
  async checkNodes(): Promise<void> {
    const since = this.writers.ledger.time
    await this.waitUntilWhole()
    for (const { http, id } of this.running) await this.check(id, http, since)
  }

  async audit(): Promise<void> {
    await this.checkNodes()
    for (const { file, since } of this.backups) {
      const dataDir = `${file}.restored`
      const raft = ["--raft", "127.0.0.1:12000"]
      await readOutput([process.execPath, programFile, "restore", file, "--data-dir", dataDir, ...raft])
      const { child, http } = await launchNode({ dataDir, flags: [...raft, "--http", "127.0.0.1:0"] }, 60_000)
      await this.check(file, http, since)
      await end(child)
      if (this.problems.length === 0) { for (const path of [file, dataDir]) rmSync(path, { recursive: true }) }
    }
    this.figures.push(info("backups restored", this.backups.length, ""))
  }

  private async check(name: string, endpoint: string, since: number): Promise<void> {
    const kv = await connect({ endpoints: [endpoint] })
    const problems = await this.writers.ledger.check(kv.entries({ timeout: 60_000 }), since)
    this.problems.push(...problems.slice(0, 10).map((problem) => `${name}: ${problem}`))
    await kv.close()
  }
}
