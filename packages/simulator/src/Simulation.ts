/**
 * One random run from a seed. First, faults occur under load. Then they end, and the cluster must recover, serve and
 * converge, still under load. Finally the clients' history is checked.
 */
import { DistKv } from "@distkv/core"
import { Context, Effect } from "effect"
import { CalmPhase } from "./CalmPhase.ts"
import { callCounts } from "./clients/CallCounts.ts"
import { History, resultText } from "./clients/History.ts"
import { SequentialStore } from "./clients/SequentialStore.ts"
import {
  type CallPace,
  type ClientParts,
  drawInput,
  perform,
  readingOnly,
  runClient,
  type Workload,
  writingOnly
} from "./clients/SimClient.ts"
import { wholeRunClasses } from "./Coverage.ts"
import { Adversary } from "./faults/Adversary.ts"
import { commandTimeoutMs } from "./faults/Operator.ts"
import { historyChecks } from "./invariants/history/historyChecks.ts"
import { leftovers } from "./invariants/progress/Quiescence.ts"
import { textOf } from "./invariants/state/AppliedHistory.ts"
import { SideLoads } from "./SideLoads.ts"
import { clockRates, isQuiet, isSlow, type SimPlan, tokenOf } from "./SimPlan.ts"
import { SimulationFailed } from "./SimulationFailed.ts"
import { calmNetwork } from "./world/NetworkFaults.ts"
import { makePrng } from "./world/Prng.ts"
import { SimCluster } from "./world/SimCluster.ts"
import type { SimNode } from "./world/SimNode.ts"
import type { Violation } from "./world/SimWorld.ts"
import { varyStores } from "./world/VariedStores.ts"

/** The report of a run. */
export interface SimReport {
  readonly token: string
  /** Identical runs have the same hash. */
  readonly hash: string
  readonly violation: Violation | null
  /** The last events as text; empty without a violation. */
  readonly timeline: string
  readonly simulatedMs: number
  readonly steps: number
  readonly calls: number
  readonly answered: number
  readonly elections: number
  readonly leaderChanges: number
  /** Number of restarts of nodes, and number of power failures among their causes. */
  readonly crashes: number
  readonly powerCuts: number
  readonly entries: number
  /** Milliseconds from the end of all faults until a leader served all nodes. */
  readonly recoveryMs: number
  readonly electionTimeoutMs: number
  /** Number of occurrences of each fault. */
  readonly faults: Readonly<Record<string, number>>
  /** Simulated milliseconds with faults, counting only minutes with at least 50 calls and one fault. */
  readonly countedMs: number
  /** The counts of `Coverage`. */
  readonly transitions: Readonly<Record<string, number>>
  readonly meetings: Readonly<Record<string, number>>
  readonly happenings: Readonly<Record<string, number>>
}

/** A simulated minute counts if it has at least this many calls, and one fault. */
const callsPerMinute = 50
const minuteMs = 60_000

/** The command that repeats a run. */
export const replayCommand = (plan: SimPlan): string => `npm run sim -- --replay ${tokenOf(plan)}`

/** Runs a plan to its end or to the first violation. The timeline keeps the last `events` events. */
export const simulatePlan = (plan: SimPlan, events = 400): SimReport => new Simulation(plan, events).run()

class Simulation {
  private readonly plan: SimPlan
  private readonly events: number
  private readonly cluster: SimCluster
  private readonly history = new History()
  private readonly adversary: Adversary
  private readonly side: SideLoads
  private serial = 0
  private isFounded = false
  private isLoaded = true
  private isCalm = false
  private recoveryMs = 0
  /** Start of the faults; null before that. */
  private beganAt: number | null = null
  private countedMs = 0

  constructor(plan: SimPlan, events: number) {
    this.plan = plan
    this.events = events
    const rates = clockRates(plan.classes)
    this.cluster = SimCluster.make({
      seed: plan.seed,
      nodes: plan.nodes,
      begin: plan.begin,
      settings: plan.settings,
      stored: plan.stored,
      fuzz: plan.fuzz,
      slowness: plan.slowness,
      turnWork: plan.turnWork,
      historyFloorMs: plan.historyFloorMs,
      replay: replayCommand(plan),
      events,
      clocks: (node) => {
        const random = makePrng(plan.seed).fork(`clock ${node}`)
        return {
          rate: random.between(...rates),
          wallOffsetMs: random.between(-plan.wallErrorMs, plan.wallErrorMs),
          monotonicOffsetMs: random.between(0, 1e9)
        }
      }
    })
    this.side = new SideLoads(this.cluster, plan, () => this.isLoaded && this.isFounded, () => ++this.serial)
    varyStores(plan.seed, [...this.cluster.nodes.values()])
    for (const node of this.cluster.nodes.values()) this.startClients(node)
    this.adversary = new Adversary(this.cluster, plan, {
      onStart: (node) => this.startClients(node),
      burst: (node, calls) => this.burst(node, calls)
    })
  }

  run(): SimReport {
    try {
      this.cluster.start(60 * this.plan.electionTimeoutMs)
      this.isFounded = true
      this.adversary.begin()
      this.runFaults()
      this.recover()
      if (this.plan.hasCalm) this.runCalmPhase()
      this.settle()
      this.judge()
      this.cluster.check()
    } catch (error) {
      if (!(error instanceof SimulationFailed)) throw error
    }
    return this.report()
  }

  /** Runs the phase with faults, and counts the minutes with enough activity. */
  private runFaults(): void {
    const { cluster, history, plan } = this
    this.beganAt = cluster.now
    const faults = () => Object.values(this.faultCounts()).reduce((sum, times) => sum + times, 0)
    for (let left = plan.faultMs; left > 0; left -= minuteMs) {
      const ms = Math.min(left, minuteMs)
      const before = { calls: history.calls.length, faults: faults() }
      cluster.run(ms)
      const calls = history.calls.length - before.calls
      if (calls >= callsPerMinute * ms / minuteMs && faults() > before.faults) this.countedMs += ms
    }
  }

  private pace(patientMs: number, thinkMs: number): CallPace {
    if (!this.isLoaded) return null
    // Under full load, a log may exceed its limit many times before a slow snapshot has reached a joining node.
    const isCalm = this.isCalm || (!this.isFounded && isSlow(this.plan.settings))
    const isStorm = !isCalm && (this.beganAt === null || !isQuiet(this.plan.pace, this.cluster.now - this.beganAt))
    return isStorm ? { thinkMs, isPatient: false } : { thinkMs: patientMs, isPatient: true }
  }

  /** Starts new clients with each run of a node. */
  private startClients(node: SimNode): void {
    const end = node.onEnd
    node.onEnd = (ended) => {
      this.history.lose(ended.id, ended.runs)
      end(ended)
    }
    node.onUp = (up) => {
      if (up.host === null || up.services === null) return
      const random = this.cluster.world.random.fork(`clients ${up.id} ${up.runs}`)
      const { clientsPerNode, hasReaders, workload } = this.plan
      const clients = clientsPerNode + (hasReaders ? 1 : 0)
      this.side.start(up, random)
      const patientMs = this.plan.pace.quietCallMs * clients * this.plan.nodes
      for (let i = 0; i < clients; i++) {
        const client = runClient({
          node: up.id,
          run: up.runs,
          host: up.host,
          kv: Context.get(up.services, DistKv),
          history: this.history,
          applied: this.cluster.view.applied,
          random: random.fork(String(i)),
          workload: i < clientsPerNode ? workload : readingOnly(workload),
          pace: () => this.pace(patientMs, workload.thinkMs),
          nextSerial: () => ++this.serial
        })
        up.fork(client)
      }
    }
  }

  /** The parts of a client of this node; null while the node does not serve. */
  private clientOf(node: SimNode, name: string, workload: Workload): ClientParts | null {
    const { host, id, runs, services } = node
    if (host === null || services === null) return null
    return {
      node: id,
      run: runs,
      host,
      kv: Context.get(services, DistKv),
      history: this.history,
      random: this.cluster.world.random.fork(`${name} ${id} ${runs} ${this.serial}`),
      workload,
      pace: () => null,
      nextSerial: () => ++this.serial
    }
  }

  private burst(node: SimNode, calls: number): void {
    const client = this.clientOf(node, "burst", writingOnly(this.plan.workload))
    if (client === null) return
    this.cluster.world.timeline.record(this.cluster.now, node.id, `${calls} writes at once`)
    for (let i = 0; i < calls; i++) node.fork(perform(client, drawInput(client, new Map())))
  }

  /** Ends the faults and continues the load. */
  private recover(): void {
    const { cluster, plan } = this
    this.adversary.end()
    Object.assign(cluster.network.faults, calmNetwork())
    for (const node of cluster.nodes.values()) {
      node.disk.logDevice.faults.meanDelayMs = 0.5
      node.disk.stateDevice.faults.meanDelayMs = 0.5
    }
    cluster.mend()
    const healedAt = cluster.now
    const limit = 10 * plan.electionTimeoutMs + this.snapshotsMs()
    cluster.until("a leader after all faults (I30)", () => cluster.leaderServes(), limit)
    this.recoveryMs = cluster.now - healedAt
    cluster.run(5 * plan.electionTimeoutMs)
    const before = this.history.answered()
    this.beganAt = null
    cluster.until("an answer after all faults (I30)", () => this.history.answered() > before, 10_000)
    cluster.run(1000)
  }

  /** Runs the calm phase after all pending commands have ended. */
  private runCalmPhase(): void {
    const { adversary, cluster, plan } = this
    this.isCalm = true
    cluster.run(commandTimeoutMs)
    const [slowestRate, fastestRate] = clockRates(plan.classes)
    const phase = new CalmPhase(cluster, cluster.world.random.fork("calm"), {
      electionTimeoutMs: plan.electionTimeoutMs,
      heartbeatMs: plan.heartbeatMs,
      equalWithinMs: this.equalWithinMs(),
      slowestRate,
      fastestRate,
      lost: adversary.lost
    })
    cluster.view.coverage.happened(phase.run())
    this.isCalm = false
  }

  /**
   * The maximum time until all other nodes have received a snapshot: one after another at the configured rate, on a
   * slow clock. Each piece counts twice, because a piece that is read for a node that already has it also uses the
   * rate.
   */
  private snapshotsMs(): number {
    const { cluster, plan } = this
    const perSecond = plan.settings.limits?.snapshotBytesPerSecond ?? Number.POSITIVE_INFINITY
    const [slowestRate] = clockRates(plan.classes)
    return 2 * (cluster.nodes.size - 1) * cluster.view.ledger.largest / (perSecond * slowestRate) * 1000
  }

  /** The maximum time until all nodes are equal. */
  private equalWithinMs(): number {
    return 60 * this.plan.electionTimeoutMs + this.snapshotsMs()
  }

  /** Ends the load. All calls must be answered, and all nodes must reach the same state. */
  private settle(): void {
    const { cluster, history } = this
    this.isLoaded = false
    cluster.until("an answer to every call (I29)", () => history.pendingCount === 0, 10_000)
    this.side.awaitEnds()
    cluster.converge(this.equalWithinMs())
    this.writeEverywhere()
    this.compareReplicas()
    this.checkIdle()
    cluster.check()
  }

  /** Checks that idle nodes release everything that they hold for others, at the latest at its deadline. */
  private checkIdle(): void {
    const { view, world } = this.cluster
    // A node that is not a member, or has lost its data, keeps asking to join, and other nodes hold its requests.
    for (const node of this.cluster.nodes.values()) {
      if (node.disk.isLost || this.adversary.lost.has(node.id) || !this.cluster.isMember(node.id)) node.retire()
    }
    const limit = world.now + 12_000
    world.runWhile(limit, () => leftovers(view).length > 0)
    for (const what of leftovers(view)) world.violate("I28", what)
  }

  /** Every member must accept a write when idle, whatever happened before. */
  private writeEverywhere(): void {
    const { cluster, history } = this
    for (const node of cluster.nodes.values()) {
      if (!cluster.isMember(node.id) || node.disk.isLost) continue
      const workload = { ...writingOnly(this.plan.workload), timeoutMs: [10_000, 10_000] as const }
      const client = this.clientOf(node, "last", workload)
      if (client === null) return cluster.world.violate("I30", `${node.id} does not serve`)
      // Long enough for every node to notice free disk space and to write its changes.
      cluster.run(1500)
      const begun = history.calls.length
      node.fork(perform(client, drawInput(client, new Map())))
      cluster.until("an answer to a last write (I29)", () => history.pendingCount === 0, 15_000)
      const call = history.calls[begun]
      if (call === undefined || call.result._tag === "Answered") continue
      const isRefused = call.result._tag === "Failed" && call.result.error._tag === "Overloaded"
      cluster.world.violate(isRefused ? "I28" : "I30", `a write to the idle ${node.id} ends: ${resultText(call)}`)
    }
    cluster.converge(this.equalWithinMs())
    cluster.run(200)
  }

  /** Checks that all nodes have the state that results from executing the log. */
  private compareReplicas(): void {
    const { cluster } = this
    const expected = new SequentialStore()
    for (const { command } of cluster.view.applied.commands) expected.execute(command)
    for (const id of cluster.ids) {
      if (!cluster.isMember(id) || cluster.node(id).disk.isLost) continue
      for (const consistency of ["stale", "linearizable"] as const) {
        const list = Effect.flatMap(DistKv, (kv) => kv.list({ consistency, limit: 10_000 }))
        const { entries, revision } = cluster.call(id, list)
        const isEqual = revision === expected.revision && entries.length === expected.entries.size &&
          entries.every((entry) => {
            const stored = expected.entries.get(entry.key)
            return stored?.value === textOf(entry.value) && stored.modRevision === entry.modRevision &&
              stored.version === entry.version
          })
        if (!isEqual) {
          cluster.world.violate(
            "I25",
            `${id} shows ${entries.length} entries at ${revision} (${consistency}), ` +
              `the log makes ${expected.entries.size} at ${expected.revision}`
          )
        }
      }
    }
  }

  private judge(): void {
    const { history } = this
    const { applied } = this.cluster.view
    for (const [id, check] of historyChecks) {
      const problems = check(history, applied)
      if (problems[0] === undefined) continue
      const more = problems.length > 1 ? ` (and ${problems.length - 1} more)` : ""
      this.cluster.world.violate(id, problems[0] + more)
    }
  }

  private report(): SimReport {
    const { cluster, history, plan } = this
    const { view, world } = cluster
    const violation = world.violations[0] ?? null
    for (const count of callCounts) {
      count(history.calls, (name: string) => view.coverage.happened(name))
    }
    return {
      token: tokenOf(plan),
      hash: world.timeline.hash,
      violation,
      timeline: violation === null ? "" : cluster.timeline(this.events),
      simulatedMs: cluster.now,
      steps: world.steps,
      calls: history.calls.length,
      answered: history.answered(),
      elections: cluster.view.elections,
      leaderChanges: cluster.view.leaderChanges,
      crashes: [...cluster.nodes.values()].reduce((sum, node) => sum + node.runs - 1, 0),
      powerCuts: [...cluster.nodes.values()].reduce((sum, node) => sum + node.powerCuts, 0),
      entries: cluster.view.committed.length,
      recoveryMs: this.recoveryMs,
      electionTimeoutMs: plan.electionTimeoutMs,
      faults: this.faultCounts(),
      countedMs: this.countedMs,
      transitions: Object.fromEntries(cluster.view.coverage.transitions),
      meetings: Object.fromEntries(cluster.view.coverage.meetings),
      happenings: Object.fromEntries([...view.coverage.happenings, ...history.watches.happenings])
    }
  }

  private faultCounts(): Readonly<Record<string, number>> {
    const { delivered: _, sent: __, ...network } = this.cluster.network.counts
    const wholeRun = wholeRunClasses.filter((name) => this.plan.classes.has(name)).map((name) => [name, 1] as const)
    return { ...network, ...Object.fromEntries([...wholeRun, ...this.adversary.counts]) }
  }
}
