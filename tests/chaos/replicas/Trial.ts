/** One run of a scenario: its replicas, the writes to them, and the figures and problems that it finds. */
import { type Command, heapFlags, until, type Violation } from "@distkv/harness"
import { atMost, type Figure, info } from "../run/Report.ts"
import type { Outcome } from "../sandbox/Sandbox.ts"
import { type ClusterView, readCluster } from "./Calls.ts"
import { distkv, Fleet, httpFlags, patienceMs, type Replica } from "./Fleet.ts"
import { auditJob, type JobFindings, readJobEvents } from "./JobAudit.ts"
import { Writes } from "./Writes.ts"

/** T: the default election timeout, in milliseconds. */
export const electionTimeoutMs = 1000

export interface Scenario {
  readonly description: string
  /** Its replicas run `distkv start` instead of the service, and so have no job. */
  readonly usesStart?: boolean
  /** It mostly waits, so it runs beside the others. */
  readonly isIdle?: boolean
  /** It needs the program of the last release. */
  readonly needsOldProgram?: boolean
  /** The port of the service that takes the writes. Default: they go straight to the node. */
  readonly writePort?: number
  readonly run: (trial: Trial) => Promise<void>
}

export interface TrialSetup {
  readonly directory: string
  /** The bundle of `service.ts`. */
  readonly service: string
  /** Empty unless the scenario needs it. */
  readonly oldProgram: string
}

export class Trial implements Outcome {
  readonly setup: TrialSetup
  readonly fleet: Fleet
  readonly writes: Writes
  readonly figures: Array<Figure> = []
  readonly problems: Array<string> = []
  /** `recover` and `restore` each create another cluster. */
  expectedClusters = 1
  expectedVoters = 3
  hasJob: boolean
  private readonly clusterIds = new Set<string | null>()
  private readonly lost = new Set<string>()

  constructor(
    setup: TrialSetup,
    { usesStart = false, writePort }: Omit<Scenario, "run">,
    fail: (error: Violation) => void
  ) {
    const command: Command = usesStart
      ? [...distkv, "start", ...httpFlags]
      : [process.execPath, ...heapFlags, setup.service]
    this.setup = setup
    this.fleet = new Fleet(setup.directory, command, fail)
    this.writes = new Writes(() => this.fleet.running.map((replica) => ({ ...replica, port: writePort })))
    this.hasJob = !usesStart
  }

  check(holds: boolean, problem: string): void {
    if (!holds) this.problems.push(problem)
  }

  /** Waits until the replicas are ready, and a write has been acknowledged. */
  async waitUntilServing(replicas: ReadonlyArray<Replica> = this.fleet.running): Promise<void> {
    const { length } = this.writes.acknowledged
    await this.fleet.waitUntilReady(...replicas)
    await until("a write is acknowledged", patienceMs, () => this.writes.acknowledged.length > length || undefined)
    for (const replica of replicas) this.clusterIds.add((await readCluster(replica)).clusterId)
  }

  /** Starts empty replicas together, and waits until they are a whole cluster. */
  async found(count = 3): Promise<ReadonlyArray<Replica>> {
    const replicas = this.fleet.startEmpty(count)
    await this.waitUntilServing()
    await this.audit()
    return replicas
  }

  findLeader(among: ReadonlyArray<Replica> = this.fleet.running): Promise<Replica> {
    return until("a replica leads", patienceMs, async () => {
      const views = await Promise.all(among.map(readCluster))
      return among[views.findIndex(({ role }) => role === "leader")]
    }, 100)
  }

  readJob(): JobFindings {
    return auditJob(readJobEvents(this.fleet.jobFile))
  }

  /** Records the longest gap between two acknowledged writes during `steps`. It may be 3 T. */
  async measureGaps(name: string, steps: () => Promise<void>): Promise<void> {
    const since = performance.now()
    await steps()
    const { from, ms } = this.writes.findLongestGap(since)
    const began = new Date(performance.timeOrigin + from).toISOString()
    this.fleet.note(`${name}: the longest gap, of ${Math.round(ms)} ms, began at ${began}`)
    this.figures.push(atMost(`${name}: longest gap`, Math.round(ms), 3 * electionTimeoutMs, "ms"))
  }

  /**
   * Waits until all voters are running replicas and the job runs. Then each replica must have all acknowledged writes.
   * Unless the cluster `isWhole`, it may have too few replicas for its votes.
   */
  async audit(isWhole: boolean = true): Promise<void> {
    const { running } = this.fleet
    await until("the cluster is whole", patienceMs, async () => {
      const views = await Promise.all(running.map(readCluster))
      for (const view of isWhole ? views : []) checkWhole(view, views, this.expectedVoters)
      return true
    }, 100)
    if (this.hasJob) await until("the job runs", patienceMs, () => this.readJob().running[0], 100)
    for (const replica of running) {
      const { clusterId } = await readCluster(replica)
      this.clusterIds.add(clusterId)
      const lost = await this.writes.findLost(replica)
      for (const key of lost) this.lost.add(key)
      this.check(lost.length === 0, `${replica.host.name} lacks ${lost.length} acknowledged writes, first ${lost[0]}`)
    }
  }

  /** Adds the findings of the whole run. */
  conclude(): void {
    const job = this.readJob()
    const { size } = new Set([...this.clusterIds, ...job.clusterIds])
    this.problems.push(...job.problems)
    this.figures.push(
      info("acknowledged writes", this.writes.acknowledged.length, ""),
      atMost("lost writes", this.lost.size, 0, ""),
      atMost("cluster ids", size, this.expectedClusters, ""),
      ...this.hasJob ? [info("bodies of the job", job.bodies, "")] : []
    )
  }
}

/** Throws an error that `until` retries. */
const checkWhole = (
  { members, nodeId, replica }: ClusterView,
  all: ReadonlyArray<ClusterView>,
  count: number
): void => {
  const voters = members.filter(({ voter }) => voter).map(({ id }) => id)
  if (voters.length !== count || !voters.every((id) => all.some((view) => view.nodeId === id))) {
    throw new Error(`${nodeId} has the voters ${voters.join(", ")}`)
  }
  if (typeof replica?.waiting === "string") throw new Error(`${nodeId} waits: ${replica.waiting}`)
}
