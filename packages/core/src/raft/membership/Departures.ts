/**
 * A leader's knowledge of the members that close, and its replies to them.
 *
 * Invariant: a member is released only if it votes in no membership that can still be committed. No leader promotes it
 * afterwards, because each needs a report of its own term for that, which says that the member closes.
 */
import { feature } from "../../domain/Features.ts"
import type { NodeId } from "../../domain/Identity.ts"
import type { Replication } from "../log/Replication.ts"
import type { DepartureView } from "../roles/Leadership.ts"
import type { NodeState } from "../roles/NodeState.ts"
import { mayVote } from "./Announcing.ts"
import type { PromotionCheck } from "./PromotionCheck.ts"

export class Departures implements DepartureView {
  private readonly node: NodeState
  private readonly replication: Replication
  private readonly reports: PromotionCheck["reports"]
  /** When this leader learned that each closes (milliseconds, monotonic). */
  private since = new Map<NodeId, number>()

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

  /** Called with every heartbeat. */
  count(): void {
    this.since = new Map(this.closing.map((id) => [id, this.since.get(id) ?? this.node.now]))
  }

  /** Called with each report. `isSettled` is true once an entry of this leader's term is committed. */
  reply(to: NodeId, isSettled: boolean): void {
    const { node } = this
    if (!this.isLeaving(to) || ((node.parts.transport.features(to) ?? 0) & feature.placement) === 0) return
    const released = isSettled && !mayVote(node, to)
    node.send(to, { _tag: "LeavingReply", term: node.term, closing: this.closing, released })
  }
}
