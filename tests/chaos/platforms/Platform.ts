/** Starts and stops the service as platforms do: on empty disks, at new addresses, and with a grace period. */
import { type S3Program, type S3Server, until, Violation } from "@distkv/harness"
import { setTimeout as sleep } from "node:timers/promises"
import { call } from "../replicas/Calls.ts"
import { patienceMs, type Placement, type Replica } from "../replicas/Fleet.ts"
import type { Trial } from "../replicas/Trial.ts"
import type { Release } from "./recipes/Releases.ts"
import { Relay } from "./Relay.ts"

export const servicePort = 3000

export interface Scenario {
  /** Default: MinIO. */
  readonly s3Program?: S3Program
  readonly description: string
  /** The installed projects that it runs instead of the bundle of `service.ts`. */
  readonly releases?: ReadonlyArray<Release>
  readonly run: (platform: Platform, trial: Trial) => Promise<void>
}

export class Platform {
  readonly url: string
  readonly server: S3Server
  readonly relay: Relay
  private readonly trial: Trial

  constructor(trial: Trial, server: S3Server) {
    this.trial = trial
    this.server = server
    this.relay = new Relay(server.port)
    this.url = `s3://${server.bucket}/kv`
    this.set({ ...server.variables, BACKUP: this.url })
  }

  /** Sets variables for later starts. */
  set(variables: Readonly<Record<string, string>>): void {
    this.trial.fleet.variables = { ...this.trial.fleet.variables, ...variables }
  }

  async start(wanted: number | ReadonlyArray<Placement>): Promise<ReadonlyArray<Replica>> {
    const placements = typeof wanted === "number" ? Array.from({ length: wanted }, () => ({})) : wanted
    const reserved = this.trial.fleet.reserve(placements)
    await Promise.all(reserved.map(({ host }) => this.relay.attach(host)))
    return reserved.map(({ launch }) => launch())
  }

  /** Starts replicas, and waits until all serve, have every acknowledged write, and one runs the job. */
  async serve(wanted: number | ReadonlyArray<Placement>): Promise<ReadonlyArray<Replica>> {
    const replicas = await this.start(wanted)
    await this.trial.waitUntilServing()
    await this.trial.audit()
    return replicas
  }

  /** The default is that of Kubernetes and ECS. A replica that outlasts its grace period is a problem. */
  async stop(replicas: ReadonlyArray<Replica>, signal: NodeJS.Signals = "SIGTERM", graceMs = 30_000): Promise<void> {
    await Promise.all(replicas.map(async (replica) => {
      const isInTime = await this.trial.fleet.terminate(replica, signal, graceMs)
      this.trial.check(isInTime, `${replica.host.name} was killed ${graceMs} ms after ${signal}`)
    }))
  }

  /**
   * A Deployment's default update: a quarter more, and a quarter unavailable. It does not wait for old pods to exit.
   */
  async roll(hasProbe: boolean, startsAtOnce: number = Infinity): Promise<void> {
    const { fleet } = this.trial
    const old = [...fleet.running]
    const { length } = old
    const fresh: Array<Replica> = []
    const stops: Array<Promise<void>> = []
    let available = 0
    while (old.length > 0 || fresh.length < length) {
      const surplus = old.length + available - (length - Math.floor(length / 4))
      stops.push(this.stop(old.splice(0, Math.max(0, surplus))))
      const room = Math.min(length + Math.ceil(length / 4) - old.length, length) - fresh.length
      fresh.push(...await this.start(Math.min(room, startsAtOnce)))
      // Without a probe, a pod is available as soon as its container runs.
      await (hasProbe ? fleet.waitUntilReady(...fresh.slice(available)) : sleep(500))
      available = fresh.length
    }
    await Promise.all(stops)
    await this.trial.waitUntilServing()
  }

  async ask(replica: Replica, method: string, target: string, limitMs: number = patienceMs): Promise<string> {
    const { ok, text } = await call({ ...replica, port: servicePort }, target, limitMs, { method })
    if (!ok) throw new Violation(`${replica.host.name} answered ${target} with ${text}`)
    return text
  }

  /** Waits until the bucket has the revision that the leader has now. */
  async waitForBackup(limitMs: number = patienceMs): Promise<void> {
    const leader = await this.trial.findLeader()
    const { revision }: { revision: number } = JSON.parse(await this.ask(leader, "PUT", "/v1/kv/mark"))
    await until("the backup has caught up", limitMs, async () => {
      const { backup }: { backup: { revision: number | null } } = JSON.parse(await this.ask(leader, "GET", "/status"))
      return (backup.revision ?? 0) >= revision || undefined
    }, 200)
  }
}
