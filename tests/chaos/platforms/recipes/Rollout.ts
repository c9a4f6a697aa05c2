/** Scales and updates the service: as a StatefulSet with volumes, or as a Deployment with a bucket. */
import { until } from "@distkv/harness"
import { dirname } from "node:path"
import { call } from "../../replicas/Calls.ts"
import { patienceMs, type Replica } from "../../replicas/Fleet.ts"
import type { Trial } from "../../replicas/Trial.ts"
import { type Platform, servicePort } from "../Platform.ts"
import { findCommand, type Release } from "./Releases.ts"

export type Recipe = "volumes" | "bucket"

/** These scenarios judge no speed, and several starts from a bucket take a minute on a busy machine. */
export const startMs = 180_000

export class Rollout {
  readonly recipe: Recipe
  /** The running replicas, by their ordinals. */
  readonly replicas: Array<Replica> = []
  private readonly platform: Platform
  private readonly trial: Trial
  /** A volume outlasts its replica for any time. */
  private readonly volumes: Array<string> = []
  /** The hosts that have become ready. Next.js listens earlier, and would pile up the writes until then. */
  private readonly routed = new Set<string>()

  constructor(recipe: Recipe, platform: Platform, trial: Trial) {
    this.recipe = recipe
    this.platform = platform
    this.trial = trial
    trial.writes.isRouted = ({ host }) => this.routed.has(host.name)
    trial.writes.maxPending = 3
    platform.set({ NEXT_TELEMETRY_DISABLED: "1", ...recipe === "volumes" && { BACKUP: "" } })
  }

  /** Chooses the program of later starts. */
  use(release: Release, ...args: ReadonlyArray<string>): void {
    this.trial.fleet.command = [...findCommand(dirname(this.trial.setup.directory), release), ...args]
    this.trial.fleet.statusAfterSignal = release === "next" ? 143 : null
  }

  /** Does not wait for them. */
  start(ordinals: ReadonlyArray<number>): Promise<ReadonlyArray<Replica>> {
    const { fleet } = this.trial
    if (this.recipe === "volumes") {
      return Promise.resolve(fleet.startAll(ordinals.map((i) => ({ volume: this.volumes[i] ??= fleet.makeVolume() }))))
    }
    return this.platform.start(ordinals.length)
  }

  /** Starts or stops all of the difference at once. */
  async scale(count: number): Promise<void> {
    const { length } = this.replicas
    this.trial.fleet.note(`scaling from ${length} to ${count}`)
    await this.stop(this.replicas.splice(count))
    this.replicas.push(...await this.start(Array.from({ length: count - length }, (_, i) => length + i)))
    if (count > 0) await this.waitUntilServing()
    else if (this.recipe === "bucket") this.trial.expectedClusters++
  }

  /** A rolling update. Without volumes, each successor serves before its predecessor is stopped. */
  async update(): Promise<void> {
    this.trial.fleet.note("updating")
    for (const [ordinal, old] of [...this.replicas.entries()].reverse()) {
      if (this.recipe === "volumes") await this.stop([old])
      this.replicas[ordinal] = (await this.start([ordinal]))[0]!
      await this.waitUntilServing()
      if (this.recipe === "bucket") await this.stop([old])
    }
  }

  /** An update that first stops all replicas. */
  async recreate(): Promise<void> {
    const { length } = this.replicas
    await this.scale(0)
    await this.scale(length)
  }

  /** Kills all replicas at once, and starts as many. */
  async crash(): Promise<void> {
    const killed = this.replicas.splice(0)
    await this.trial.fleet.stop("SIGKILL", ...killed)
    if (this.recipe === "bucket") this.trial.expectedClusters++
    await this.scale(killed.length)
  }

  /** No replica may have logged an error, such as a lost vote or a takeover. */
  async stop(replicas: ReadonlyArray<Replica>): Promise<void> {
    // Next.js does not exit while a connection still brings requests. The plain service gets writes until its end.
    if (this.trial.fleet.statusAfterSignal !== null) { for (const { host } of replicas) this.routed.delete(host.name) }
    await this.platform.stop(replicas, "SIGTERM", 40_000)
    for (const replica of replicas) this.checkLog(replica)
  }

  /** Checks all writes, sessions, cache entries and jobs so far, and that the schedule and the elected job run. */
  async audit(): Promise<void> {
    const { replicas, trial } = this
    const body = JSON.stringify({ keys: trial.writes.acknowledged.map(({ key }) => key), since: Date.now() - 2000 })
    await trial.audit(replicas.length >= 3)
    await until("all sessions, cache entries and jobs are there", patienceMs, async () => {
      const { text } = await call({ ...replicas[0]!, port: servicePort }, "/audit", 10_000, { method: "POST", body })
      if (text !== "[]") throw new Error(text.slice(0, 1000))
      return true
    }, 500)
    for (const replica of replicas) this.checkLog(replica)
  }

  private checkLog({ host, readLog }: Replica): void {
    const error = /distkv error: .*/.exec(readLog())
    this.trial.check(error === null, `${host.name} has logged ${error?.[0]}`)
  }

  private async waitUntilServing(): Promise<void> {
    for (const replica of this.replicas) {
      await until(`${replica.host.name} serves`, startMs, () => this.platform.ask(replica, "GET", "/status"), 200)
      this.routed.add(replica.host.name)
    }
    await this.trial.waitUntilServing(this.replicas)
  }
}
