/**
 * Checks with every heartbeat if a leader should go on. It steps down if it cannot serve, without a quorum
 * (check-quorum, thesis §6.2) or with a stuck disk. If another voter is better off, it offers that one the leadership.
 *
 * Invariant: leadership is offered only if that can help. If all nodes are equally badly off, for example on one shared
 * disk or one busy machine, leadership must not keep moving.
 */
import type { NodeId } from "../../domain/Identity.ts"
import type { LogIndex } from "../../domain/Position.ts"
import type { Replication } from "../log/Replication.ts"
import type { LeadershipTransfer } from "../membership/LeadershipTransfer.ts"
import type { PromotionCheck } from "../membership/PromotionCheck.ts"
import { LateLog } from "../rules/LateLog.ts"
import { LeaderLoad } from "../rules/LeaderLoad.ts"
import { Pauses } from "../rules/Pauses.ts"
import type { Progress } from "../rules/Progress.ts"
import { isQuorum } from "../rules/Quorum.ts"
import type { NodeState } from "./NodeState.ts"

/** In election timeouts: a leader whose disk has slowed writes for this long looks for voters with faster disks. */
const slowedTimeouts = 10
/** In election timeouts: a snapshot keeps its sender in office until it has made no progress for this long, … */
const snapshotTimeouts = 60
/** … or until the sender's disk has been stuck for this much longer than otherwise. */
const snapshotStuckTimeouts = 3

export class LeaderHealth {
  /** Why this leader steps down or offers to; null if it does neither. */
  resignation: string | null = null
  private readonly node: NodeState
  private readonly replication: Replication
  private readonly transfer: LeadershipTransfer
  private readonly promotion: PromotionCheck
  private readonly pauses: Pauses
  private readonly load: LeaderLoad
  private readonly lateLog: LateLog
  private readonly since: number
  private lastBeatAt: number
  /** The time before which leadership is not offered again. */
  private offerAgainAt = 0
  /** The end of the log at the last check of who keeps up, and the time of that check. */
  private due = 0 as LogIndex
  private lookedAt: number
  /** True if this node's own disk was behind at that check. */
  private isLate = false
  /** After a pause of this process, the quorum has until then to answer. */
  private graceUntil = 0
  /** When each follower last reported that it can take no more load. */
  private readonly fullAt = new WeakMap<Progress, number>()
  /** What the receivers of snapshots have acknowledged, and since when; null if there are none. */
  private sending: { readonly bytes: number; readonly since: number } | null = null

  constructor(node: NodeState, replication: Replication, transfer: LeadershipTransfer, promotion: PromotionCheck) {
    this.node = node
    this.replication = replication
    this.transfer = transfer
    this.promotion = promotion
    this.since = node.now
    this.lastBeatAt = node.now
    this.lookedAt = node.now
    this.load = new LeaderLoad(node.parts.electionTimeout, node.now, this.servedCalls)
    this.lateLog = new LateLog(node.parts.electionTimeout)
    this.pauses = new Pauses(node.parts.electionTimeout, node.parts.heartbeat, node.now)
  }

  /** Called with every heartbeat, and the time of the skipped ones. Returns false if this node must step down. */
  beat(skippedMs: number): boolean {
    const { node } = this
    const { electionTimeout } = node.parts
    // The followers' answers may still be unread in the sockets.
    if (node.now - this.lastBeatAt > electionTimeout / 2) this.graceUntil = node.now + electionTimeout / 2
    if (this.pauses.beat(this.lastBeatAt + skippedMs, node.now)) node.counters.pauses++
    this.lastBeatAt = node.now
    this.load.beat(node.now, node.parts.cpu.isStarved, this.servedCalls)
    if (node.diskSpeed.isWritingBulk) this.lateLog.noteBulk(node.now)
    if (node.now - this.lookedAt >= electionTimeout / 2) this.look()
    if (this.hasLostQuorum()) this.resignation = "most voters have not answered for an election timeout"
    else if (this.diskIsStuck()) this.resignation = "a log write has been stuck for one and a half election timeouts"
    else return true
    return false
  }

  /** Offers leadership if this node has a problem that another one does not have. */
  offer(): void {
    const { transfer, node, promotion } = this
    const { electionTimeout } = node.parts
    if (transfer.isUnderWay) return
    const reason = this.reason()
    this.resignation = null
    if (reason === null || node.now < this.offerAgainAt) return
    const accepts = (id: NodeId) => promotion.reports.get(id)?.full === false && reason.isBetterOff(id)
    if (!transfer.handTo(accepts)) return
    // Writes are held during a transfer, so a target that did not take over is not asked again at once.
    this.offerAgainAt = node.now + 10 * electionTimeout
    this.resignation = reason.text
  }

  /** A node is late if it still lacks entries that the log held half an election timeout ago. */
  private look(): void {
    const { due, node, replication } = this
    this.isLate = node.durable.index < due && node.diskSpeed.checkpointLeftMs === 0 && !node.diskSpeed.isWritingBulk
    if (this.isLate) this.lateLog.noteLate(node.now)
    let bytes: number | null = null
    for (const [id, progress] of replication.progress) {
      progress.look(due, node.now)
      if (this.promotion.reports.get(id)?.full !== false) this.fullAt.set(progress, node.now)
      if (progress.state === "Snapshot" && this.isLive(id)) bytes = (bytes ?? 0) + progress.acknowledgedBytes
    }
    if (bytes !== this.sending?.bytes) this.sending = bytes === null ? null : { bytes, since: node.now }
    this.due = node.log.last
    this.lookedAt = node.now
  }

  /**
   * Returns why another node should lead, and which ones are better off. The followers can elect one without this
   * node's disk.
   */
  private reason(): { readonly text: string; readonly isBetterOff: (id: NodeId) => boolean } | null {
    const { node, pauses, replication } = this
    const { electionTimeout } = node.parts
    const everyone = () => true
    // A follower's first reports may predate its knowledge of the commit index.
    const isNew = node.now - this.since < 2 * electionTimeout
    if (node.applying.isBehind() && !isNew && !this.sendsSnapshot) {
      return { text: "it is slow to apply committed entries", isBetterOff: everyone }
    }
    // Space that a snapshot holds comes back. A successor would have to begin that snapshot anew.
    if (node.diskSpace.isFull && node.space.room <= 0) {
      return { text: "free disk space is below the reserve", isBetterOff: everyone }
    }
    // Sending is a load of its own, which a successor would have too, from the first byte on.
    if (this.sendsSnapshot) return null
    if (pauses.areMany(node.now) && !this.load.explainsDelays) {
      return { text: "its process keeps stalling", isBetterOff: this.hasCpuTime }
    }
    if (this.isSlowedByOwnDisk && isQuorum(node.membership, this.hasFastDisk)) {
      return { text: "its disk is slower than those of the other voters", isBetterOff: this.hasFastDisk }
    }
    // The followers write the same pages, a moment earlier or later.
    if (node.diskSpeed.isWritingBulk) return null
    if (this.load.explainsDelays || this.lateLog.isExcused(node.now)) return null
    if (!this.isLate && !this.isLogStuckFor(electionTimeout / 2)) return null
    // Such a node has kept up for a while, and already holds entries that this disk lacks.
    const isBetterOff = (id: NodeId) =>
      this.hasCpuTime(id) && node.now - replication.lateAt(id) >= 2 * electionTimeout &&
      replication.match(id) > node.durable.index
    return { text: "its log writes take more than half an election timeout", isBetterOff }
  }

  private get servedCalls(): number {
    return this.node.log.last + this.node.reads.servedCount
  }

  private get sendsSnapshot(): boolean {
    const { node, sending } = this
    return sending !== null && node.now - sending.since < snapshotTimeouts * node.parts.electionTimeout
  }

  private get isSlowedByOwnDisk(): boolean {
    const { diskSpeed, leadership, now, parts } = this.node
    const slowedMs = now - (leadership?.disks.slowedSince ?? now)
    return diskSpeed.isStalled || (diskSpeed.isSlow && slowedMs >= slowedTimeouts * parts.electionTimeout)
  }

  /** True for a follower that has long kept up with the same writes, and has not reported a slow disk meanwhile. */
  private readonly hasFastDisk = (id: NodeId): boolean => {
    const { node, replication } = this
    const progress = replication.progress.get(id)
    if (progress === undefined || !this.isLive(id)) return false
    const troubledAt = Math.max(progress.lateAt, this.fullAt.get(progress) ?? this.since)
    return node.now - troubledAt >= slowedTimeouts * node.parts.electionTimeout
  }

  /** The wait behind a checkpoint does not count, since followers with equal disks have theirs at other times. */
  private isLogStuckFor(ms: number): boolean {
    return this.node.diskIsStuckFor(ms) && this.node.diskSpeed.checkpointLeftMs === 0
  }

  private readonly isLive = (id: NodeId): boolean => {
    const { cpu, electionTimeout } = this.node.parts
    return this.replication.isLive(id, electionTimeout + cpu.graceMs)
  }

  /** Under overload, replicas with equal limits are all short of CPU time, and none would lead better. */
  private readonly hasCpuTime = (id: NodeId): boolean => this.promotion.reports.get(id)?.starved !== true

  hasLostQuorum(): boolean {
    return this.node.now >= this.graceUntil && !isQuorum(this.node.membership, this.isLive)
  }

  /**
   * A leader with a hanging disk must not keep its followers from electing another one. If their disks hang too, they
   * could elect none, and this one can still serve reads and renew leases.
   */
  private diskIsStuck(): boolean {
    const { node, replication } = this
    // After a pause of the process, the end of the write may still be unread.
    if (node.now < this.graceUntil) return false
    const { electionTimeout } = node.parts
    if (!this.isLogStuckFor((1.5 + (this.sendsSnapshot ? snapshotStuckTimeouts : 0)) * electionTimeout)) return false
    // The first checkpoint on a slow disk has no limit yet, and a voter whose disk is slow too would lead no better.
    const isAsSlow = (progress: Progress): boolean =>
      node.diskSpeed.isCheckpointOnTime && node.now - (this.fullAt.get(progress) ?? -Infinity) < 2 * electionTimeout
    // A voter that does not answer this node may still reach the others.
    return isQuorum(node.membership, (id) => {
      const progress = replication.progress.get(id)
      if (progress === undefined) return false
      return !this.isLive(id) || (node.now - progress.stalledAt >= 2 * electionTimeout && !isAsSlow(progress))
    })
  }
}
