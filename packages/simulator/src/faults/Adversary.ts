/** Causes faults in a simulated cluster, at random times and places derived from the seed. */
import { exclusiveReadLease } from "../invariants/consensus/ExclusiveReadLease.ts"
import { majority } from "../invariants/GlobalView.ts"
import { votersOf } from "../invariants/membership/Voters.ts"
import { type FaultClass, isQuiet, type SimPlan } from "../SimPlan.ts"
import type { Prng } from "../world/Prng.ts"
import type { SimCluster } from "../world/SimCluster.ts"
import type { SimNode } from "../world/SimNode.ts"
import { closedLinkFaults } from "./ClosedLinkFaults.ts"
import { CpuFaults } from "./CpuFaults.ts"
import { diskFaults } from "./DiskFaults.ts"
import { linkFaults } from "./LinkFaults.ts"
import { machineFaults } from "./MachineFaults.ts"
import { Operator } from "./Operator.ts"
import { processFaults } from "./ProcessFaults.ts"
import { rotFaults } from "./RotFaults.ts"

/**
 * The adversary's actions by fault class. Each returns true if it had an effect, and only then it is counted. A fault
 * that takes effect later or under another name is counted at that time.
 */
export type Acts = Partial<Record<FaultClass, () => boolean>>

/** Callbacks of the run for the adversary. */
export interface AdversaryHooks<App> {
  /** Called for each joining node before it starts. */
  readonly onStart: (node: SimNode<App>) => void
  /** Starts this many writes on a node at the same time. */
  readonly burst: (node: SimNode<App>, calls: number) => void
}

export class Adversary<App = never> {
  /** Number of each fault. */
  readonly counts = new Map<string, number>()
  readonly cluster: SimCluster<App>
  readonly plan: SimPlan
  readonly random: Prng
  readonly hooks: AdversaryHooks<App>
  /**
   * Nodes whose disk is lost or damaged in this run. They do not return, and there are never enough of them to lose a
   * quorum.
   */
  readonly lost = new Set<string>()
  private readonly operator: Operator<App>
  private active = false
  private beganAt = 0

  constructor(cluster: SimCluster<App>, plan: SimPlan, hooks: AdversaryHooks<App>) {
    this.cluster = cluster
    this.plan = plan
    this.hooks = hooks
    this.random = cluster.world.random.fork("adversary")
    this.operator = new Operator(cluster, plan, cluster.world.random.fork("operator"), (node) => {
      this.setDiskFaults(node)
      hooks.onStart(node)
    })
    cluster.view.add(exclusiveReadLease(cluster.view))
    if (plan.classes.has("kill")) cluster.network.closedLinks.vary()
    if (!plan.classes.has("fullDisk")) return
    // A node that finds no limit at its start looks again only at its checkpoints.
    for (const { disk, id } of cluster.nodes.values()) {
      disk.spaceLeft = 1_000_000_000
      if (cluster.world.random.fork(`volume of ${id}`).chance(0.6)) disk.volume.size = "cramped"
    }
  }

  /** Applies the plan's settings to the network and the disks, and starts the faults. */
  begin(): void {
    this.active = true
    this.beganAt = this.cluster.now
    Object.assign(this.cluster.network.faults, this.plan.network)
    for (const node of this.cluster.nodes.values()) this.setDiskFaults(node)
    const all: Acts = {
      ...linkFaults(this),
      ...closedLinkFaults(this),
      ...processFaults(this),
      ...diskFaults(this),
      ...rotFaults(this),
      ...machineFaults(this),
      ...this.operator.acts()
    }
    const acts = Object.entries(all).filter(([name]) => this.plan.classes.has(name as FaultClass))
    if (acts.length > 0) this.next(acts)
    if (this.plan.classes.has("starve")) new CpuFaults(this).planNext()
  }

  /** Stops causing faults. Existing faults remain until they are repaired. */
  end(): void {
    this.active = false
    for (const id of this.lost) this.retire(this.cluster.node(id))
    for (const { disk, host } of this.cluster.nodes.values()) {
      host?.trap.disarm()
      disk.state.keepPieces()
    }
    this.operator.report((name) => this.count(name))
  }

  /** A random duration of a fault, relative to the election timeout. */
  lasting(): number {
    return this.random.between(0.3, 6) * this.plan.electionTimeoutMs
  }

  count(name: string): void {
    this.counts.set(name, (this.counts.get(name) ?? 0) + 1)
  }

  note(text: string): void {
    this.cluster.world.timeline.record(this.cluster.now, null, text)
  }

  /** Runs an action later, unless the faults have ended by then. */
  later(ms: number, action: () => void): void {
    this.cluster.world.after(ms, () => {
      if (!this.active) return
      action()
      this.cluster.world.drain()
    })
  }

  /** A random node that is not lost; the leader more often than others. */
  anyNode(): SimNode<App> {
    const leader = this.cluster.leader()
    if (leader !== null && this.random.chance(0.4)) return this.cluster.node(leader)
    return this.random.pick(this.usefulNodes())
  }

  /** All nodes that are not lost. */
  usefulNodes(): ReadonlyArray<SimNode<App>> {
    return [...this.cluster.nodes.values()].filter(({ id }) => !this.lost.has(id))
  }

  /**
   * A voter that can fail permanently, because the others are a quorum of every configuration. Null if the chosen or
   * given node is not such a voter.
   */
  spareVoter(node: SimNode<App> = this.anyNode()): SimNode<App> | null {
    const { membership } = node.disk
    if (membership === null || this.lost.size > 0 || !votersOf(membership).includes(node.id)) return null
    // The last configuration of one node may be unknown to the others.
    const isSpare = [...this.cluster.nodes.values()].every(({ disk }) => {
      const voters = disk.isGone || disk.membership === null ? [] : votersOf(disk.membership)
      return !voters.includes(node.id) || voters.length - 1 >= majority(voters)
    })
    return isSpare ? node : null
  }

  /** Lets the operator send a command to this node, which may not know yet that it is no longer the leader. */
  commandStaleLeader(node: SimNode<App>): void {
    if (this.random.chance(0.5)) this.operator.command(node)
  }

  /**
   * Stops nodes that could harm the cluster or fail later. A node with a rolled-back disk would vote again if it was
   * not notified. A node with a damaged row would stop when a client reads that row.
   */
  private retire(node: SimNode<App>): void {
    if (node.disk.state.isRotten) node.retire()
    if (!node.disk.isRolledBack) return
    this.cluster.network.muteVotes(node.id, false)
    if (node.disk.identity?.refused !== undefined) return this.count("told that it was rolled back")
    node.crash()
    node.disk.wipe()
  }

  setDiskFaults(node: SimNode<App>): void {
    const { logDevice, stateDevice } = node.disk
    logDevice.faults.meanDelayMs = this.plan.diskMs
    stateDevice.faults.meanDelayMs = this.plan.diskMs
    logDevice.faults.onCrash = this.random.pick(["none", "all", "prefix"])
    stateDevice.faults.onCrash = this.random.pick(["none", "all", "prefix"])
  }

  /** Restarts a node after a while, if it is not running. */
  revive(node: SimNode<App>): void {
    this.later(this.lasting(), () => {
      node.disk.logDevice.resume()
      node.disk.stateDevice.resume()
      if (!node.isRunning && !this.lost.has(node.id)) node.start()
    })
  }

  /** Restarts a node whenever it has stopped itself, as a supervisor would. */
  reviveWhenStopped(node: SimNode<App>, tries = 20): void {
    this.later(this.lasting(), () => {
      if (!node.isRunning && !this.lost.has(node.id)) {
        node.disk.logDevice.resume()
        node.disk.stateDevice.resume()
        node.start()
      } else if (tries > 0) this.reviveWhenStopped(node, tries - 1)
    })
  }

  private next(acts: ReadonlyArray<readonly [string, () => boolean]>): void {
    const { pace } = this.plan
    const mean = isQuiet(pace, this.cluster.now - this.beganAt) ? pace.quietEventMs : pace.stormEventMs
    this.cluster.world.after(this.random.exponential(mean), () => {
      if (!this.active) return
      const [name, act] = this.random.pick(acts)
      if (act()) this.count(name)
      this.cluster.world.drain()
      this.next(acts)
    })
  }
}
