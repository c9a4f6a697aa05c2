/**
 * The fault `starve`: a node is short of CPU time, and runs only for moments between short pauses. Most shortages end
 * with a blow, while the peers still believe in them, so that followers wait longer for a leader that may not return.
 *
 * It has its own schedule and its own random numbers, so that a run is the same as without it until the first shortage.
 */
import { isQuiet } from "../SimPlan.ts"
import type { Prng } from "../world/Prng.ts"
import type { SimCluster } from "../world/SimCluster.ts"
import type { SimHost } from "../world/SimHost.ts"
import type { SimNode } from "../world/SimNode.ts"
import type { Adversary } from "./Adversary.ts"

/** So many other faults come between two shortages, on average. */
const otherFaults = 5

/** The shortest pause, in milliseconds. A container at its limit is stopped for about this long. */
const shortestPauseMs = 90

/** Each blow is one of these classes of faults, and comes only in runs that have it. */
const blows = ["pause", "freeze", "isolate", "crash", "kill"] as const

export class CpuFaults<App> {
  private readonly adversary: Adversary<App>
  private readonly cluster: SimCluster<App>
  private readonly random: Prng
  private readonly beganAt: number

  constructor(adversary: Adversary<App>) {
    this.adversary = adversary
    this.cluster = adversary.cluster
    this.random = adversary.cluster.world.random.fork("shortages of CPU time")
    this.beganAt = adversary.cluster.now
  }

  /** Plans the next shortage. There is one at a time. */
  planNext(): void {
    const { pace } = this.adversary.plan
    const meanMs = isQuiet(pace, this.cluster.now - this.beganAt) ? pace.quietEventMs : pace.stormEventMs
    this.adversary.later(this.random.exponential(otherFaults * meanMs), () => this.starve())
  }

  private starve(): void {
    const { adversary, cluster, random } = this
    const leader = cluster.leader()
    const node = leader !== null && random.chance(0.8) ? cluster.node(leader) : random.pick(adversary.usefulNodes())
    if (node.host === null || node.isPaused) return this.planNext()
    adversary.count("starve")
    adversary.note(`${node.id} is short of CPU time`)
    this.throttle(node, node.host, random.int(8, 30))
  }

  /** Pauses a process so many more times. It ends early if the process has ended, or another fault has paused it. */
  private throttle(node: SimNode<App>, host: SimHost, pauses: number): void {
    const { adversary, random } = this
    if (host.isDead || host.isPaused) return this.planNext()
    if (pauses === 0) {
      this.strike(node)
      return this.planNext()
    }
    host.pause()
    adversary.later(shortestPauseMs / host.rate + this.times(0, 0.3), () => {
      host.resume()
      adversary.later(random.between(1, 10), () => this.throttle(node, host, pauses - 1))
    })
  }

  private strike(node: SimNode<App>): void {
    const { adversary, cluster } = this
    const blow = this.random.pick([null, ...blows.filter((name) => adversary.plan.classes.has(name))])
    if (blow === null) return
    if (blow === "crash" || blow === "kill") {
      node.crash()
      if (blow === "kill") cluster.network.closedLinks.closeAll(node.id)
      return adversary.revive(node)
    }
    // From well within the followers' longer wait to well beyond it.
    const ms = this.times(1, 5)
    if (blow !== "pause") {
      cluster.isolate(node.id)
      adversary.later(ms, () => cluster.heal())
    }
    if (blow !== "isolate") {
      node.pause()
      adversary.later(ms, () => node.resume())
    }
  }

  private times(low: number, high: number): number {
    return this.random.between(low, high) * this.adversary.plan.electionTimeoutMs
  }
}
