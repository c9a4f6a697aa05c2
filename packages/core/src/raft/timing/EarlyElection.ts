/**
 * Campaigns before the election timeout, because the link to the leader has closed or is silent (decision 0037). The
 * leader may still be alive, so these campaigns begin with pre-votes, and the usual timeout runs on beside them. All
 * times are milliseconds of the monotonic clock.
 *
 * Invariant (I198): no campaign is due while this node withholds its vote, since a candidate votes for itself.
 */
import type { NodeId } from "../../domain/Identity.ts"
import { withholdsUntil } from "../reads/VoteWithholding.ts"
import type { NodeState } from "../roles/NodeState.ts"

/** The first pause, in which the other followers see their links close too. It doubles with each attempt. */
const firstPauseMs = { least: 5, spread: 20 }

export class EarlyElection {
  /** The time of the next campaign; positive infinity if none is planned. */
  dueAt = Number.POSITIVE_INFINITY
  private readonly node: NodeState
  /** No campaign is planned after this time. */
  private endsAt = Number.NEGATIVE_INFINITY
  private attempts = 0
  private linkClosedAt = Number.NEGATIVE_INFINITY

  constructor(node: NodeState) {
    this.node = node
  }

  /** The other side has closed the link to `peer`. */
  linkClosed(peer: NodeId): void {
    const { node } = this
    this.linkClosedAt = node.now
    if (peer !== node.leader || peer === node.id) return
    this.forgetLeader()
  }

  /** From now on, this node grants votes, and soon asks for some. */
  forgetLeader(): void {
    this.node.setLeader(null)
    this.begin()
  }

  /** True if any link has closed within the election timeout before `now`. */
  hasLostLink(now: number): boolean {
    return now - this.linkClosedAt < this.node.parts.electionTimeout
  }

  /** A reply has deposed this leader. After a closed link, its sender may be a candidate that gets no votes. */
  deposed(): void {
    if (this.hasLostLink(this.node.now)) this.begin()
  }

  /**
   * A voter has refused a request after `tookMs`. Other answers, or a rival's victory, may take as long again. This
   * replaces a postponement, because that rival may have given way.
   */
  refused(tookMs: number): void {
    this.plan(tookMs)
  }

  /** This node has granted a pre-vote, and gives that candidate time to win. */
  postpone(): void {
    this.plan(this.node.parts.electionTimeout / 3)
  }

  /** Drops the planned campaign. A refusal may cause another. */
  cancel(): void {
    this.dueAt = Number.POSITIVE_INFINITY
  }

  /** A leader is known. */
  end(): void {
    this.cancel()
    this.endsAt = Number.NEGATIVE_INFINITY
  }

  campaignIfDue(): void {
    if (this.node.now < this.dueAt) return
    this.cancel()
    this.attempts++
    if (this.isFitToLead) this.node.turn.become("Candidate", { isEarly: true })
  }

  /** A node that would make a poor leader only votes. Its usual timeout decides whether it has to lead all the same. */
  private get isFitToLead(): boolean {
    const { node } = this
    const { electionTimeout, permit } = node.parts
    return node.ownMembership.mayCampaign && permit?.mayCampaign !== false && node.replica?.hasSurveyed !== false &&
      !node.closing && !node.diskIsStuckFor(electionTimeout) && !node.diskSpace.isFull && !node.applying.isBehind()
  }

  private get mayVoteAt(): number {
    return Math.max(this.node.now, withholdsUntil(this.node))
  }

  private begin(): void {
    this.attempts = 0
    this.endsAt = this.mayVoteAt + this.node.parts.electionTimeout
    this.plan(0)
  }

  /** Plans a campaign after the pause, plus one to two times `extraMs`. */
  private plan(extraMs: number): void {
    const { now, parts } = this.node
    if (now >= this.endsAt) return this.cancel()
    const share = parts.random()
    const pauseMs = (firstPauseMs.least + share * firstPauseMs.spread) * 2 ** this.attempts
    this.dueAt = this.mayVoteAt + pauseMs + (1 + share) * extraMs
  }
}
