/**
 * Combined faults of one machine: it is isolated while it is suspended, while its disk hangs, or until it needs a
 * snapshot; or it returns with an older disk.
 */
import type { SimNode } from "../world/SimNode.ts"
import type { Acts, Adversary } from "./Adversary.ts"
import { FaultMaker } from "./FaultMaker.ts"

class MachineFaults<App> extends FaultMaker<App> {
  /** Usually the leader, because a returning machine may still believe that it is the leader. */
  private likelyLeader(): SimNode<App> {
    const leader = this.cluster.leader()
    return leader !== null && this.random.chance(0.7) ? this.cluster.node(leader) : this.adversary.anyNode()
  }

  private times(low: number, high: number): number {
    return this.random.between(low, high) * this.electionTimeoutMs
  }

  /** The machine is suspended and isolated, and resumes before its links return. */
  readonly freeze = () => {
    const node = this.likelyLeader()
    this.cluster.isolate(node.id)
    node.pause()
    const still = this.times(1.5, 6)
    this.adversary.later(still, () => node.resume())
    this.adversary.later(still + this.times(0.1, 1.5), () => this.cluster.heal())
    return node.isRunning
  }

  /**
   * The machine's disk hangs, then its links fail, and both return at about the same time: its pending writes conflict
   * with those of the next leader.
   */
  readonly sick = () => {
    const node = this.likelyLeader()
    const { logDevice } = node.disk
    logDevice.hang()
    this.adversary.note(`the log disk of ${node.id} hangs, and its links are about to fail`)
    this.adversary.hooks.burst(node, this.random.int(2, 10))
    const cutAfter = this.times(0, 0.4)
    this.adversary.later(cutAfter, () => {
      this.cluster.isolate(node.id)
      this.adversary.hooks.burst(node, this.random.int(2, 20))
    })
    const healAfter = cutAfter + this.times(1.5, 4)
    this.adversary.later(healAfter, () => this.cluster.heal())
    this.adversary.later(healAfter + this.times(-0.2, 1.5), () => {
      logDevice.resume()
      if (!node.isRunning && !this.adversary.lost.has(node.id)) node.start()
    })
    this.adversary.reviveWhenStopped(node)
    return node.isRunning
  }

  /** The machine misses so many entries that the others compact them, possibly again while it is catching up. */
  readonly lag = () => {
    const node = this.adversary.anyNode()
    this.adversary.note(`${node.id} is to fall behind`)
    const miss = (left: number) => {
      this.cluster.isolate(node.id)
      const away = this.times(2.2, 5)
      for (const part of [0.3, 0.6, 0.9]) this.adversary.later(part * away, () => this.writeElsewhere(node))
      this.adversary.later(away, () => {
        this.cluster.heal()
        if (left > 0) this.adversary.later(this.times(0.05, 0.8), () => miss(left - 1))
      })
    }
    miss(this.random.int(0, 2))
    return node.isRunning && this.cluster.ids.length > 1
  }

  private writeElsewhere(node: SimNode<App>): void {
    const others = [...this.cluster.nodes.values()].filter((other) => other !== node && other.isRunning)
    if (others.length > 0) this.adversary.hooks.burst(this.random.pick(others), this.random.int(5, 15))
  }

  /**
   * An older copy of the disk is restored after a while, as an operator might do as a repair. The node has lost votes
   * and entries that it acknowledged. No cluster survives its vote before a leader has notified it, so other nodes do
   * not ask for its vote. It must still hold whatever it acknowledges, and takes part in nothing once it is notified
   * (D09).
   */
  readonly rollback = () => {
    const node = this.adversary.spareVoter()
    // With an empty directory, which its disk may become later, the founder would found another cluster.
    const isFounder = this.adversary.plan.begin === "joined" && node?.id === "n1"
    if (node === null || isFounder || this.cluster.leader() === node.id) return false
    const copy = node.disk.copy()
    this.adversary.later(this.adversary.lasting(), () => {
      const { disk } = node
      if (this.adversary.lost.size > 0 || node !== this.adversary.spareVoter(node) || disk.last <= copy.last) return
      this.adversary.lost.add(node.id)
      this.adversary.count("rollback")
      this.cluster.network.muteVotes(node.id)
      node.crash()
      disk.restore(copy)
      this.adversary.note(`the disk of ${node.id} is put back to ${copy.last}`)
      this.adversary.later(this.times(0.1, 2), () => node.keepUp())
    })
    return false
  }
}

export const machineFaults = <App>(adversary: Adversary<App>): Acts => {
  const { freeze, sick, lag, rollback } = new MachineFaults(adversary)
  return { freeze, sick, lag, rollback }
}
