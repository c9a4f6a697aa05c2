/**
 * `DistKv.txn`. A txn that only reads is a read, and costs no log entry.
 *
 * The outcome of a txn has the responses only on a node that has just applied it, and only if no earlier revision is
 * read. Otherwise, the node executes the branch again on the revision before the txn, without changing anything. So a
 * txn that is repeated in a session gets the first answer.
 *
 * Reads of earlier revisions are measured before the txn is proposed (`store/commands/PastReadSizes.ts`).
 */
import { Effect, Exit } from "effect"
import type { DirectCalls } from "../DirectCalls.ts"
import type { DistKv, WriteOptions } from "../DistKv.ts"
import {
  Compacted,
  InvalidRequest,
  OutcomeUnknown,
  type ReadError,
  SessionExpired,
  type WriteError
} from "../DistKvError.ts"
import type { CommandOf, Outcome } from "../domain/Command.ts"
import type { Entry } from "../domain/Entry.ts"
import { findIndexRequest } from "../domain/indexes/IndexRequest.ts"
import { maxLeases } from "../domain/Lease.ts"
import { closesIndexKeys } from "../domain/LogRules.ts"
import type { Revision } from "../domain/Position.ts"
import { isRead, type PastReadSizes, readsPast, type TxnResponse } from "../domain/Txn.ts"
import type { RaftNode } from "../node/RaftNode.ts"
import { readStored } from "../node/readStored.ts"
import type { NodeState } from "../raft/roles/NodeState.ts"
import { answered, owned, refusedOutcome } from "../requests/Answers.ts"
import { type Checked, checkTimeout, invalid } from "../requests/Checks.ts"
import type { ReadDemand } from "../requests/Requests.ts"
import { type Place, placeOf } from "../requests/SessionChecks.ts"
import { txnCommand } from "../requests/TxnChecks.ts"
import { writeOptions } from "../requests/WriteChecks.ts"
import { measurePastReads } from "../store/commands/PastReadSizes.ts"
import { type FinishedTxn, type Running, type TxnMode, TxnRun } from "../store/commands/TxnRun.ts"
import type { Txn, TxnResult } from "../Txn.ts"
import type { Calls, Look } from "./Calls.ts"
import { awaitDeletion } from "./expiry/Deletions.ts"
import { ReadTime } from "./expiry/ReadTime.ts"
import { awaitFloor } from "./FloorWait.ts"
import { serveIndexRequest } from "./IndexCalls.ts"
import { leastTtl, tooManyLeases } from "./LeaseCalls.ts"
import { measured, workLimit } from "./LongReads.ts"
import { withTime } from "./TimeLeft.ts"
import { type Refused, refusedTxn, takenLease } from "./TxnRefusals.ts"

type Command = CommandOf<"GuardedTxn">

/** A txn that was executed: its branch, and the revision before it. */
interface Known {
  readonly succeeded: boolean
  readonly at: Revision
}

interface Seen {
  readonly end: FinishedTxn["end"]
  readonly revision: Revision
}

const linearizable: ReadDemand = { consistency: "linearizable", minRevision: 0 as Revision, isPage: true }

/** Executes a txn without changing anything. */
export const runLook = (node: NodeState, begin: (mode: TxnMode) => Running): Look<Seen, Compacted> => {
  const { machine } = node
  let run: Running | null = null
  let readableFrom = 0 as Revision
  return measured<Seen, Compacted>(node, () => {
    // If the history was cut meanwhile, it begins again.
    if (run === null || readableFrom !== machine.readableFrom) {
      const { revision } = machine
      readableFrom = machine.readableFrom
      run = begin({
        at: revision,
        revision,
        readableFrom,
        tables: null,
        areIndexesClosed: closesIndexKeys(machine.membership)
      })
    }
    if (run.at < readableFrom) return Exit.fail(answered(() => new Compacted({ compactRevision: readableFrom })))
    const finished = run.goOn(machine.hasPast ? workLimit(node) : Number.POSITIVE_INFINITY)
    return finished === null ? null : Exit.succeed({ end: finished.end, revision: run.at })
  })
}

/** At the present revision, or again if it is `known`. */
const txnLook = (node: NodeState, txn: Command, known?: Known): Look<Seen, Compacted> =>
  runLook(node, (mode) => new TxnRun(node.machine, txn, { ...mode, ...known }))

/** Executes a txn that only reads, once the ended keys that it would meet are deleted. */
const presentLook = (node: RaftNode, txn: Command): Look<Seen, Compacted> => {
  const time = new ReadTime(node)
  let look: Look<Seen, Compacted> | null = null
  return (consistency) => {
    const ended = look === null ? time.search() : null
    ended?.checkCommand(txn)
    if (ended?.isClear === false) return awaitDeletion(node.state, ended.keys)
    look ??= txnLook(node.state, txn)
    return look(consistency)
  }
}

/** Measures the reads of the past of a txn. */
const sizesLook = (node: NodeState, txn: Command): Look<PastReadSizes, never> => {
  const { machine } = node
  let measure: ReturnType<typeof measurePastReads> | null = null
  let readableFrom = 0 as Revision
  return measured<PastReadSizes, never>(node, () => {
    if (measure === null || readableFrom !== machine.readableFrom) {
      readableFrom = machine.readableFrom
      measure = measurePastReads(machine, txn, readableFrom, machine.revision)
    }
    const sizes = measure(machine.hasPast ? workLimit(node) : Number.POSITIVE_INFINITY)
    return sizes === null ? null : Exit.succeed(sizes)
  })
}

/** Copies the values, which belong to the node. */
const copied = (response: TxnResponse, copy: (entry: Entry) => Entry): TxnResponse => {
  if (response === null) return null
  if ("key" in response) return copy(response)
  if ("entries" in response) return { ...response, entries: response.entries.map(copy) }
  return "previous" in response && response.previous ? { ...response, previous: copy(response.previous) } : response
}

export const toResult = (
  node: RaftNode,
  succeeded: boolean,
  revision: Revision,
  responses: ReadonlyArray<TxnResponse>
): TxnResult => {
  const isTimed = node.state.machine.ends.timedCount > 0
  const copy = (entry: Entry): Entry => owned(isTimed ? withTime(node, entry) : entry)
  return { succeeded, revision, responses: responses.map((response) => copied(response, copy)) }
}

type TxnDone = Extract<Outcome, { readonly _tag: "TxnDone" }> & {
  readonly responses?: ReadonlyArray<TxnResponse> | null
}

type Resume = Parameters<DirectCalls["txn"]>[2]

class TxnCall {
  private readonly node: RaftNode
  private readonly calls: Calls
  private readonly command: Command
  private readonly place: Place | null
  /** On the node's clock. */
  private readonly deadline: number
  /** This node's revision at the start of the call. A txn at or below it was executed by an earlier call. */
  private readonly startRevision: Revision

  constructor(node: RaftNode, calls: Calls, command: Command, place: Place | null, timeout: number) {
    this.node = node
    this.calls = calls
    this.command = command
    this.place = place
    this.deadline = node.state.parts.clock() + timeout
    this.startRevision = node.state.machine.revision
  }

  private get left(): number {
    return Math.max(1, this.deadline - this.node.state.parts.clock())
  }

  /** Begins the call. Most txns that write need no preparation, and so no fiber. */
  begin(resume: Resume): void {
    const { calls: { turns }, command } = this
    const { claim, otherwise, whenHeld } = command
    if (claim === undefined && whenHeld.every(isRead) && otherwise.every(isRead)) {
      return resume(this.read(command, linearizable))
    }
    const isReady = !whenHeld.some(readsPast) && !otherwise.some(readsPast)
    if (isReady && turns.isIdle) return this.write(command, resume)
    resume(
      turns.take<Command, TxnResult, WriteError | Refused>(
        command,
        this.left,
        isReady ? Effect.succeed(command) : this.measure(),
        (prepared, _, next) => this.write(prepared, next)
      )
    )
  }

  /** Executes a txn that only reads. */
  private read(command: Command, demand: ReadDemand): Effect.Effect<TxnResult, ReadError | Refused> {
    const { calls, node } = this
    return Effect.flatMap(
      Effect.suspend(() => calls.read(demand, this.left, presentLook(node, command))),
      ({ end, revision }): Effect.Effect<TxnResult, ReadError | Refused> =>
        end._tag === "Executed"
          ? readStored(node, () => toResult(node, end.succeeded, revision, end.responses ?? []))
          : Effect.fail(refusedTxn(end, command))
    )
  }

  /** Returns the command with the sizes of its reads of the past. */
  private measure(): Effect.Effect<Command, ReadError> {
    const { calls, command, node } = this
    return awaitFloor(node, this.left).pipe(
      Effect.flatMap((left) => calls.read(linearizable, left, sizesLook(node.state, command))),
      Effect.map((pastReads) => ({ ...command, pastReads }))
    )
  }

  private write(command: Command, resume: Resume): void {
    const { calls, place } = this
    calls.beginWrite<TxnDone | Extract<Outcome, { readonly _tag: "Done" }>, Refused>(
      command,
      this.left,
      (outcome, record) => {
        switch (outcome._tag) {
          case "Done":
          case "TxnDone":
            return Exit.succeed(outcome)
          case "LeaseExists":
            return Exit.fail(takenLease())
          case "TooManyEntries":
            return Exit.fail(
              outcome.limit === maxLeases ? tooManyLeases(command.grant?.owner ?? null) : refusedTxn(outcome, command)
            )
          case "Compacted":
          case "Future":
          case "TxnRefused":
            return Exit.fail(refusedTxn(outcome, command))
          default:
            return refusedOutcome(outcome, record)
        }
      },
      place,
      (exit) => {
        if (Exit.isFailure(exit)) return resume(Exit.failCause(exit.cause))
        const done = exit.value
        if (done._tag === "Done") return resume(this.answerEmptyClaim(done.revision))
        resume(
          done.responses
            ? this.answer(done, done.responses)
            : Effect.flatMap(this.again(done), (found) => this.answer(done, found))
        )
      }
    )
  }

  private answer(
    { revision, succeeded }: TxnDone,
    responses: ReadonlyArray<TxnResponse>
  ): Exit.Exit<TxnResult, OutcomeUnknown | SessionExpired> {
    const result = readStored(this.node, () => toResult(this.node, succeeded, revision, responses))
    return Exit.mapError(result, (error) => this.lost(revision, error))
  }

  /** The leader has found no job (`raft/writes/EmptyClaims.ts`). This node's state tells when to claim again. */
  private answerEmptyClaim(minRevision: Revision): Effect.Effect<TxnResult, ReadError | Refused> {
    const { command } = this
    return this.read({ ...command, claim: { ...command.claim!, limit: 0 } }, {
      ...linearizable,
      consistency: "stale",
      minRevision
    })
  }

  /** The responses of a txn that was executed before. */
  private again(
    { deleted, revision, succeeded }: TxnDone
  ): Effect.Effect<ReadonlyArray<TxnResponse>, OutcomeUnknown | SessionExpired> {
    const { calls, command, node } = this
    const branch = succeeded ? command.whenHeld : command.otherwise
    if (branch.length === 0 && command.claim === undefined) return Effect.succeed([])
    const hasChanged = deleted > 0 || branch.some(({ _tag }) => _tag === "Set")
    const known: Known = { succeeded, at: (hasChanged ? revision - 1 : revision) as Revision }
    const demand: ReadDemand = { consistency: "stale", minRevision: revision, isPage: true }
    return calls.read(demand, this.left, txnLook(node.state, command, known)).pipe(
      Effect.flatMap(({ end }) =>
        end._tag === "Executed" ? Effect.succeed(end.responses ?? []) : Effect.fail(refusedTxn(end, command))
      ),
      Effect.mapError((error) => this.lost(revision, error))
    )
  }

  /**
   * The txn was executed, but its responses cannot be read. Only a repeat gets `SessionExpired`, which says that this
   * attempt changed nothing.
   */
  private lost(revision: Revision, error: ReadError | Refused): OutcomeUnknown | SessionExpired {
    const reason = error._tag === "InvalidRequest" ? "they are too large" : error.message
    const message = `the txn was executed at revision ${revision}, but its responses are lost: ${reason}`
    if (this.place === null) return new OutcomeUnknown({ message })
    const place = { session: `${this.place.session}`, sequence: `${this.place.sequence}` }
    return error._tag === "Compacted" && revision <= this.startRevision
      ? new SessionExpired({ message, ...place })
      : new OutcomeUnknown({ message, ...place })
  }
}

/** The result of a txn has no ttl, so one that is too short is refused instead of raised. */
const completeGrant = (node: RaftNode, command: Checked<Command>, owner: string | null): Checked<Command> => {
  if (command instanceof InvalidRequest || command.grant === undefined) return command
  return command.grant.ttl < leastTtl(node)
    ? invalid(`grant: ttl must be at least ${leastTtl(node)} ms, which is 1.5 election timeouts`)
    : { ...command, grant: { ...command.grant, owner } }
}

/** With an `owner`, a lease that the txn grants, or an index that it declares, belongs to that credential. */
export const makeDirectTxn =
  (node: RaftNode, calls: Calls, valueBytes: number, owner: string | null = null): DirectCalls["txn"] =>
  (given, options, resume) => {
    const command = completeGrant(node, txnCommand(given, valueBytes), owner)
    if (command instanceof InvalidRequest) return resume(Exit.fail(command))
    const timeout = checkTimeout(writeOptions.write, options)
    if (timeout instanceof InvalidRequest) return resume(Exit.fail(timeout))
    const place = placeOf(options)
    if (place instanceof InvalidRequest) return resume(Exit.fail(place))
    const request = findIndexRequest(given)
    if (request !== undefined) return resume(serveIndexRequest(node, calls, { request, timeout, place, owner }))
    new TxnCall(node, calls, command, place, timeout).begin(resume)
  }

/** The responses are those of the operations, which the types follow. */
export const txnOver = (direct: DirectCalls["txn"]): DistKv["Service"]["txn"] =>
  ((given: Txn, options?: WriteOptions) =>
    Effect.callback<TxnResult, WriteError | Refused>((resume) => direct(given, options, resume))) as DistKv["Service"][
      "txn"
    ]
