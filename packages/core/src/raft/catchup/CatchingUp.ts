/**
 * A leader's help for followers that are behind. It keeps the log that they will need. For voters, and for learners
 * whose votes are wanted, it also makes writes wait (`WriteBudget.ts`): otherwise a fast quorum outruns them for ever,
 * and the cluster survives one failure less.
 *
 * Invariant: budgets grow only with a heartbeat, after which the waiting writes come first. So writes keep their order.
 */
import type { NodeId } from "../../domain/Identity.ts"
import { voterIds } from "../../domain/Membership.ts"
import { findLogRoom } from "../log/Compacting.ts"
import type { Replication } from "../log/Replication.ts"
import type { PromotionCheck } from "../membership/PromotionCheck.ts"
import { expectedVoters } from "../membership/Upkeep.ts"
import type { LogNeed } from "../roles/Leadership.ts"
import type { NodeState } from "../roles/NodeState.ts"
import type { Slowdown } from "../roles/Observer.ts"
import type { Progress } from "../rules/Progress.ts"
import { type Reading, WriteBudget } from "./WriteBudget.ts"

interface Laggard {
  readonly id: NodeId
  readonly budget: WriteBudget
  /** The size of its latest snapshot; 0 if it needed none. */
  snapshotBytes: number
}

export class CatchingUp {
  /** Not null while new writes have to wait. */
  slowdown: Slowdown | null = null
  private readonly node: NodeState
  private readonly replication: Replication
  private readonly promotion: PromotionCheck
  private readonly laggards = new Map<NodeId, Laggard>()
  /** Those whose budgets apply until the next heartbeat. */
  private limiting: ReadonlyArray<Laggard> = []

  constructor(node: NodeState, replication: Replication, promotion: PromotionCheck) {
    this.node = node
    this.replication = replication
    this.promotion = promotion
  }

  /** Called with every heartbeat. `takeParked` takes the writes that have waited, before any new ones. */
  beat(takeParked: () => void): void {
    const { laggards, replication } = this
    const wasSlowed = this.slowdown !== null
    for (const id of laggards.keys()) if (!replication.progress.has(id)) laggards.delete(id)
    for (const [id, progress] of replication.progress) this.follow(id, progress)
    this.limiting = [...laggards.values()].filter(({ budget, id }) => budget.applies && this.isVoteWanted(id))
    this.slowdown = null
    this.spend(0)
    if (wasSlowed) takeParked()
  }

  /** A write of this size has entered the log. */
  spend(bytes: number): void {
    for (let i = 0; i < this.limiting.length; i++) {
      const { budget, id } = this.limiting[i]!
      budget.bytes -= bytes
      if (budget.bytes < 0) this.slowdown = { follower: id, decidedAt: this.node.now }
    }
  }

  /** The part of the log that followers need. */
  needed(): LogNeed {
    const { laggards, promotion, replication } = this
    const resuming = [...laggards.values()].filter(({ budget }) => budget.mayResume)
    return {
      after: replication.snapshots.needed((id) => promotion.isLive(id) || resuming.some((one) => one.id === id)),
      snapshotBytes: resuming.length === 0 ? null : Math.max(...resuming.map((one) => one.snapshotBytes))
    }
  }

  /** The time until the budgets have room for so many bytes. */
  findWaitMs(bytes: number): number {
    let ms = 0
    for (const { budget } of this.limiting) ms = Math.max(ms, (bytes - budget.bytes) / budget.bytesPerMs)
    return ms
  }

  private follow(id: NodeId, progress: Progress): void {
    const { laggards, node, promotion } = this
    const { electionTimeout, limits } = node.parts
    if (progress.lacksRoom) return void laggards.delete(id)
    const laggard = laggards.get(id)
    if (laggard === undefined) {
      if (!promotion.hasAnswered(id) || !this.isBehind(progress)) return
      const burstBytes = limits.logBytes
      const budget = new WriteBudget({ electionTimeout, burstBytes }, progress.acknowledgedBytes, node.now)
      laggards.set(id, { id, budget, snapshotBytes: 0 })
      return
    }
    laggard.budget.refill(this.read(laggard, progress), node.now)
    // A learner has to keep up for long enough to be promoted.
    const hasCaughtUp = progress.state === "Replicate" && !this.isBehind(progress) &&
      (node.now - progress.lateAt >= 2 * electionTimeout || (this.isNear(progress) && !promotion.isWatched(id)))
    if (hasCaughtUp || !(promotion.isLive(id) || laggard.budget.mayResume)) laggards.delete(id)
  }

  private read(laggard: Laggard, progress: Progress): Reading {
    const { node, promotion, replication: { snapshots } } = this
    const { receivedBytes, sizeBytes } = snapshots.progressOf(laggard.id)
    if (sizeBytes !== null) laggard.snapshotBytes = sizeBytes
    const snapshotBytesLeft = (sizeBytes ?? 0) - receivedBytes
    const isWaiting = progress.state === "Snapshot" && snapshotBytesLeft === 0 && promotion.isLive(laggard.id)
    const lackedBytes = node.log.bytesAfter(snapshots.needed((id) => id === laggard.id))
    return {
      phase: isWaiting ? "Waiting" : this.isNear(progress) ? "Near" : "Receiving",
      acknowledgedBytes: progress.acknowledgedBytes,
      snapshotBytesLeft,
      spareBytes: findLogRoom(node, laggard.snapshotBytes) - lackedBytes
    }
  }

  /** On a disk that is nearly full, fast writers use up the log's room before the follower is late. */
  private isBehind(progress: Progress): boolean {
    const { node } = this
    if (this.isNear(progress)) return false
    return !progress.keepsUp(node.now, node.parts.electionTimeout) ||
      (progress.state === "Replicate" && node.log.bytesAfter(progress.match) > findLogRoom(node, 0) / 4)
  }

  private isNear({ match, state }: Progress): boolean {
    return state === "Replicate" && this.node.log.bytesAfter(match) <= this.node.parts.limits.inflightBytes
  }

  /** False for a learner that stays one, or that stands by while all expected voters are there. */
  private isVoteWanted(id: NodeId): boolean {
    const { node, promotion } = this
    const voters = voterIds(node.membership)
    if (voters.includes(id)) return true
    const expected = expectedVoters(node)
    return promotion.isWatched(id) && (expected === null || voters.filter(promotion.isLive).length < expected)
  }
}
