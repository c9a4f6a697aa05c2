/** Serves callers: their requests become messages to the role fiber, and settled requests become results. */
import { Cause, Duration, Effect, Exit, Result } from "effect"
import type { Done } from "../DirectCalls.ts"
import type { Consistency } from "../DistKv.ts"
import {
  InvalidRequest,
  isStorageFailed,
  NoLeader,
  Overloaded,
  type ReadError,
  Shutdown,
  StorageFailed,
  type WriteError
} from "../DistKvError.ts"
import type { Command, Outcome } from "../domain/Command.ts"
import { refusalText } from "../domain/Identity.ts"
import { maxCommandBytes } from "../domain/LogEntry.ts"
import { PacedRefusals } from "../domain/overload/PacedRefusals.ts"
import { shedRetryMs } from "../domain/overload/Reason.ts"
import type { LogIndex } from "../domain/Position.ts"
import type { RaftNode } from "../node/RaftNode.ts"
import { isServable, type PendingRead, type ReadSettlement } from "../raft/reads/PendingReads.ts"
import { holdsLease } from "../raft/reads/VoteWithholding.ts"
import type { Admission } from "../raft/roles/Admission.ts"
import { type PendingWrite, pendingWrite, type WriteSettlement } from "../raft/writes/PendingWrite.ts"
import type { Checked } from "../requests/Checks.ts"
import { explainIndexRefusal } from "../requests/IndexChecks.ts"
import type { ReadDemand } from "../requests/Requests.ts"
import type { Place } from "../requests/SessionChecks.ts"
import { encodeCommand } from "../store/Commands.ts"
import { Share } from "./admission/Share.ts"
import { checkDemand, Shedding } from "./admission/Shedding.ts"
import { Durations } from "./Durations.ts"
import type { CallCounters } from "./NodeStatus.ts"
import { awaitsJoin, explained } from "./NotJoined.ts"
import { ending, traceCall } from "./TracedCalls.ts"
import { UploadWaits } from "./UploadWaits.ts"
import { WriteTurns } from "./WriteTurns.ts"

/**
 * Reads this node's state. Null if the read is not finished: it is called again in a later turn, so that a long read
 * does not hold up the node.
 */
export type Look<A, E> = (consistency: Consistency) => Exit.Exit<A, E> | null

/** The pause that callers are advised to make when a queue is full. */
const retryAfterMs = 100
/** A flood gets thousands of these, so there is only one. */
const tooLate = new Overloaded({
  message: "calls like this one arrive faster than this node serves them; try again later, or make fewer",
  reason: "load",
  retryAfterMs: shedRetryMs
})
/** One burst can exceed a limit by thousands of calls. Only beyond this many are their refusals delayed. */
const immediateAtLimit = 4096
/** A starved node refuses a write while others take this share of its timeout. */
const starvedWaitShare = 1 / 3

export class Calls {
  readonly counters: CallCounters
  /** Undefined for the node's own process and for admins. */
  readonly share: Share | undefined
  readonly turns: WriteTurns
  private readonly node: RaftNode
  private readonly admission: Admission
  private readonly uploads: UploadWaits
  private readonly shedding: Shedding
  private readonly refusals: PacedRefusals

  constructor(node: RaftNode, counters?: CallCounters, share?: Share) {
    this.counters = counters ??
      { durations: { read: new Durations(), write: new Durations() }, proposals: 0, proposalsFailed: 0, reads: 0 }
    this.share = share
    this.turns = new WriteTurns(node)
    this.uploads = new UploadWaits(node)
    // The observer also runs if the node closes first.
    this.refusals = new PacedRefusals((ms, end) => node.fork(node.clock.sleep(Duration.millis(ms))).addObserver(end))
    this.shedding = new Shedding(node.state.parts.clock)
    this.node = node
    this.admission = node.state.parts.admission
  }

  /** The calls of one more credential. */
  withShare(): Calls {
    return new Calls(this.node, this.counters, new Share())
  }

  private now(): number {
    return this.node.state.parts.clock()
  }

  /** Until the present turn began. That is exact enough, and reading the clock again would slow every call. */
  private secondsSince(began: number): number {
    return Math.max(0, this.node.state.now - began) / 1000
  }

  /** Proposes a command and waits for its outcome. */
  write<A, E = never>(
    command: Checked<Command>,
    timeout: Checked<number>,
    toResult: (outcome: Outcome, record: Uint8Array) => Exit.Exit<A, WriteError | E>,
    place: Checked<Place | null> = null
  ): Effect.Effect<A, WriteError | E> {
    return Effect.callback<A, WriteError | E>((resume) => {
      const { turns } = this
      if (turns.isIdle || command instanceof InvalidRequest || timeout instanceof InvalidRequest) {
        return this.beginWrite(command, timeout, toResult, place, resume)
      }
      resume(
        turns.take<unknown, A, WriteError | E>(
          command,
          timeout,
          Effect.void,
          (_, left, next) => this.beginWrite(command, left, toResult, place, next)
        )
      )
    })
  }

  /** Proposes a command; `answer` gets its outcome. */
  beginWrite<A, E = never>(
    command: Checked<Command>,
    timeout: Checked<number>,
    toResult: (outcome: Outcome, record: Uint8Array) => Exit.Exit<A, WriteError | E>,
    place: Checked<Place | null>,
    answer: Done<A, WriteError | E>
  ): void {
    if (command instanceof InvalidRequest) return answer(Exit.fail(command))
    const trace = traceCall(this.node.state.id, "distkv.write", "distkv.command", command._tag)
    const done = trace === null ? answer : ending(trace, answer)
    if (timeout instanceof InvalidRequest) return done(Exit.fail(timeout))
    const backlog = this.shedding.findForWrite(command)
    const refusal = this.refuseWrite(command._tag === "EndLease") ?? (backlog && this.refuseIfStarved(timeout))
    if (refusal !== null) return this.refuse(refusal, done)
    if (place instanceof InvalidRequest) return done(Exit.fail(place))
    const record = encodeCommand(command, place?.session, place?.sequence)
    if (record.length > maxCommandBytes) {
      const message = `the command is larger than ${maxCommandBytes} bytes; send fewer or smaller values`
      return done(Exit.fail(new InvalidRequest({ message, tooLarge: true })))
    }
    const began = this.now()
    const number = backlog?.enter(began, timeout) ?? 1
    if (number === 0) return this.refuse(tooLate, done)
    this.countWrite(1, record.length)
    this.counters.proposals++
    const settle = this.uploads.delay(command, began + timeout, (settlement: WriteSettlement) => {
      this.counters.durations.write.add(this.secondsSince(began))
      // A wait for memory says nothing about the next write, which may pass those that wait.
      const wasHeld = this.node.state.leadership?.memory.hasHeld(write) === true
      this.admission.lastWaitMs = wasHeld ? 0 : 1000 * this.secondsSince(began)
      this.countWrite(-1, -record.length)
      backlog?.leave(number, settlement._tag === "Applied")
      const exit = settlement._tag !== "Applied"
        ? Exit.fail(explained(this.node.state, toWriteError(settlement)))
        : settlement.outcome._tag === "IndexRefused" && command._tag !== "Seal"
        ? Exit.fail(explainIndexRefusal(settlement.outcome, this.node.state.machine.tables.indexes.all))
        : toResult(settlement.outcome, record)
      if (Exit.isFailure(exit)) this.countFailure(exit.cause)
      done(exit)
    })
    const write: PendingWrite = pendingWrite(
      { record, deadline: began + timeout, origin: null, hops: 0, settle },
      trace
    )
    this.node.offer({ _tag: "Propose", write })
  }

  /** Waits until this node's state may serve a read, then reads it. */
  read<A, E>(
    demand: Checked<ReadDemand>,
    timeout: Checked<number>,
    look: Look<A, E>
  ): Effect.Effect<A, E | ReadError> {
    return Effect.callback<A, E | ReadError>((resume) => {
      if (demand instanceof InvalidRequest) return resume(Exit.fail(demand))
      const trace = traceCall(this.node.state.id, "distkv.read", "distkv.consistency", demand.consistency)
      const done = trace === null ? resume : ending<A, E | ReadError>(trace, resume)
      if (!demand.isPage) return this.beginRead(demand, timeout, look, done)
      // A page is not read for a caller that has gone. For one key, noticing that would cost more than it saves.
      let isWanted = true
      this.beginRead<A, E>(demand, timeout, (consistency) => isWanted ? look(consistency) : Exit.interrupt(), done)
      return Effect.sync(() => void (isWanted = false))
    })
  }

  /** Reads once this node's state may serve the read; `done` gets the result. */
  beginRead<A, E>(
    demand: Checked<ReadDemand>,
    timeout: Checked<number>,
    look: Look<A, E>,
    done: Done<A, E | ReadError>
  ): void {
    if (demand instanceof InvalidRequest) return done(Exit.fail(demand))
    if (timeout instanceof InvalidRequest) return done(Exit.fail(timeout))
    const refusal = this.refuseRead(demand.consistency === "stale", demand === checkDemand)
    if (refusal !== null) return this.refuse(refusal, done)
    this.counters.reads++
    const { state } = this.node
    const { consistency } = demand
    const stale = consistency === "stale"
    const onLease = consistency === "lease" && holdsLease(state, this.now())
    // Below `linearizable`, a state that is fresh enough can be read at once. While a snapshot replaces the state, the
    // store may already show the new one.
    if (
      consistency !== "linearizable" && demand.minRevision <= state.machine.revision && !demand.isPage &&
      !state.machine.isReplacing && (stale || onLease) && state.reads.allowsImmediate
    ) {
      const { diskWork } = state.machine
      const exit = this.lookNow(() => look(consistency))
      state.reads.waitedImmediately(state.machine.diskWork - diskWork)
      if (exit !== null) return this.endRead(0, exit, done)
    }
    const began = this.now()
    const backlog = this.shedding.findForRead(demand)
    const number = backlog?.enter(began, timeout) ?? 1
    if (number === 0) return this.refuse(tooLate, done)
    this.countRead(1)
    const deadline = began + timeout
    let begun = false
    const read: PendingRead = {
      deadline,
      minRevision: demand.minRevision,
      readIndex: null,
      settled: false,
      share: this.share,
      local: stale || onLease,
      settle: (settlement: ReadSettlement) => {
        this.countRead(-1)
        if (settlement !== null) {
          backlog?.leave(number, false)
          if (!begun && isServable(read, state.machine)) backlog?.noteMissedTurn(this.now(), timeout)
          return this.endRead(this.secondsSince(began), Exit.fail(explained(state, settlement)), done)
        }
        // The read has waited for its turn, and the lease may have ended.
        if (onLease && !begun && !holdsLease(state, this.now())) {
          backlog?.leave(number, false)
          const left = Math.max(1, deadline - this.now())
          return this.beginRead({ ...demand, consistency: "linearizable" }, left, look, done)
        }
        const exit = this.lookNow(() => look(stale || onLease ? consistency : "linearizable"))
        if (exit !== null) {
          backlog?.leave(number, true)
          return this.endRead(this.secondsSince(began), exit, done)
        }
        begun = true
        this.countRead(1)
        state.reads.again(read, settle)
      }
    }
    const { settle } = read
    this.node.offer({ _tag: "Read", read })
  }

  /** The index up to which this node has applied at least what was acknowledged before the call. */
  applied(timeout: Checked<number>): Effect.Effect<LogIndex, ReadError> {
    return this.read(checkDemand, timeout, () => Exit.succeed(this.node.state.machine.applied))
  }

  private endRead<A, E>(seconds: number, exit: Exit.Exit<A, E>, done: Done<A, E>): void {
    this.counters.durations.read.add(seconds)
    done(exit)
  }

  private lookNow<A, E>(look: () => Exit.Exit<A, E> | null): Exit.Exit<A, E | StorageFailed> | null {
    const seen = Result.try(look)
    if (Result.isSuccess(seen)) return seen.success
    const { failure: cause } = seen
    const failure = isStorageFailed(cause)
      ? cause
      : new StorageFailed({ message: "the stored state could not be read", cause })
    this.node.fail(failure)
    return Exit.fail(failure)
  }

  private countWrite(change: number, bytes: number): void {
    const { admission, share } = this
    admission.writes += change
    admission.writeBytes += bytes
    if (share === undefined) return
    share.writes += change
    share.writeBytes += bytes
  }

  private countFailure(cause: Cause.Cause<unknown>): void {
    this.counters.proposalsFailed++
    const error = Cause.squash(cause)
    if (error instanceof Overloaded) this.admission.countRefusal(error)
  }

  private countRead(change: number): void {
    this.admission.reads += change
    if (this.share !== undefined) this.share.reads += change
  }

  private refuse<E extends ReadError>(error: E, done: Done<never, E>): void {
    if (error._tag !== "Overloaded") return done(Exit.fail(error))
    this.admission.countRefusal(error)
    this.refusals.add(() => done(Exit.fail(error)), error === tooLate ? undefined : immediateAtLimit)
  }

  private refuseWrite(mayUseReserve: boolean): NoLeader | Overloaded | Shutdown | StorageFailed | null {
    const refusal = this.refusal()
    if (refusal !== null) return refusal
    const { admission, share } = this
    const limits = mayUseReserve ? admission.limitsWithReserve : admission.limits
    return admission.takesWrite(limits) && share?.takesWrite(admission, limits) !== false ? null : tooMany("writes")
  }

  /** A write that is refused now has no effect. One that runs out of time has an unknown outcome. */
  private refuseIfStarved(timeout: number): Overloaded | null {
    const { admission: { lastWaitMs, writes }, node } = this
    if (!node.state.parts.cpu.isStarved || writes === 0 || lastWaitMs < timeout * starvedWaitShare) return null
    const message = "this node is short of CPU time, and the write might not end within its timeout; " +
      "try again later, or give it more"
    return new Overloaded({ message, reason: "cpu", retryAfterMs: Math.ceil(lastWaitMs) })
  }

  private refuseRead(stale: boolean, mayUseReserve: boolean): NoLeader | Overloaded | Shutdown | StorageFailed | null {
    const refusal = this.refusal()
    // A refused node still serves stale reads.
    if (refusal !== null && !(stale && refusal._tag === "NoLeader")) return refusal
    const { admission, node, share } = this
    // An empty replica has no state that was ever the cluster's.
    if (stale && node.state.replica !== null && node.state.clusterId === null) {
      return new NoLeader({ message: awaitsJoin(node.state) })
    }
    const limits = mayUseReserve ? admission.limitsWithReserve : admission.limits
    return admission.takesRead(limits) && share?.takesRead(admission, limits) !== false ? null : tooMany("reads")
  }

  private refusal(): Shutdown | StorageFailed | NoLeader | null {
    const { refused } = this.node.state.ownMembership
    return this.node.refusal() ?? (this.node.isClosing() ? new Shutdown() : null) ??
      (refused === null ? null : new NoLeader({ message: refusalText[refused] }))
  }
}

const tooMany = (what: string): Overloaded =>
  new Overloaded({
    message: `this node has too many ${what} in progress; try again later, or make fewer at once`,
    reason: "limit",
    retryAfterMs
  })

const toWriteError = (settlement: Exclude<WriteSettlement, { readonly _tag: "Applied" }>): WriteError =>
  settlement._tag === "Failed"
    ? settlement.error
    : new StorageFailed({ message: "a write of this node was answered like a forwarded one" })
