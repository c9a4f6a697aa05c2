/**
 * A leader's upkeep of the voters: it counts each member's silence, and makes the changes of `rules/Upkeep.ts`.
 *
 * Invariant: the voters change only after a quorum of the new ones, with the promoted member among them, has answered a
 * round of contact that began after the change was planned, and keeps up with the log.
 */
import type { NodeId } from "../../domain/Identity.ts"
import { hasFeature, type Membership } from "../../domain/Membership.ts"
import type { Replication } from "../log/Replication.ts"
import type { NodeState } from "../roles/NodeState.ts"
import { type Change, forget, promote, standBy } from "../rules/Reconfiguration.ts"
import { type Condition, planUpkeep, type Step } from "../rules/Upkeep.ts"
import type { PromotionCheck } from "./PromotionCheck.ts"

/** The number of changes that the membership remembers. */
const keptChanges = 10

interface Silence {
  readonly contactAt: number
  readonly ms: number
}

/** The number of voters that this node keeps as leader; null if it keeps none. */
export const expectedVoters = ({ membership, replica }: NodeState): number | null =>
  replica === null || !hasFeature(membership, "upkeep") ? null : replica.expect ?? membership.upkeep?.expect ?? null

/** The members that this node is connected to, including itself. */
export const listConnected = ({ id, parts }: NodeState): ReadonlySet<NodeId> =>
  new Set([id, ...parts.transport.links().filter((link) => link.connected).map((link) => link.id)])

export class Upkeep {
  private readonly node: NodeState
  private readonly replication: Replication
  private readonly promotion: PromotionCheck
  private silences = new Map<NodeId, Silence>()
  private countedAt: number
  /** The step that waits for answers, and the first round that counts for it. */
  private planned: { readonly step: Step; readonly from: Membership; readonly round: number } | null = null

  constructor(node: NodeState, replication: Replication, promotion: PromotionCheck) {
    this.node = node
    this.replication = replication
    this.promotion = promotion
    this.countedAt = node.now
  }

  /** True if `id` has said that it closes. */
  readonly isLeaving = (id: NodeId): boolean =>
    id === this.node.id ? this.node.replica?.isLeaving === true : this.promotion.reports.get(id)?.leaving === true

  /** Called with every heartbeat. A pause of this process counts as two heartbeats, however long it was. */
  count(): void {
    const { now, parts, replica } = this.node
    if (replica === null) return
    const elapsed = Math.min(now - this.countedAt, 2 * parts.heartbeat)
    this.countedAt = now
    const counted = new Map<NodeId, Silence>()
    for (const [id, { contactAt }] of this.replication.progress) {
      const before = this.silences.get(id)
      counted.set(id, { contactAt, ms: before?.contactAt === contactAt ? before.ms + elapsed : 0 })
    }
    this.silences = counted
  }

  /** The change to make now, if any. Called with a heartbeat whose round has begun, but has not been sent yet. */
  next(expect: number): Change | null {
    const { membership } = this.node
    const { changeCount = 0, changes = [] } = membership.upkeep ?? {}
    if (membership.upkeep?.expect !== expect) {
      return { _tag: "Change", membership: { ...membership, upkeep: { expect, changeCount, changes } } }
    }
    const step = this.plan(expect)
    const change = step === null ? null : this.confirm(step)
    if (step === null || change?._tag !== "Change") return null
    const made = { at: Math.floor(this.node.replica?.wallClock() ?? 0), ...step }
    const upkeep = { expect, changeCount: changeCount + 1, changes: [...changes, made].slice(-keptChanges) }
    return { _tag: "Change", membership: { ...change.membership, upkeep } }
  }

  private plan(expect: number): Step | null {
    const { id: leader, membership, parts, replica } = this.node
    if (replica === null) return null
    const connected = listConnected(this.node)
    const conditionOf = (id: NodeId): Condition => ({
      silentMs: this.silences.get(id)?.ms ?? 0,
      isConnected: connected.has(id),
      isLeaving: this.isLeaving(id),
      isFit: connected.has(id) && this.promotion.reports.get(id)?.full === false &&
        this.promotion.isReady(id, connected)
    })
    const { forgetAfterMs, replaceAfterMs } = replica
    const limits = { expect, lateMs: parts.electionTimeout, replaceAfterMs, forgetAfterMs }
    const step = planUpkeep(membership, leader, conditionOf, limits)
    if (step === null) this.planned = null
    return step
  }

  /** Makes the step's change if the members that it relies on have answered since it was planned. */
  private confirm(step: Step): Change | null {
    const { node, planned, replication } = this
    const { membership } = node
    if (step.action === "forgotten") return forget(membership, step.member)
    const plan = { step, from: membership, round: replication.round }
    if (planned?.from !== membership || planned.step.action !== step.action || planned.step.member !== step.member) {
      this.planned = plan
      return null
    }
    const { electionTimeout } = node.parts
    const isLive = (id: NodeId): boolean =>
      id === node.id || (replication.answered(id, planned.round) && replication.isLive(id, electionTimeout) &&
        replication.progress.get(id)?.keepsUp(node.now, electionTimeout) === true)
    if (step.action === "demoted") return standBy(membership, step.member, { isLive, force: false })
    return isLive(step.member) ? promote(membership, step.member, { isLive, force: false }) : null
  }
}
