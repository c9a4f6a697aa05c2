/**
 * Cluster changes that were requested here and are not answered yet: waiting for a leader, forwarded to it, or, for a
 * leadership transfer, waiting to hear from the successor.
 *
 * Invariant: each request is answered exactly once, by its deadline.
 */
import { type DistKvError, NoLeader, OutcomeUnknown } from "../../DistKvError.ts"
import { type NodeId, refusalText } from "../../domain/Identity.ts"
import type { AdminResult } from "../../domain/PeerMessage.ts"
import type { Term } from "../../domain/Position.ts"
import type { Administer } from "../roles/NodeMessage.ts"

/** A request that waits for a leadership transfer. */
export type TransferRequest = Pick<Administer, "deadline" | "done">

export class PendingChanges {
  private waiting: Array<Administer> = []
  /** By the id under which each was forwarded. */
  private readonly forwarded = new Map<number, Administer>()
  private readonly transfers = new Set<TransferRequest>()

  get isIdle(): boolean {
    return this.waiting.length === 0 && this.forwarded.size === 0 && this.transfers.size === 0
  }

  get waitingCount(): number {
    return this.waiting.length
  }

  get counts(): Readonly<Record<string, number>> {
    return {
      "changes that wait for a leader": this.waiting.length,
      "changes passed on": this.forwarded.size,
      "requesters of transfers": this.transfers.size
    }
  }

  /** Keeps a request until a leader is known. */
  wait(request: Administer): void {
    this.waiting.push(request)
  }

  takeWaiting(): ReadonlyArray<Administer> {
    const { waiting } = this
    if (waiting.length > 0) this.waiting = []
    return waiting
  }

  forward(id: number, request: Administer): void {
    this.forwarded.set(id, request)
  }

  /** True if a forwarded request waits for the reply with this id. */
  awaits(id: number): boolean {
    return this.forwarded.has(id)
  }

  /** Takes the forwarded request with this id, for its reply. */
  takeForwarded(id: number): Administer | undefined {
    const request = this.forwarded.get(id)
    this.forwarded.delete(id)
    return request
  }

  /** Has keep-alives and questions forwarded again. A change of the members is not safe to repeat, and waits on. */
  repeatQuestions(): void {
    for (const [id, { command }] of this.forwarded) {
      if (command._tag === "LeaseTimes" || command._tag === "Report") this.wait(this.takeForwarded(id)!)
    }
  }

  awaitSuccessor(request: TransferRequest): void {
    this.transfers.add(request)
  }

  isAwaitingSuccessor(request: TransferRequest): boolean {
    return this.transfers.has(request)
  }

  /** Fails a transfer's request, unless it was answered already. */
  failTransfer(request: TransferRequest, error: DistKvError): void {
    if (this.transfers.delete(request)) fail(request, error)
  }

  /** A new leader is known, which is what transfers wait for. */
  succeeded(leader: NodeId, term: Term): void {
    if (this.transfers.size > 0) this.answerTransfers({ _tag: "Transferred", leader, term })
  }

  /** The cluster removed this node, so no leader will ever answer it. */
  removed(self: NodeId): void {
    const isOwnRemoval = ({ command }: Administer) => command._tag === "RemoveMember" && command.id === self
    for (const [id, request] of this.forwarded) {
      if (isOwnRemoval(request)) this.takeForwarded(id)!.done({ _tag: "Removed", id: self })
    }
    for (const request of this.takeWaiting()) {
      if (isOwnRemoval(request)) request.done({ _tag: "Removed", id: self })
      else fail(request, new NoLeader({ message: refusalText.removed }))
    }
  }

  expire(now: number): void {
    if (this.waiting.some(({ deadline }) => deadline <= now)) {
      for (const request of this.takeWaiting()) {
        if (request.deadline > now) this.wait(request)
        else fail(request, new NoLeader({ message: "no leader was found within the deadline; nothing was changed" }))
      }
    }
    for (const request of this.transfers) {
      if (request.deadline > now) continue
      const message = "leadership was handed over, but the new leader did not report within the deadline"
      this.failTransfer(request, new OutcomeUnknown({ message }))
    }
    for (const [id, request] of this.forwarded) {
      if (request.deadline > now) continue
      this.forwarded.delete(id)
      const message =
        "the leader did not answer within the deadline; list the members to see whether the change took effect"
      fail(request, new OutcomeUnknown({ message }))
    }
  }

  /** The node stops for `reason`. A request that was forwarded, or whose leadership ended, may still take effect. */
  settleAll(reason: DistKvError): void {
    for (const request of this.takeWaiting()) fail(request, reason)
    const message = `the node stopped while the change was in progress: ${reason.message}`
    const error = new OutcomeUnknown({ message })
    const forwarded = [...this.forwarded.values()]
    this.forwarded.clear()
    for (const request of forwarded) fail(request, error)
    this.answerTransfers({ _tag: "Failed", error })
  }

  private answerTransfers(result: AdminResult): void {
    const requests = [...this.transfers]
    this.transfers.clear()
    for (const { done } of requests) done(result)
  }
}

const fail = ({ done }: TransferRequest, error: DistKvError): void => done({ _tag: "Failed", error })
