/**
 * A leader's upkeep of the voters: it counts each member's silence, and makes the changes of `rules/Upkeep.ts`.
 *
 * Invariant: the voters change only after a quorum of the new ones, with the promoted member among them, has answered a
 * round of contact that began after the change was planned, and keeps up with the log.
 */
import type { NodeId } from "../../domain/Identity.ts"
import type { Membership } from "../../domain/Membership.ts"
import type { Replication } from "../log/Replication.ts"
import type { NodeState } from "../roles/NodeState.ts"
import { type Change, forget, promote, standBy } from "../rules/Reconfiguration.ts"
import { type Condition, planForgetting, planUpkeep, type Step } from "../rules/Upkeep.ts"
import type { Departures } from "./Departures.ts"
import { findDisk } from "./Disks.ts"
import type { PromotionCheck } from "./PromotionCheck.ts"
import { listClosed, withClosed } from "./TombstoneNotes.ts"
import { findNewZones, findZone } from "./Zones.ts"

/** The number of changes that the membership remembers. */
const keptChanges = 10

interface Silence {
  readonly contactAt: number
  readonly ms: number
}

/** The number of voters that this node keeps as leader; null if it keeps none. */
export const expectedVoters = ({ membership, replica }: NodeState): number | null =>
  replica === null ? null : replica.expect ?? membership.upkeep?.expect ?? null

/** The members that this node is connected to, including itself. */
export const listConnected = ({ id, parts }: NodeState): ReadonlySet<NodeId> =>
  new Set([id, ...parts.transport.links().filter((link) => link.connected).map((link) => link.id)])

export class Upkeep {
  private readonly node: NodeState
  private readonly replication: Replication
  private readonly promotion: PromotionCheck
  private readonly departures: Departures
  private silences = new Map<NodeId, Silence>()
  private countedAt: number
  /** The step that waits for answers, and the first round that counts for it. */
  private planned: { readonly step: Step; readonly from: Membership; readonly round: number } | null = null
  /** Until then, the step is made as soon as the answers are there, because a member that closes waits for it. */
  private hurriesUntil = Number.NEGATIVE_INFINITY

  constructor(node: NodeState, replication: Replication, promotion: PromotionCheck, departures: Departures) {
    this.node = node
    this.replication = replication
    this.promotion = promotion
    this.departures = departures
    this.countedAt = node.now
  }

  /** Called with every heartbeat. A pause of this process counts as two heartbeats, however long it was. */
  count(): void {
    const { now, parts, replica } = this.node
    if (replica === null) return
    const elapsed = Math.min(now - this.countedAt, parts.heartbeat + parts.quietHeartbeat)
    this.countedAt = now
    const counted = new Map<NodeId, Silence>()
    const gone = this.silences.size === 0 ? this.listGoneLearners() : []
    for (const [id, { contactAt }] of this.replication.progress) {
      const before = this.silences.get(id)
      const first = gone.includes(id) ? parts.electionTimeout : 0
      counted.set(id, { contactAt, ms: before?.contactAt === contactAt ? before.ms + elapsed : first })
    }
    this.silences = counted
    this.departures.count()
  }

  /** They are late from the start of a term. In a quick update, no leader stays long enough to find that out. */
  private listGoneLearners(): ReadonlyArray<NodeId> {
    const connected = listConnected(this.node)
    return this.node.membership.members.filter(({ id, standing }) => standing !== "voter" && !connected.has(id))
      .map(({ id }) => id)
  }

  /** The change to make now, if any. Called with a heartbeat whose round has begun, but has not been sent yet. */
  next(expect: number | null): Change | null {
    const { membership } = this.node
    const returning = membership.members.find(({ id, standing }) =>
      standing === "learner" && this.promotion.reports.get(id)?.voter === true
    )
    if (returning !== undefined) {
      return standBy(membership, returning.id, { isLive: this.promotion.isLive, force: false })
    }
    if (expect === null) return this.forgetNonVoter()
    const before = membership.upkeep ?? { expect, changeCount: 0, changes: [] }
    const zones = findNewZones(this.node, this.promotion)
    if (membership.upkeep?.expect !== expect || zones !== null) {
      return { _tag: "Change", membership: { ...membership, upkeep: { ...before, expect, ...(zones && { zones }) } } }
    }
    const noted = this.departures.noteClosed()
    if (noted !== null) return { _tag: "Change", membership: noted }
    const step = this.plan(expect)
    if (step === null) return null
    if (step.action === "forgotten" || this.isPlanned(step)) return this.make(step)
    this.planned = { step, from: membership, round: this.replication.round }
    if (this.departures.closing.length > 0) this.hurriesUntil = this.node.now + this.node.parts.heartbeat
    return null
  }

  /** The planned change, if it is urgent and can be made before the next heartbeat. Called with every turn. */
  hurry(): Change | null {
    const { membership, now } = this.node
    if (now >= this.hurriesUntil || this.planned?.from !== membership || membership.upkeep === undefined) return null
    const step = this.plan(membership.upkeep.expect)
    return step !== null && this.isPlanned(step) ? this.make(step) : null
  }

  private isPlanned({ action, member }: Step): boolean {
    const { node, planned } = this
    return planned?.from === node.membership && planned.step.action === action && planned.step.member === member
  }

  private make(step: Step): Change | null {
    const { membership: { upkeep: before }, replica } = this.node
    const change = this.confirm(step)
    if (before === undefined || change?._tag !== "Change") return null
    const changes = [...before.changes, { at: Math.floor(replica?.wallClock() ?? 0), ...step }].slice(-keptChanges)
    const upkeep = { ...before, changeCount: before.changeCount + 1, changes }
    return { _tag: "Change", membership: { ...withClosed(change.membership, listClosed(change.membership)), upkeep } }
  }

  /** A cluster without a number of voters, such as a lone replica, drops no other learners. */
  private forgetNonVoter(): Change | null {
    const { membership, parts, replica } = this.node
    const nonVoters = membership.members.filter(({ id, standing }) =>
      standing !== "voter" && this.promotion.neverVotes(id)
    )
    if (replica === null || nonVoters.length === 0) return null
    const conditionOf = this.readConditions()
    const known = nonVoters.map((member) => ({ ...member, ...conditionOf(member.id) }))
    const step = planForgetting(known, { ...replica, lateMs: parts.electionTimeout })
    return step === null ? null : forget(membership, step.member)
  }

  private readConditions(): (id: NodeId) => Condition {
    const { membership } = this.node
    const connected = listConnected(this.node)
    return (id) => ({
      silentMs: this.silences.get(id)?.ms ?? 0,
      isConnected: connected.has(id),
      isLeaving: this.departures.isLeaving(id),
      goingMs: this.departures.goingMs(id),
      zone: findZone(membership, id),
      disk: findDisk(this.node, id),
      neverVotes: this.promotion.neverVotes(id),
      isFit: connected.has(id) && this.promotion.reports.get(id)?.full === false &&
        this.promotion.isReady(id, connected)
    })
  }

  private plan(expect: number): Step | null {
    const { id: leader, membership, parts, replica } = this.node
    if (replica === null) return null
    const conditionOf = this.readConditions()
    const { forgetAfterMs, replaceAfterMs } = replica
    const limits = { expect, lateMs: parts.electionTimeout, replaceAfterMs, forgetAfterMs }
    const step = planUpkeep(membership, leader, conditionOf, limits) ?? this.departures.planShrinking()
    if (step === null) this.planned = null
    return step
  }

  /** Makes the step's change if the members that it relies on have answered since it was planned. */
  private confirm(step: Step): Change | null {
    const { node, planned, replication } = this
    const { membership } = node
    if (step.action === "forgotten") return forget(membership, step.member)
    if (planned === null) return null
    const { electionTimeout } = node.parts
    const isLive = (id: NodeId): boolean =>
      id === node.id || (replication.answered(id, planned.round) && replication.isLive(id, electionTimeout) &&
        replication.progress.get(id)?.keepsUp(node.now, electionTimeout) === true)
    if (step.action === "demoted") return standBy(membership, step.member, { isLive, force: false })
    return isLive(step.member) ? promote(membership, step.member, { isLive, force: false }) : null
  }
}
