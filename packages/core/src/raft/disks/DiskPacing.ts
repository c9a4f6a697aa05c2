/**
 * Tells the leader's gate (`writes/WriteGate.ts`) when disks do not keep up. A write that waited in the log instead
 * would enlarge the next checkpoint.
 *
 * The leader knows the speed of its own disk. If that is fast, but every quorum has a slow one, it finds the speed by
 * trial: it halves the rate of entries whenever commits stand still, and raises it slowly.
 *
 * Invariant: a slow minority of followers makes no write wait.
 */
import type { LogIndex } from "../../domain/Position.ts"
import type { PromotionCheck } from "../membership/PromotionCheck.ts"
import type { NodeState } from "../roles/NodeState.ts"
import { targetWaitMs } from "../rules/CheckpointLimit.ts"
import { isQuorum } from "../rules/Quorum.ts"

/**
 * A write is refused when it has only this long left, because its commit may have to wait for several checkpoints. The
 * margin grows to this while the slowdown lasts, so that a brief one does not refuse all writes with short timeouts.
 */
const maxMarginMs = 6 * targetWaitMs
/** Writes count as slowed until none has waited for this long. */
const calmMs = 5000
/** The rate by trial is at least this many entries per millisecond, and doubles within this time. */
const minRate = 0.005
const doublingMs = 20_000

export class DiskPacing {
  /** Since when writes have waited again and again; null if they have not lately. */
  slowedSince: number | null = null
  private readonly node: NodeState
  private readonly promotion: PromotionCheck
  /** The time, the log and the waiting writes at the last heartbeat. */
  private seen: { readonly at: number; readonly commit: LogIndex; readonly last: LogIndex; readonly waited: boolean }
  private movedAt: number
  private slowedAt = 0
  /** The commit index that a disk keeps from rising; -1 if there is none. */
  private blockedCommit = -1
  private halvedAtCommit = -1
  /** In entries per millisecond: the average of the last seconds, and the rate by trial. */
  private usualRate = 0
  private rate = Number.POSITIVE_INFINITY
  /** The log may grow up to here at that rate. */
  private allowedIndex = Number.POSITIVE_INFINITY

  constructor(node: NodeState, promotion: PromotionCheck) {
    this.node = node
    this.promotion = promotion
    this.seen = { at: node.now, commit: node.commit, last: node.log.last, waited: false }
    this.movedAt = node.now
  }

  get holdsWrites(): boolean {
    const { commit, diskSpeed, log } = this.node
    return commit === this.blockedCommit || log.last >= this.allowedIndex || diskSpeed.isCheckpointFull
  }

  /** True if the followers' disks set the pace, and not the leader's own. */
  get waitsForFollowers(): boolean {
    return this.rate !== Number.POSITIVE_INFINITY
  }

  /** The time left at which a waiting write is refused. None is, unless the last two heartbeats found it waiting. */
  get marginMs(): number {
    const { now } = this.node
    if (this.slowedSince === null || this.slowedAt !== now) return Number.NEGATIVE_INFINITY
    return Math.min(maxMarginMs, targetWaitMs + now - this.slowedSince)
  }

  /** Called with every heartbeat. */
  beat(): void {
    const { node, promotion, seen } = this
    const { commit, log: { last }, now } = node
    const waited = this.holdsWrites && node.writes.parkedCount > 0
    if (commit !== seen.commit || commit >= seen.last) this.movedAt = now
    const stillMs = now - this.movedAt - node.parts.cpu.graceMs
    const isQuorumSlow = !isQuorum(
      node.membership,
      (id) => id === node.id || (promotion.reports.get(id)?.full !== true && promotion.isLive(id))
    ) && [...promotion.reports.values()].some(({ full }) => full)
    this.blockedCommit = stillMs > targetWaitMs && (isQuorumSlow || node.diskIsStuckFor(targetWaitMs)) ? commit : -1
    this.adjustRate(isQuorumSlow, stillMs)
    if (waited && seen.waited) {
      this.slowedSince ??= now
      this.slowedAt = now
    } else if (now - this.slowedAt > calmMs) this.slowedSince = null
    this.seen = { at: now, commit, last, waited }
  }

  private adjustRate(isQuorumSlow: boolean, stillMs: number): void {
    const { commit, durable, log: { last }, now } = this.node
    const ms = now - this.seen.at
    this.usualRate = (this.usualRate * calmMs + last - this.seen.last) / (calmMs + ms)
    if (!isQuorumSlow) this.rate = Number.POSITIVE_INFINITY
    else if (stillMs < 2 * targetWaitMs) this.rate *= 2 ** (ms / doublingMs)
    else if (this.halvedAtCommit !== commit && durable.index > commit) {
      this.halvedAtCommit = commit
      this.rate = Math.max(minRate, Math.min(this.rate, this.usualRate) / 2)
    }
    // The leader's own entries do not wait, and must leave no debt to the writers.
    const grown = Math.max(this.allowedIndex, last - 1) + this.rate * Math.max(ms, 1)
    this.allowedIndex = Math.min(grown, last + this.rate * targetWaitMs)
  }
}
