/**
 * Leadership transfer (thesis §3.10). New writes are held until the target has the whole log; then the target is told
 * to campaign at once. If it does not take over within an election timeout, the leader goes on as before.
 *
 * There is one transfer at a time. Until its target has been told, an order for another target replaces it, without
 * extending the timeout, and an order for the leader itself cancels it. After that, the leader waits for the target. So
 * writes are held for at most one election timeout, however many orders arrive.
 */
import { DeadlineExceeded, type DistKvError, MembershipRejected, NotFound, OutcomeUnknown } from "../../DistKvError.ts"
import type { NodeId } from "../../domain/Identity.ts"
import { findMember, voterIds } from "../../domain/Membership.ts"
import type { Replication } from "../log/Replication.ts"
import type { NodeState } from "../roles/NodeState.ts"
import type { TransferRequest } from "./PendingChanges.ts"

interface Attempt {
  readonly to: NodeId
  readonly until: number
  /** Also in the node's `PendingChanges`, which fails them at their deadlines. */
  readonly requesters: Set<TransferRequest>
  readonly closed: Array<() => void>
  /** True if the leader itself wants the transfer, not only a caller. */
  readonly isOwn: boolean
  /** The target was told since the last heartbeat, or ever. */
  told: boolean
  everTold: boolean
}

export class LeadershipTransfer {
  private readonly node: NodeState
  private readonly replication: Replication
  private attempt: Attempt | null = null
  private hasTold = false
  /** The last target that did not take over. Other voters are preferred. */
  private failed: NodeId | null = null

  constructor(node: NodeState, replication: Replication) {
    this.node = node
    this.replication = replication
  }

  /**
   * True if the leader may hold no lease. The target of a transfer may campaign at any time in this term, even if the
   * order reaches it late, and voters do not withhold their votes from it.
   */
  get endsLease(): boolean {
    return this.attempt !== null || this.hasTold
  }

  /** True while new writes are held. */
  get isUnderWay(): boolean {
    return this.attempt !== null
  }

  /**
   * Handles an order. If `to` is null, the voter with the longest log becomes the target. Returns true if held writes
   * may go on.
   */
  order(request: TransferRequest, to: NodeId | null): boolean {
    const { attempt, node } = this
    if (to === null && attempt !== null) this.await(attempt, request)
    else if (to !== null && findMember(node.membership, to) === undefined) {
      fail(request, new NotFound({ message: `${to} is not a member` }))
    } else if (attempt !== null && to !== attempt.to && (attempt.everTold || attempt.closed.length > 0)) {
      fail(
        request,
        new MembershipRejected({ reason: `a transfer to ${attempt.to} is already in progress`, final: false })
      )
    } else if (to === node.id) {
      request.done({ _tag: "Transferred", leader: node.id, term: node.term })
      if (attempt === null) return false
      this.callOff(
        new MembershipRejected({
          reason: `cancelled by a transfer to ${node.id}, which remains the leader`,
          final: false
        })
      )
      return true
    } else this.orderFor(request, to)
    return false
  }

  /** The node closes. `closed` is called once leadership was handed over, or cannot be. */
  close(closed: () => void, prefers: (id: NodeId) => boolean): void {
    const target = this.attempt?.to ?? this.best(prefers) ?? this.best()
    if (target === null) closed()
    else this.begin(target, true).closed.push(closed)
  }

  /** Begins a transfer to the best voter that `accepts`. Returns false if there is none. */
  handTo(accepts: (id: NodeId) => boolean): boolean {
    const target = this.attempt === null ? this.best(accepts) : null
    if (target === null) return false
    this.begin(target, true)
    return true
  }

  /** Tells the target to campaign once it has the whole log. */
  advance(): void {
    const { attempt, node } = this
    if (attempt === null || attempt.told || this.replication.match(attempt.to) < node.log.last) return
    attempt.told = node.send(attempt.to, { _tag: "TimeoutNow", term: node.term })
    if (!attempt.told) return
    attempt.everTold = true
    this.hasTold = true
  }

  /** Tells the best voter to campaign at once, even if it lacks entries. This leader is stepping down. */
  tellBest(): void {
    const target = this.best()
    if (target === null) return
    this.hasTold = true
    this.node.send(target, { _tag: "TimeoutNow", term: this.node.term })
  }

  /** Called with every heartbeat: repeats the order, or gives up. Returns true if the transfer has just ended. */
  tick(): boolean {
    const { attempt, node } = this
    if (attempt === null) return false
    const { everTold, to } = attempt
    if (!this.isVoter(to)) this.callOff(new MembershipRejected({ reason: `${to} is no longer a voter`, final: false }))
    else if (node.now < attempt.until) {
      attempt.told = false
      return false
    } else {
      this.failed = to
      const message = `${to} did not take over within an election timeout; ${node.id} remains the leader`
      this.callOff(everTold ? new OutcomeUnknown({ message }) : new DeadlineExceeded({ message }))
    }
    return true
  }

  /** Cancels a transfer if all its requests have expired and its target does not know of it. Returns true if it did. */
  sweep(): boolean {
    const { attempt, node } = this
    if (attempt === null) return false
    for (const request of attempt.requesters) {
      if (!node.changes.isAwaitingSuccessor(request)) attempt.requesters.delete(request)
    }
    if (attempt.requesters.size > 0 || attempt.isOwn || attempt.everTold) return false
    this.attempt = null
    return true
  }

  /** This node no longer leads. Requests are answered once the successor is known. */
  end(): void {
    const { attempt } = this
    this.attempt = null
    for (const closed of attempt?.closed ?? []) closed()
  }

  private orderFor(request: TransferRequest, to: NodeId | null): void {
    const target = to ?? this.best()
    const reason = target === null
      ? "no other voter is in contact with the leader"
      : !this.isVoter(target)
      ? `${target} is not a voter; promote it first`
      : !this.isLive(target)
      ? `${target} has not been in contact with the leader for an election timeout`
      : null
    if (target === null || reason !== null) {
      return fail(request, new MembershipRejected({ reason: reason ?? "", final: false }))
    }
    this.await(this.begin(target, false), request)
  }

  private await(attempt: Attempt, request: TransferRequest): void {
    attempt.requesters.add(request)
    this.node.changes.awaitSuccessor(request)
  }

  private begin(to: NodeId, isOwn: boolean): Attempt {
    const { attempt, node } = this
    if (attempt?.to === to) {
      if (isOwn && !attempt.isOwn) this.attempt = { ...attempt, isOwn }
      return this.attempt!
    }
    const until = attempt?.until ?? node.now + node.parts.electionTimeout
    this.callOff(new MembershipRejected({ reason: `replaced by a transfer to ${to}`, final: false }))
    this.attempt = { to, until, isOwn, requesters: new Set(), closed: [], told: false, everTold: false }
    return this.attempt
  }

  private callOff(error: DistKvError): void {
    const { attempt, node } = this
    this.attempt = null
    if (attempt === null) return
    for (const request of attempt.requesters) node.changes.failTransfer(request, error)
    for (const closed of attempt.closed) closed()
  }

  private isVoter(id: NodeId): boolean {
    return findMember(this.node.membership, id)?.standing === "voter"
  }

  private isLive(id: NodeId): boolean {
    return this.replication.isLive(id, this.node.parts.electionTimeout)
  }

  private best(accepts: (id: NodeId) => boolean = () => true): NodeId | null {
    const { failed, node, replication } = this
    let best: NodeId | null = null
    for (const id of voterIds(node.membership)) {
      if (id === node.id || !this.isLive(id) || !accepts(id)) continue
      if (best === null || best === failed || (id !== failed && replication.match(id) > replication.match(best))) {
        best = id
      }
    }
    return best
  }
}

const fail = (request: TransferRequest, error: DistKvError): void => request.done({ _tag: "Failed", error })
