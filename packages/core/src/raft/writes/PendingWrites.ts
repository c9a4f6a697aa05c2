/**
 * The writes that wait on this node, in any role.
 *
 * A write is parked while no leader can take it. Then it is logged here, if this node leads, or forwarded. A logged
 * write succeeds when its entry is applied. If an entry of a later term is applied first, it is parked again. Losing
 * leadership settles nothing, since the writes of a deposed leader are normally committed by its successor.
 *
 * A forwarded write in a session is settled by the leader's reply or by its entry, whichever comes first. It is parked
 * again once no log can hold it. It is also parked again if a snapshot may have passed its entry, but then it is in
 * doubt: whatever the outcome of the new attempt, an earlier one may have taken effect.
 *
 * Invariant: each write is settled exactly once, by its deadline. A write that may be in a log and be committed there
 * never fails with `applied: "no"`.
 */
import type { WriteError } from "../../DistKvError.ts"
import { CopySchedule } from "../../domain/calls/CopySchedule.ts"
import { commandKind, type Outcome } from "../../domain/Command.ts"
import type { LogEntry } from "../../domain/LogEntry.ts"
import type { LogId, LogIndex, Term } from "../../domain/Position.ts"
import { sessionOf, unstamped } from "../../formats/RecordCodec.ts"
import { kindOf, putSession } from "../../formats/RecordHeader.ts"
import { Deadlines } from "../roles/Deadlines.ts"
import { ForwardedWrites } from "./ForwardedWrites.ts"
import type { MemberSession } from "./MemberSession.ts"
import { expired, failed, type PendingWrite, unknown, type WriteSettlement } from "./PendingWrite.ts"

export class PendingWrites {
  private readonly deadlines = new Deadlines<PendingWrite>()
  private readonly copySchedule = new CopySchedule()
  private logged = new Map<LogIndex, PendingWrite>()
  readonly forwarded: ForwardedWrites
  private readonly answered = new Map<LogIndex, Array<PendingWrite>>()
  private parked: Array<PendingWrite> = []
  private done: Array<PendingWrite> = []
  private readonly session: MemberSession
  /** The term of the last applied entry. */
  private appliedTerm = 0 as Term
  count = 0
  bytes = 0

  /** `session` numbers forwarded writes. At most `windowBytes` of them are in flight. */
  constructor(session: MemberSession, windowBytes: number) {
    this.session = session
    this.forwarded = new ForwardedWrites(windowBytes)
  }

  get isIdle(): boolean {
    return this.count === 0
  }

  get nextDeadline(): number {
    return this.deadlines.next
  }

  get parkedCount(): number {
    return this.parked.length
  }

  get loggedCount(): number {
    return this.logged.size
  }

  /** The number of references to writes. */
  get places(): number {
    return this.logged.size + this.forwarded.places + this.answered.size + this.parked.length + this.done.length
  }

  /** Takes responsibility for a new write. */
  admit(write: PendingWrite): void {
    this.count++
    this.bytes += write.record.length
    this.deadlines.add(write)
  }

  park(write: PendingWrite): void {
    write.phase = "Parked"
    this.parked.push(write)
  }

  /** Parked writes, and some that were settled meanwhile. */
  get waiting(): ReadonlyArray<PendingWrite> {
    return this.parked
  }

  takeParked(): ReadonlyArray<PendingWrite> {
    const parked = this.parked
    if (parked.length > 0) this.parked = []
    return parked
  }

  /**
   * This node no longer leads. Its own parked writes wait for the next leader. Other nodes have to send theirs again:
   * this node may be leaving the cluster, and the answers would be lost with it.
   */
  sendBack(): void {
    for (const write of this.takeParked()) {
      if (write.phase !== "Parked") continue
      if (write.origin === null) this.park(write)
      else this.turnBack(write)
    }
  }

  log(write: PendingWrite, index: LogIndex, term: Term): void {
    write.phase = "Logged"
    write.index = index
    write.term = term
    // Either this is a copy of that write (`LargeCopies.ts`), or this node lost leadership and won it again. The
    // earlier entry is then gone from this log, but other logs may still hold it.
    const displaced = this.logged.get(index)
    if (displaced !== undefined) write.displaced = displaced
    if (this.copySchedule.isDue(this.logged.size)) this.logged = new Map(this.logged)
    this.logged.set(index, write)
  }

  /**
   * The write went to the leader of `term`, who is asked about it after `patience` milliseconds, and then less and less
   * often.
   */
  forward(write: PendingWrite, id: number, term: Term, now: number, patience: number): void {
    write.phase = "Forwarded"
    write.requestId = id
    write.term = term
    write.askAt = now + patience * 2 ** Math.min(write.attempts, 3)
    write.attempts++
    this.forwarded.add(write, now)
  }

  /** Sends the write again, because no log holds it or because its session will recognize it. */
  private retry(write: PendingWrite): void {
    if (write.sequence !== 0 && !this.session.remembers(write.sequence)) {
      // The session has forgotten its number. Only a reply that is still in flight can tell the outcome.
      write.retryable = false
      return
    }
    this.forwarded.remove(write)
    this.park(write)
  }

  /** Repeats the requests for an outcome that went to the leader of `term`, since only a reply answers them. */
  repeatSeals(term: Term): void {
    for (const write of this.forwarded.all()) {
      if (write.term !== term || kindOf(write.record) !== commandKind.Seal) continue
      write.isInDoubt = true
      this.retry(write)
    }
  }

  /**
   * An entry of `term` was applied, so all surviving entries of earlier leaders are applied too. If a write in a
   * session went to an earlier leader and was not among them, it never takes effect, and is sent to the current leader.
   * So is one that this node has logged in an earlier term, unless its index is below `from`, and so in a snapshot.
   */
  private retryEarlier(term: Term, from: number): void {
    const later = this.parked
    this.parked = []
    for (const write of this.forwarded.all()) if (write.retryable && write.term < term) this.retry(write)
    for (const write of this.takeLogged()) {
      if (write.index < from) this.askAfter(write)
      else if (write.term < term) this.again(write)
      else this.log(write, write.index, write.term)
    }
    for (const write of later) this.parked.push(write)
  }

  /** Removes all logged writes, and returns them in the order of their terms and indexes. */
  private takeLogged(): ReadonlyArray<PendingWrite> {
    const taken: Array<PendingWrite> = []
    for (const first of this.logged.values()) {
      for (let write: PendingWrite | null = first; write !== null; write = write.displaced) {
        if (write.phase === "Logged") taken.push(write)
      }
    }
    this.logged.clear()
    for (const write of taken) write.displaced = null
    return taken.sort((a, b) => a.term - b.term || a.index - b.index)
  }

  /**
   * The leader has applied the write at `index`. A caller on this node is answered once this node has applied it too. A
   * write of another node is answered at once.
   */
  answer(write: PendingWrite, index: LogIndex, outcome: Outcome, applied: LogIndex): void {
    if (write.origin !== null || index <= applied) return this.finish(write, index, outcome)
    write.phase = "Answered"
    write.index = index
    write.outcome = outcome
    const others = this.answered.get(index)
    if (others === undefined) this.answered.set(index, [write])
    else others.push(write)
  }

  /** An entry was applied with `outcome`. */
  applied(entry: LogEntry, outcome: Outcome): void {
    const { index, term } = entry
    for (const forwarded of this.forwarded.find(entry)) {
      if (forwarded.phase === "Forwarded" || forwarded.phase === "Parked") this.finish(forwarded, index, outcome)
    }
    if (term !== this.appliedTerm) {
      this.appliedTerm = term
      this.retryEarlier(term, index)
    }
    const write = this.logged.get(index)
    if (write !== undefined) {
      this.logged.delete(index)
      this.decide(write, index, term, outcome)
    }
    if (this.answered.size === 0) return
    const answered = this.answered.get(index)
    if (answered === undefined) return
    this.answered.delete(index)
    for (const each of answered) {
      // The leader's answer to a txn has no responses, and this node's own outcome has. An empty claim has no entry.
      const isOwn = outcome._tag === "TxnDone" && each.outcome!._tag !== "Done"
      if (each.phase === "Answered") this.finish(each, index, isOwn ? outcome : each.outcome!)
    }
  }

  /** The leader does not take the write, and this copy never enters a log. */
  turnBack(write: PendingWrite): void {
    if (write.isInDoubt) this.loseTrack(write, "an earlier attempt to write may have succeeded")
    else this.settle(write, { _tag: "NotLeader" })
  }

  /** The write is refused, unless an earlier attempt may have been accepted. */
  refuse(write: PendingWrite, error: WriteError): void {
    if (write.isInDoubt) this.loseTrack(write, `${error.message}; an earlier attempt to write may have succeeded`)
    else this.settle(write, failed(error))
  }

  /** The write's outcome cannot be determined. */
  loseTrack(write: PendingWrite, message: string): void {
    this.settle(write, unknown(write, message))
  }

  /**
   * A snapshot covers all entries up to `index`. Answered writes are settled now; the others have to ask their
   * sessions. `mayBeDone` tells by its record if the snapshot may include a forwarded write.
   */
  passed({ index, term }: LogId, mayBeDone: (record: Uint8Array) => boolean): void {
    for (const write of this.forwarded.all()) {
      if (!write.retryable || !mayBeDone(write.record)) continue
      write.isInDoubt = true
      this.retry(write)
    }
    this.appliedTerm = term
    this.retryEarlier(term, index + 1)
    for (const [at, writes] of this.answered) {
      if (at > index) continue
      this.answered.delete(at)
      for (const each of writes) this.settle(each, { _tag: "Applied", index: at, outcome: each.outcome! })
    }
  }

  /** Settles expired writes. `leaderless` explains why a write never entered a log. */
  expire(now: number, leaderless: boolean): void {
    for (const write of this.deadlines.expire(now)) {
      if (write.phase === "Answered") this.forget(write)
      this.settle(write, expired(write, leaderless))
    }
    if (this.parked.some((write) => write.phase === "Settled")) {
      this.parked = this.parked.filter((write) => write.phase !== "Settled")
    }
  }

  settle(write: PendingWrite, settlement: WriteSettlement): void {
    if (write.phase === "Settled") return
    if (write.phase === "Logged" && this.logged.get(write.index) === write) {
      if (write.displaced === null) this.logged.delete(write.index)
      else this.logged.set(write.index, write.displaced)
    }
    write.phase = "Settled"
    if (write.attempts > 0) this.forwarded.forget(write)
    if (write.sequence !== 0) this.freeNumber(write, settlement)
    this.count--
    this.bytes -= write.record.length
    this.deadlines.remove(write)
    write.settlement = settlement
    this.done.push(write)
  }

  /** The node stops. Writes that no log can hold fail with `error`; the outcome of all others is unknown. */
  settleAll(error: WriteError): void {
    for (const write of this.deadlines.clear()) {
      const settlement = write.phase === "Parked" && !write.isInDoubt
        ? failed(error)
        : unknown(write, `the node stopped while the write was in progress: ${error.message}`)
      this.settle(write, settlement)
    }
    this.parked = []
    this.forwarded.clear()
    this.answered.clear()
  }

  /**
   * Answers the callers of all writes settled since the last call. This comes last in a turn, when the state is
   * consistent.
   */
  release(): void {
    if (this.done.length === 0) return
    const { done } = this
    this.done = []
    for (const write of done) {
      const { settle, settlement } = write
      // A stale reference to the write, perhaps in the old table of a map, must not keep its caller's request from
      // early garbage collection. This halves the bytes that survive one.
      write.settle = settled
      write.settlement = null
      settle(settlement!)
    }
  }

  /** The entry of `term` at `index` is committed. It belongs to the writes that were logged there in that term. */
  private decide(first: PendingWrite, index: LogIndex, term: Term, outcome: Outcome): void {
    let write: PendingWrite | null = first
    while (write !== null) {
      const { displaced }: PendingWrite = write
      write.displaced = null
      if (write.phase === "Logged") {
        if (write.term === term) this.finish(write, index, outcome)
        else this.again(write)
      }
      write = displaced
    }
  }

  /** The write's entry was replaced and will never be committed, so the write may be logged again. */
  private again(write: PendingWrite): void {
    if (write.origin !== null) return this.turnBack(write)
    write.record = unstamped(write.record)
    this.park(write)
  }

  /** A snapshot has passed the write. Only its session, if it has one, knows if it was executed. */
  private askAfter(write: PendingWrite): void {
    const isRemembered = write.sequence === 0 ? sessionOf(write.record) !== 0 : this.session.remembers(write.sequence)
    if (write.origin !== null || !isRemembered) {
      return this.loseTrack(write, "a snapshot replaced the part of the log that showed its outcome")
    }
    write.isInDoubt = true
    write.record = unstamped(write.record)
    this.park(write)
  }

  private finish(write: PendingWrite, index: LogIndex, outcome: Outcome): void {
    if (outcome._tag === "SessionExpired" && write.isInDoubt) {
      return this.loseTrack(write, "the write's session ended while the write was in progress")
    }
    if (outcome._tag !== "SessionExpired" || write.sequence === 0) {
      return this.settle(write, { _tag: "Applied", index, outcome })
    }
    // This node's session has ended, so the write had no effect, and begins anew.
    this.forwarded.forget(write)
    this.session.settle(write.sequence)
    write.sequence = 0
    write.retryable = false
    write.record = unstamped(write.record)
    putSession(write.record, 0, 0, 0)
    this.park(write)
  }

  /** A caller that does not know the outcome may still ask the session for it. */
  private freeNumber(write: PendingWrite, settlement: WriteSettlement): void {
    const isUnknown = settlement._tag === "Failed" && settlement.error._tag === "OutcomeUnknown"
    if (isUnknown) this.session.hold(write.sequence, write.deadline)
    else this.session.settle(write.sequence)
  }

  /** The write no longer waits for this node to apply its index. */
  private forget(write: PendingWrite): void {
    const left = this.answered.get(write.index)?.filter((other) => other !== write) ?? []
    if (left.length > 0) this.answered.set(write.index, left)
    else this.answered.delete(write.index)
  }
}

const settled = (): void => undefined
