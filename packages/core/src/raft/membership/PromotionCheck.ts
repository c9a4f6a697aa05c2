/**
 * Decides if a learner may become a voter (thesis §4.2.1): it must have caught up, and every live voter must reach it.
 *
 * A learner catches up in rounds. A round ends when the learner holds the entries that the leader had at its beginning.
 * The learner has caught up when its last round took less than an election timeout and it lags by less than 1,000
 * entries. Entries that were sent a moment ago do not count, since their number grows with the distance.
 */
import type { NodeId } from "../../domain/Identity.ts"
import { needsLink, voterIds } from "../../domain/Membership.ts"
import type { Link, PeerMessageOf } from "../../domain/PeerMessage.ts"
import type { LogIndex } from "../../domain/Position.ts"
import type { Replication } from "../log/Replication.ts"
import type { NodeState } from "../roles/NodeState.ts"
import { noteDisk } from "./Disks.ts"
import { mayLackLevel } from "./OlderPeers.ts"

/** A learner that lags by this many entries has not caught up. */
const caughtUpEntries = 1000

interface CatchUp {
  target: LogIndex
  startedAt: number
  lastRoundMs: number
}

export const describeNonVoter = (id: NodeId): string =>
  `${id} runs with voter: false. To give it a vote, restart it without that option`

export class PromotionCheck {
  /** Each follower's last report about its links. */
  readonly reports = new Map<NodeId, PeerMessageOf<"LinkReport">>()
  private readonly node: NodeState
  private readonly replication: Replication
  private readonly catchUps = new Map<NodeId, CatchUp>()

  constructor(node: NodeState, replication: Replication) {
    this.node = node
    this.replication = replication
  }

  reported(from: NodeId, report: PeerMessageOf<"LinkReport">): void {
    this.reports.set(from, report)
    noteDisk(this.node, from, report.disk)
  }

  /** True if `id` has told this leader that it runs with `voter: false`. */
  neverVotes(id: NodeId): boolean {
    return this.reports.get(id)?.voter === false
  }

  /** True if `id` was in contact within two election timeouts. This node itself always is. */
  readonly isLive = (id: NodeId): boolean => this.replication.isLive(id, 2 * this.node.parts.electionTimeout)

  /** Like `isLive`, but without the grace period after an election. Changes of the voters rely on this. */
  readonly hasAnswered = (id: NodeId): boolean => this.isLive(id) && this.replication.answered(id, 1)

  /** Called with every heartbeat, with the learners that are to become voters. */
  watch(learners: ReadonlySet<NodeId>): void {
    for (const id of this.catchUps.keys()) if (!learners.has(id)) this.catchUps.delete(id)
    for (const id of learners) this.advance(id)
    for (const id of this.reports.keys()) {
      if (this.replication.progress.has(id)) continue
      this.reports.delete(id)
      this.node.reportedLevels.delete(id)
      this.node.reportedClocks.delete(id)
    }
  }

  /** True if `id` is one of those learners. */
  isWatched(id: NodeId): boolean {
    return this.catchUps.has(id)
  }

  /** True if `id` is one of those learners, keeps up, and is reached by the live voters among `connected`. */
  isReady(id: NodeId, connected: ReadonlySet<NodeId>): boolean {
    const { now, parts } = this.node
    const keepsUp = this.replication.progress.get(id)?.keepsUp(now, parts.electionTimeout) === true
    return this.catchUps.has(id) && keepsUp && this.obstacle(id, (voter) => connected.has(voter)) === null
  }

  /** Why this learner cannot become a voter yet; null if it can. Only voters that `counts` accepts must reach it. */
  obstacle(id: NodeId, counts: (voter: NodeId) => boolean = () => true): string | null {
    const { log, parts } = this.node
    if (!this.isLive(id)) return `${id} is not in contact with the leader`
    if (this.neverVotes(id)) return describeNonVoter(id)
    // It would stop at the entry that makes it a voter, and the quorum would count on it.
    if (mayLackLevel(this.node, id)) return `${id} has not announced a version that is new enough for this cluster`
    const lag = log.last - this.replication.match(id)
    const lastRoundMs = this.catchUps.get(id)?.lastRoundMs ?? Number.POSITIVE_INFINITY
    if (lag - this.countJustSent(id) >= caughtUpEntries || lastRoundMs >= parts.electionTimeout) {
      // Indexes jump if a backup was restored, so entries before the log do not count.
      const needsSnapshot = this.replication.match(id) < log.base.index
      return `${id} has not caught up: it ${needsSnapshot ? "needs a snapshot first" : `is ${lag} entries behind`}`
    }
    const missing = this.missingAt(id).filter(counts)
    return missing.length === 0
      ? null
      : `${missing.join(", ")} cannot reach ${id}, or do not accept its key`
  }

  /** The members whose keys `id` lacks, and those that it cannot reach for no other known reason. */
  missingOf(id: NodeId): ReadonlyArray<NodeId> {
    const links = this.linksOf(id)
    // The last report of a member that is down says nothing about the members that came later.
    if (links === undefined || !this.isLive(id)) return []
    const refuses = (one: ReadonlyArray<Link> | undefined, other: NodeId) =>
      one?.some((link) => link.id === other && !link.accepts) ?? false
    // A member that is down cannot be reached either, and one that lacks this node's key is reported for that.
    return this.node.membership.members
      .map((member) => member.id)
      .filter((other) =>
        other !== id &&
        (refuses(links, other) ||
          (needsLink(this.node.membership, id, other) && !reaches(links, other) && this.isLive(other) &&
            !refuses(this.linksOf(other), id)))
      )
  }

  /** The live voters, including this node, that cannot reach `id` or do not accept its key. */
  private missingAt(id: NodeId): ReadonlyArray<NodeId> {
    return voterIds(this.node.membership).filter((voter) =>
      voter !== id && this.isLive(voter) && !reaches(this.linksOf(voter), id)
    )
  }

  /** The entries on their way to a learner whose current round is younger than half an election timeout. */
  private countJustSent(id: NodeId): number {
    const { now, parts } = this.node
    const progress = this.replication.progress.get(id)
    const startedAt = this.catchUps.get(id)?.startedAt ?? Number.NEGATIVE_INFINITY
    if (progress?.state !== "Replicate" || now - startedAt >= parts.electionTimeout / 2) return 0
    return progress.next - 1 - progress.match
  }

  private linksOf(id: NodeId): ReadonlyArray<Link> | undefined {
    return id === this.node.id ? this.node.parts.transport.links() : this.reports.get(id)?.links
  }

  private advance(id: NodeId): void {
    const { log, now } = this.node
    const round = this.catchUps.get(id)
    if (round === undefined) {
      this.catchUps.set(id, { target: log.last, startedAt: now, lastRoundMs: Number.POSITIVE_INFINITY })
    } else if (this.replication.match(id) >= round.target) {
      round.lastRoundMs = now - round.startedAt
      round.target = log.last
      round.startedAt = now
    }
  }
}

const reaches = (links: ReadonlyArray<Link> | undefined, id: NodeId): boolean =>
  links?.some((link) => link.id === id && link.accepts && link.connected) ?? false
