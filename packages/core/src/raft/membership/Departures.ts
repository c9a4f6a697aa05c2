/**
 * A leader's knowledge of the members that close, and its replies to them.
 *
 * Invariant: a member is released only if it votes in no membership that can still be committed. No leader promotes it
 * afterwards, because each needs a report of its own term for that, which says that the member closes.
 *
 * A member waits for its reply. So a leader that may shrink the voters (`rules/Shrinking.ts`)
 * withholds it until the close is noted in the membership, and the others have a quorum without that member.
 */
import type { NodeId } from "../../domain/Identity.ts"
import { type Membership, voterIds } from "../../domain/Membership.ts"
import type { Replication } from "../log/Replication.ts"
import type { DepartureView } from "../roles/Leadership.ts"
import type { NodeState } from "../roles/NodeState.ts"
import { atOnceWithin, mustShrink, type VoterState } from "../rules/Shrinking.ts"
import type { Step } from "../rules/Upkeep.ts"
import { mayVote } from "./Announcing.ts"
import { isFleetingAmongLasting } from "./Disks.ts"
import type { PromotionCheck } from "./PromotionCheck.ts"
import { listClosed, withClosed } from "./TombstoneNotes.ts"
import { listConnected } from "./Upkeep.ts"

export class Departures implements DepartureView {
  private readonly node: NodeState
  private readonly replication: Replication
  private readonly reports: PromotionCheck["reports"]
  /** When this leader learned that each closes (milliseconds, monotonic). */
  private since = new Map<NodeId, number>()
  /** The members whose last report has had no reply. */
  private readonly unanswered = new Set<NodeId>()

  constructor(node: NodeState, replication: Replication, { reports }: PromotionCheck) {
    this.node = node
    this.replication = replication
    this.reports = reports
  }

  /** True if `id` has said that it closes. */
  readonly isLeaving = (id: NodeId): boolean =>
    id === this.node.id ? this.node.replica?.isLeaving === true : this.reports.get(id)?.leaving === true

  /** True if `id` has reported to this leader, and does not close. */
  readonly isStaying = (id: NodeId): boolean => this.reports.has(id) && !this.isLeaving(id)

  /** The time since `id` has said that it closes and does not come back; null if it has not. */
  goingMs(id: NodeId): number | null {
    const { node } = this
    const isEphemeral = id === node.id ? node.replica?.ephemeral : this.reports.get(id)?.ephemeral
    return isEphemeral === true && this.isLeaving(id) ? node.now - (this.since.get(id) ?? node.now) : null
  }

  get closing(): ReadonlyArray<NodeId> {
    return this.node.membership.members.map(({ id }) => id).filter(this.isLeaving)
  }

  get hasNewcomer(): boolean {
    const { membership, parts } = this.node
    return membership.members.some(({ id, standing }) =>
      standing === "joining" && !this.isLeaving(id) && this.replication.isLive(id, parts.electionTimeout)
    )
  }

  get isAwaited(): boolean {
    const connected = listConnected(this.node)
    return this.mustStay(this.node.id) || [...this.unanswered].some((id) => connected.has(id))
  }

  /** The membership with a new list of the voters that have closed in order; null if its list is right. */
  noteClosed(): Membership | null {
    const { membership } = this.node
    const noted = listClosed(membership)
    const closed = voterIds(membership).filter((id) =>
      (this.mayShrink || noted.includes(id)) && this.closesWithDisk(id)
    )
    return closed.join() === noted.join() ? null : withClosed(membership, closed)
  }

  /** The next vote to take to save the quorum. Voters that are gone come first: the others must confirm that. */
  planShrinking(): Step | null {
    const { id: leader, membership, now, parts } = this.node
    if (!this.mayShrink || this.isLeaving(leader)) return null
    const [voters, states] = [voterIds(membership), this.listStates()]
    const isRecent = (id: NodeId): boolean =>
      this.isLeaving(id) && now - (this.since.get(id) ?? now) < atOnceWithin * parts.electionTimeout
    if (!mustShrink(states) || voters.some(isRecent)) return null
    const closed = voters[states.indexOf("closed")]
    const reason = `it ${closed === undefined ? "is closing" : "has closed"}, and the others would have no quorum`
    return { action: "demoted", member: closed ?? voters[states.indexOf("closing")]!, reason }
  }

  /** Called with every heartbeat. */
  count(): void {
    this.since = new Map(this.closing.map((id) => [id, this.since.get(id) ?? this.node.now]))
  }

  /** Called with each report. `isSettled` is true once an entry of this leader's term is committed. */
  reply(to: NodeId, isSettled: boolean): void {
    const { node } = this
    this.unanswered.delete(to)
    if (!this.isLeaving(to)) return
    if (this.mustStay(to)) return void this.unanswered.add(to)
    const released = isSettled && !mayVote(node, to)
    node.send(to, { _tag: "LeavingReply", term: node.term, closing: this.closing, released })
  }

  private get mayShrink(): boolean {
    const { membership, ownMembership, replica } = this.node
    return replica?.mayShrink === true && membership.upkeep !== undefined && !ownMembership.isSoleVoter &&
      !isFleetingAmongLasting(this.node)
  }

  /** True if `id` has told this leader, or else an earlier one, that it closes, and is not ephemeral. */
  private closesWithDisk(id: NodeId): boolean {
    return id === this.node.id || this.reports.has(id)
      ? this.isLeaving(id) && this.goingMs(id) === null
      : listClosed(this.node.membership).includes(id)
  }

  /** The states of the voters, in their order. */
  private listStates(): ReadonlyArray<VoterState> {
    const { membership, parts } = this.node
    const connected = listConnected(this.node)
    return voterIds(membership).map((id) => {
      const runs = connected.has(id) && this.replication.isLive(id, parts.electionTimeout)
      if (runs && this.isLeaving(id)) return "closing"
      return this.isLeaving(id) || this.closesWithDisk(id) ? "closed" : runs ? "staying" : "lost"
    })
  }

  private mustStay(id: NodeId): boolean {
    const { node } = this
    return this.mayShrink && mayVote(node, id) && this.closesWithDisk(id) &&
      (!listClosed(node.memberships.lastCommitted).includes(id) || mustShrink(this.listStates()))
  }
}
