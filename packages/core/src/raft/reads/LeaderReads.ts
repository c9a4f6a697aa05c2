/**
 * A leader's reads, confirmed by a round of contact (thesis §6.4) or, if a bound on clock drift is stated, by its lease
 * (thesis §6.4.1).
 */
import type { NodeId } from "../../domain/Identity.ts"
import { endsNamedKeys } from "../../domain/LogRules.ts"
import type { PeerMessageOf } from "../../domain/PeerMessage.ts"
import type { LogIndex } from "../../domain/Position.ts"
import { mayServe } from "../leases/Permit.ts"
import type { TimeKeeper } from "../leases/TimeKeeper.ts"
import type { Replication } from "../log/Replication.ts"
import type { Witness } from "../roles/Leadership.ts"
import type { NodeState } from "../roles/NodeState.ts"
import { isQuorum } from "../rules/Quorum.ts"
import { ReadQueue } from "../rules/ReadIndex.ts"
import { leaseUntil, promisedUntil } from "../rules/ReadLease.ts"
import type { PendingRead } from "./PendingReads.ts"

export class LeaderReads {
  /** No other node can lead before this time (milliseconds, monotonic); negative infinity if that is not known. */
  leaseUntil = Number.NEGATIVE_INFINITY
  private readonly node: NodeState
  private readonly replication: Replication
  private readonly time: Pick<TimeKeeper, "findClock">
  private readonly queue = new ReadQueue<PendingRead>()

  constructor(node: NodeState, replication: Replication, time: LeaderReads["time"]) {
    this.time = time
    this.node = node
    this.replication = replication
    for (const read of node.reads.takeWaiting()) this.queue.add(read)
  }

  get size(): number {
    return this.queue.size
  }

  take(read: PendingRead): void {
    this.node.reads.admit(read)
    if (read.local) this.node.reads.wait(read)
    else this.queue.add(read)
  }

  /**
   * A follower asks for the index at which it may serve its reads. `mayBegin` is the condition of `begin`.
   *
   * The request shows that the follower was still in this term after its reads began, as its answer to a round would.
   * If the two are a quorum, those reads need no round. It shows nothing for other reads or a lease (decision 0030).
   */
  ask(from: NodeId, { id, term }: PeerMessageOf<"ReadIndexRequest">, mayBegin: boolean): void {
    const { node } = this
    if (mayBegin && this.isConfirmedBy({ id: from, term }, node.now)) this.answer(from, id, node.commit)
    else this.queue.ask(from, id)
  }

  isConfirmedBy(witness: Witness | undefined, now: number): boolean {
    const { node: { id, membership, parts, term }, replication } = this
    const counts = witness?.term === term && replication.progress.get(witness.id as NodeId)?.forgot === false
    return isQuorum(membership, (voter) => voter === id || (counts && voter === witness.id)) &&
      mayServe({ now, parts, term })
  }

  private answer(to: NodeId, id: number, index: LogIndex): void {
    this.replication.awaited(to, index)
    // The follower's own estimate of the time is behind by the delay of the last heartbeat, which has no bound.
    const clock = endsNamedKeys(this.node.membership) ? this.time.findClock(index) : undefined
    this.node.send(to, { _tag: "ReadIndexReply", id, index, ...(clock !== undefined && { clock }) })
  }

  /** Removes reads that have expired. */
  prune(): void {
    this.queue.prune((read) => read.settled)
  }

  /** Begins a round of contact if reads wait for one. The leader must have committed an entry of its own term. */
  begin(): void {
    if (this.queue.wantsRound) this.queue.begin(this.replication.beginRound(), this.node.commit)
  }

  /** Confirms the reads whose round was answered by a quorum. */
  confirm(): void {
    const { node, replication } = this
    const round = this.queue.pendingRound
    if (round === null || !isQuorum(node.membership, (id) => replication.answered(id, round))) return
    const confirmed = mayServe(node) ? this.queue.confirm(round) : null
    if (confirmed === null) return
    node.counters.readRounds++
    const { questions, readIndex, reads } = confirmed
    for (const read of reads) node.reads.confirm(read, readIndex)
    for (const [from, id] of questions) this.answer(from, id, readIndex)
  }

  /**
   * Extends the lease for as long as a quorum withholds its votes. `withholdsMs` returns the time that a voter has
   * promised. If the leader may hold no lease, it ends at once.
   */
  extendLease(mayHold: boolean, withholdsMs: (id: NodeId) => number): void {
    const { node, replication } = this
    const drift = node.parts.clockDrift
    if (drift === null) return
    this.leaseUntil = mayHold
      ? leaseUntil(node.membership, (id) => {
        if (id === node.id) return Number.POSITIVE_INFINITY
        const heardAt = replication.progress.get(id)?.answeredAt ?? Number.NEGATIVE_INFINITY
        return promisedUntil({ heardAt, withholdsMs: withholdsMs(id) }, drift)
      })
      : Number.NEGATIVE_INFINITY
    const { permit } = node.parts
    if (permit !== undefined) this.leaseUntil = Math.min(this.leaseUntil, permit.endIn(node.term))
  }

  /** Another node may lead from now on. */
  endLease(): void {
    this.leaseUntil = Number.NEGATIVE_INFINITY
  }

  /** This node no longer leads. Its reads wait for the next leader, and its followers ask that one. */
  end(): void {
    const { node } = this
    this.endLease()
    const { questions, reads } = this.queue.drain()
    for (const read of reads) node.reads.wait(read)
    for (const [from, id] of questions) node.send(from, { _tag: "ReadIndexReply", id, index: null })
  }
}
