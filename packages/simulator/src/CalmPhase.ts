/**
 * A phase of a simulated run with a healthy leader and at most one faulty member, which is repeatedly isolated, cannot
 * receive or send, is partly connected, is suspended, or is slow. The leader must stay the same for a hundred election
 * timeouts, and the faulty member must not slow down the others (I31, I32, I34).
 */
import type { NodeId, Term } from "@distkv/core"
import { type MemberFault, memberFaults } from "./faults/MemberFault.ts"
import { majority } from "./invariants/GlobalView.ts"
import type { Prng } from "./world/Prng.ts"
import type { SimCluster } from "./world/SimCluster.ts"

/** The properties of a calm phase. */
export interface Calm {
  readonly leader: NodeId
  readonly term: Term
  /** Members without faults, including the leader. */
  readonly healthy: ReadonlySet<NodeId>
  /** Within this many world milliseconds, an entry that the leader appends is committed, … */
  readonly commitWithinMs: number
  /** … and within this many, a commit is known to all healthy members. */
  readonly knownWithinMs: number
  /** A lease or key whose time is over ends within this many world milliseconds. */
  readonly endsWithinMs: number
}

export interface CalmOptions {
  readonly electionTimeoutMs: number
  readonly heartbeatMs: number
  /** Before the phase, all nodes must become equal within this many world milliseconds. */
  readonly equalWithinMs: number
  /** The rates of the slowest and of the fastest clock. */
  readonly slowestRate: number
  readonly fastestRate: number
  /** Members that have already failed permanently. If there are any, no other member becomes faulty. */
  readonly lost: ReadonlySet<string>
}

const durationInTimeouts = 100

/** A round trip without faults, including the nodes' processing, in milliseconds. */
const roundTripMs = 40

export class CalmPhase<App> {
  private readonly cluster: SimCluster<App>
  private readonly options: CalmOptions
  private readonly random: Prng
  private isOver = false

  constructor(cluster: SimCluster<App>, random: Prng, options: CalmOptions) {
    this.cluster = cluster
    this.random = random
    this.options = options
  }

  /** Runs the phase. Returns the name of the fault, for the coverage. */
  run(): string {
    const { cluster, options } = this
    const { electionTimeoutMs, equalWithinMs, heartbeatMs, lost, slowestRate } = options
    // A leader's limit of silence allows for its heartbeat, but not for followers whose clocks run twice as fast.
    const rates = [...cluster.nodes.values()].flatMap(({ host }) => host?.rate ?? [])
    if (rates.some((fast) => rates.some((slow) => fast > 2 * slow))) {
      cluster.network.silentLinks.isReported = false
      cluster.run(electionTimeoutMs / slowestRate)
    }
    cluster.until("one leader and equal nodes (I30)", () => cluster.isConverged(), equalWithinMs)
    const leader = cluster.leader()!
    const record = cluster.view.node(leader)
    const voters = record.log[(record.configs.at(-1) ?? 0) - 1]?.voters ?? []
    const spare = voters.filter((id) => id !== leader)
    const mayFail = lost.size === 0 && voters.length - 1 >= majority(voters)
    const faulty = mayFail && spare.length > 0 ? this.random.pick(spare) : null
    const fault = faulty === null ? "none" : this.random.pick(memberFaults)
    const isHealthy = (id: NodeId) => cluster.isMember(id) && !lost.has(id) && (fault === "none" || id !== faulty)
    cluster.view.calm = {
      leader,
      term: record.last!.term,
      healthy: new Set(cluster.ids.filter(isHealthy)),
      commitWithinMs: electionTimeoutMs / 2,
      endsWithinMs: 2 * electionTimeoutMs / slowestRate,
      knownWithinMs: heartbeatMs / slowestRate + roundTripMs
    }
    cluster.world.timeline.record(cluster.now, null, `calm: ${faulty ?? "no member"} ${fault}`)
    if (faulty !== null) this.startFault(faulty, fault, leader)
    cluster.run(durationInTimeouts * electionTimeoutMs)
    this.isOver = true
    cluster.view.calm = null
    if (faulty !== null) this.endFault(faulty)
    return `calm, ${fault}`
  }

  private startFault(id: NodeId, fault: MemberFault, leader: NodeId): void {
    const { cluster } = this
    const { network } = cluster
    const node = cluster.node(id)
    const others = cluster.ids.filter((other) => other !== id)
    switch (fault) {
      case "none":
        return
      case "comesAndGoes":
        return this.alternate(() => cluster.isolate(id), () => cluster.heal())
      case "deaf":
        return others.forEach((other) => network.cut(other, id))
      case "mute":
        return others.forEach((other) => network.cut(id, other))
      case "unseenByLeader":
        return cluster.partition([id], [leader])
      case "resetLink": {
        const reset = (): void => cluster.network.closedLinks.reset(id, leader, this.options.heartbeatMs)
        return this.alternate(reset, reset)
      }
      case "standsStill":
        return this.alternate(() => node.pause(), () => node.resume())
      case "slowDisk":
        // As slow as possible without counting as stuck, which is after a second on the node's own clock.
        node.disk.logDevice.faults.minDelayMs = Math.min(500, 900 / this.options.fastestRate)
        return
      case "slowLink":
        for (const other of others) {
          network.slow(id, other, this.options.electionTimeoutMs / 4)
          network.slow(other, id, this.options.electionTimeoutMs / 4)
        }
    }
  }

  private alternate(begin: () => void, end: () => void): void {
    const turn = (isBad: boolean) => {
      if (this.isOver) return
      if (isBad) begin()
      else end()
      this.cluster.world.after(this.random.between(0.5, 6) * this.options.electionTimeoutMs, () => {
        turn(!isBad)
        this.cluster.world.drain()
      })
    }
    turn(true)
  }

  private endFault(id: NodeId): void {
    const node = this.cluster.node(id)
    node.disk.logDevice.faults.minDelayMs = 0.05
    node.resume()
    this.cluster.heal()
  }
}
