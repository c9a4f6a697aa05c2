/**
 * A leader's membership changes (thesis §4.1, §4.2). There is one at a time, and none before an entry of the leader's
 * own term is committed. Other requests wait, up to their deadlines.
 *
 * On its own account, the leader promotes members that joined once they are ready, binds the incarnation of a member
 * that an operator added, and records the addresses that members report. The leader of replicas also keeps their
 * number of voters (`Upkeep.ts`).
 */
import { DeadlineExceeded, MembershipRejected, NotFound, OutcomeUnknown } from "../../DistKvError.ts"
import type { Incarnation, NodeId } from "../../domain/Identity.ts"
import { findMember, type Member, type Membership } from "../../domain/Membership.ts"
import type { AdminCommand, AdminResult } from "../../domain/PeerMessage.ts"
import type { LogIndex } from "../../domain/Position.ts"
import type { Replication } from "../log/Replication.ts"
import type { Administer } from "../roles/NodeMessage.ts"
import type { NodeState } from "../roles/NodeState.ts"
import { admit, bind, type Change, demote, promote, relocate, remove } from "../rules/Reconfiguration.ts"
import { Departures } from "./Departures.ts"
import { isFleetingAmongLasting } from "./Disks.ts"
import type { LeadershipTransfer } from "./LeadershipTransfer.ts"
import { stopOlderMembers } from "./OlderPeers.ts"
import { describeNonVoter, PromotionCheck } from "./PromotionCheck.ts"
import { finishUpgrade, raiseToFloor, raiseWhenDue } from "./Upgrade.ts"
import { expectedVoters, Upkeep } from "./Upkeep.ts"

/** The commands that change the membership. */
export type ChangeCommand = Exclude<AdminCommand, { readonly _tag: "Transfer" | "Report" | "LeaseTimes" }>

type Request = Administer & { readonly command: ChangeCommand }

export class MembershipChanges {
  readonly promotion: PromotionCheck
  readonly departures: Departures
  private readonly upkeep: Upkeep
  private readonly node: NodeState
  private readonly replication: Replication
  private readonly propose: (membership: Membership) => LogIndex
  private queue: Array<Request> = []
  /** Promotions that wait until the learner is ready. */
  private promotions: Array<Request & { readonly command: { readonly id: NodeId } }> = []
  /** The change that is appended and not yet committed, with its request if a caller still waits. */
  private underWay: { readonly index: LogIndex; request: Request | null } | null = null
  private wasChanging: boolean
  private readonly unbound = new Map<NodeId, Incarnation>()

  /** `propose` appends a config entry and returns its index. */
  constructor(node: NodeState, replication: Replication, propose: (membership: Membership) => LogIndex) {
    this.node = node
    this.replication = replication
    this.propose = propose
    this.promotion = new PromotionCheck(node, replication)
    this.departures = new Departures(node, replication, this.promotion)
    this.upkeep = new Upkeep(node, replication, this.promotion, this.departures)
    this.wasChanging = node.memberships.isChanging
  }

  /** Pending requests, including the current one. */
  get size(): number {
    return this.queue.length + this.promotions.length + (this.underWay === null ? 0 : 1)
  }

  ask(request: Administer, command: ChangeCommand): void {
    this.queue.push({ ...request, command })
  }

  /**
   * Handles a request by which this leader would lose its vote (thesis §4.2.2). If another voter can take over, it does
   * so first and makes the change. Otherwise this leader makes the change, without counting itself, and steps down once
   * that is committed. Returns true if held writes may go on.
   */
  leave(request: Administer, command: ChangeCommand, transfer: LeadershipTransfer): boolean {
    const { node } = this
    if (this.changeOf(command)._tag !== "Change") {
      this.ask(request, command)
      return false
    }
    const done = (result: AdminResult) => {
      const stillLeads = result._tag !== "Transferred" && node.role === "Leader" && node.turn.next === null
      if (stillLeads) this.ask(request, command)
      // The other node must ask the successor itself, since this node may be removed before it could pass on the
      // answer.
      else if (request.hops > 0) request.done({ _tag: "NotLeader" })
      else node.changes.wait(request)
    }
    return transfer.order({ deadline: request.deadline, done }, null)
  }

  /** First contact with a member whose incarnation is unknown. */
  met(id: NodeId, incarnation: Incarnation): void {
    this.unbound.set(id, incarnation)
  }

  /** The effect of `command` on the membership in force. `isLive` decides which voters count as live. */
  changeOf(command: ChangeCommand, isLive = this.promotion.isLive): Change {
    const { membership } = this.node
    switch (command._tag) {
      case "Join":
        return admit(membership, command)
      case "AddMember":
        return admit(membership, { ...command, incarnation: null, http: null })
      case "RemoveMember":
        return remove(this.withMet(command.id), command.id, { isLive, force: command.force })
      case "PromoteMember":
        return this.promotion.neverVotes(command.id)
          ? { _tag: "Refused", reason: describeNonVoter(command.id), final: true }
          : promote(membership, command.id, { isLive, force: command.force })
      case "DemoteMember":
        return demote(membership, command.id, { isLive, force: command.force })
      case "FinishUpgrade":
        return finishUpgrade(this.node, 1)
      case "RaiseLevel":
        return finishUpgrade(this.node, command.level)
      case "UpdateAddress": {
        const own = this.node.parts.transport.introductions().get(command.id)?.address
        if (own === undefined || own === command.address) return relocate(membership, command.id, command)
        const reason =
          `${command.id} is connected and reports the address ${own}; to change it, restart that node with the new one`
        return { _tag: "Refused", reason, final: false }
      }
    }
  }

  /** The membership in force, including the incarnation of `id` if that is known but not in the log yet. */
  private withMet(id: NodeId): Membership {
    const { membership } = this.node
    const incarnation = this.unbound.get(id)
    const change = incarnation === undefined ? null : bind(membership, id, incarnation)
    return change?._tag === "Change" ? change.membership : membership
  }

  /** True if an uncommitted entry takes this node's vote away. */
  get isLeaving(): boolean {
    return this.node.memberships.isChanging && !this.node.isVoter
  }

  /**
   * Makes the changes that are possible now. `mayBegin` is true if an entry of this leader's term is committed and
   * nothing else forbids a change. Returns true if this node has lost its vote by a committed entry; it must then
   * change nothing more.
   */
  advance(mayBegin: boolean): boolean {
    const { isChanging } = this.node.memberships
    if (this.wasChanging && !isChanging) {
      this.finish()
      this.replication.dismiss()
      if (!this.node.isVoter) return true
    }
    if (mayBegin && !isChanging && !this.append(raiseToFloor(this.node), null)) {
      while (this.queue.length > 0 && this.underWay === null && !this.awaitsVoters(this.queue[0]!)) this.next()
      if (this.underWay === null) this.bindNext()
      const urgent = this.underWay === null ? this.upkeep.hurry() : null
      if (urgent !== null) this.append(urgent, null)
    }
    this.wasChanging = this.node.memberships.isChanging
    return false
  }

  /** Called with every heartbeat: fails expired requests, and promotes learners that are ready. */
  tick(mayBegin: boolean): void {
    this.expire()
    const wanted = this.promotions.map(({ command }) => command.id)
    const joining = this.node.membership.members.filter((member) => member.standing === "joining")
    this.promotion.watch(new Set([...wanted, ...joining.map((member) => member.id)]))
    const ready = this.promotions.filter(({ command }) => this.promotion.obstacle(command.id) === null)
    if (ready.length > 0) {
      this.promotions = this.promotions.filter((request) => !ready.includes(request))
      this.queue.push(...ready)
    }
    this.upkeep.count()
    if (!mayBegin || this.node.memberships.isChanging) return
    if (this.append(stopOlderMembers(this.node, (id) => this.replication.match(id)), null)) return
    if (!this.keepVoters(joining) && !this.append(raiseWhenDue(this.node), null)) this.relocateNext()
  }

  /** Keeps the expected number of voters. If there is none, every member that is joining becomes one. */
  private keepVoters(joining: ReadonlyArray<Member>): boolean {
    const expect = expectedVoters(this.node)
    const change = this.upkeep.next(expect)
    if (change !== null || expect !== null) return change !== null && this.append(change, null)
    const liveness = { isLive: this.promotion.hasAnswered, force: false }
    for (const { id } of joining) {
      if (this.promotion.obstacle(id) !== null || isFleetingAmongLasting(this.node, id)) continue
      if (this.append(promote(this.node.membership, id, liveness), null)) return true
    }
    return false
  }

  /** This node no longer leads. Requests that were not appended go to the next leader. */
  end(): void {
    for (const request of [...this.queue, ...this.promotions]) {
      // This node has left the cluster and could not pass on the answer.
      if (request.hops > 0 && !this.node.isVoter) request.done({ _tag: "NotLeader" })
      else this.node.changes.wait(request)
    }
    this.queue = []
    this.promotions = []
    const error = new OutcomeUnknown({
      message: "the leader changed during the membership change; list the members to see whether it took effect"
    })
    this.underWay?.request?.done({ _tag: "Failed", error })
    this.underWay = null
  }

  /** True if the change depends on voters that have not answered this new leader yet and may be dead. */
  private awaitsVoters({ command }: Request): boolean {
    return this.changeOf(command, this.promotion.hasAnswered)._tag === "Refused" &&
      this.changeOf(command)._tag === "Change"
  }

  private next(): void {
    const request = this.queue.shift()!
    const { command } = request
    const change = this.changeOf(command, this.promotion.hasAnswered)
    if (change._tag === "Change" && command._tag === "PromoteMember" && !command.force) {
      if (this.promotion.obstacle(command.id) !== null) return void this.promotions.push({ ...request, command })
    }
    switch (change._tag) {
      case "Refused": {
        const { final, reason } = change
        return request.done({ _tag: "Failed", error: new MembershipRejected({ reason, final }) })
      }
      case "Unknown": {
        const message = `${"id" in command ? command.id : "this node"} is not a member`
        return request.done({ _tag: "Failed", error: new NotFound({ message }) })
      }
      case "Already":
        return request.done(this.resultOf(command, false))
      case "Change":
        this.append(change, request)
    }
  }

  private bindNext(): void {
    for (const [id, incarnation] of this.unbound) {
      this.unbound.delete(id)
      if (findMember(this.node.membership, id)?.incarnation !== null) continue
      if (this.append(bind(this.node.membership, id, incarnation), null)) return
    }
  }

  /** Records the addresses that members report for themselves. */
  private relocateNext(): void {
    const { id: self, membership, parts } = this.node
    const introductions = parts.transport.introductions()
    for (const { id } of membership.members) {
      const own = id === self ? this.node.introduction ?? undefined : introductions.get(id)
      if (own === undefined) continue
      if (this.append(relocate(membership, id, { address: own.address, http: own.http }), null)) return
    }
  }

  /** Appends the change, if there is one to make. */
  private append(change: Change, request: Request | null): boolean {
    if (change._tag !== "Change") return false
    this.underWay = { index: this.propose(change.membership), request }
    this.wasChanging = true
    this.replication.follow()
    return true
  }

  private expire(): void {
    const { now } = this.node
    const isOver = ({ deadline }: Administer) => deadline <= now
    for (const request of this.queue.filter(isOver)) {
      const error = new DeadlineExceeded({
        message: "the change was still waiting for other changes at the deadline; nothing was changed"
      })
      request.done({ _tag: "Failed", error })
    }
    for (const request of this.promotions.filter(isOver)) {
      const reason = this.promotion.obstacle(request.command.id) ??
        "the promotion was still waiting for other changes at the deadline"
      request.done({ _tag: "Failed", error: new MembershipRejected({ reason, final: false }) })
    }
    this.queue = this.queue.filter((request) => !isOver(request))
    this.promotions = this.promotions.filter((request) => !isOver(request))
    // The entry may still be committed, but its caller waits only until the deadline.
    const request = this.underWay?.request ?? null
    if (request === null || !isOver(request)) return
    this.underWay!.request = null
    const error = new OutcomeUnknown({
      message: "the change was not committed within the deadline; list the members to see whether it took effect"
    })
    request.done({ _tag: "Failed", error })
  }

  private finish(): void {
    const request = this.underWay?.request ?? null
    this.underWay = null
    if (request !== null) request.done(this.resultOf(request.command, true))
  }

  /** The result of a command that has just taken effect, or had nothing to do. */
  private resultOf(command: ChangeCommand, isNew: boolean): AdminResult {
    const { clusterId, membership } = this.node
    if (command._tag === "FinishUpgrade" || command._tag === "RaiseLevel") return { _tag: "Upgraded", isNew }
    if (command._tag === "RemoveMember") return { _tag: "Removed", id: command.id }
    const member = findMember(membership, command.id)
    if (member === undefined || clusterId === null) {
      return { _tag: "Failed", error: new NotFound({ message: `${command.id} is not a member` }) }
    }
    return command._tag === "Join" || command._tag === "AddMember"
      ? { _tag: "Admitted", member, clusterId, members: membership.members }
      : { _tag: "Changed", member }
  }
}
