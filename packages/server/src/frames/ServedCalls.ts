/** The calls and streams of one session: their admission, their course, and their end. */
import { type Call, codeOf, defect, findLoadGroup, type ReceivedCall, type RequestName } from "@distkv/client/internal"
import { InvalidRequest, Overloaded, type ReadOptions, type ServiceError, Shutdown } from "@distkv/core"
import { type Cancel, maxCallMs, type Need, Requests } from "@distkv/core/internal"
import { Cause, Effect, Exit, Option, type Tracer } from "effect"
import { countQuotaRefusal } from "../access/admission/Refusals.ts"
import { Ticket } from "../access/admission/Ticket.ts"
import type { Caller } from "../access/Caller.ts"
import { parseTraceparent, putUnder } from "../CallerSpans.ts"
import { type CallRow, callRows, type Context } from "./CallTable.ts"
import type { Replies } from "./Replies.ts"
import { SentStreams } from "./SentStreams.ts"
import type { Serving } from "./Serving.ts"

/** One call or stream, until it is answered. */
interface Served {
  readonly id: number
  readonly call: ReceivedCall
  readonly row: CallRow
  readonly startedMs: number
  readonly span: Tracer.Span | null
  /** The session's, unless the call may outlast the session. Null while it holds nothing. */
  ticket: Ticket | null
  bytes: number
  isRead: boolean
  cancel: Cancel
  /** Nobody waits for the answer. */
  isAbandoned: boolean
  isOver: boolean
  /** The list of started calls. It costs less than a `Set`. */
  previous: Served | null
  next: Served | null
}

/** The limit for the number of streams allows for arguments of this many bytes. */
const streamWeight = 1024

/** The layout of the frame has checked the types of these, if they have no options. */
const isPlain = ({ hasOtherOptions, name }: ReceivedCall): boolean =>
  !hasOtherOptions && (name === "get" || name === "set" || name === "delete")

/** A client waits for a second beyond its deadline, so a shorter wait makes no call useless. */
const harmlessWaitMs = 500

const waitedTooLong = new Overloaded({
  message: "the call has used up its timeout behind others of its connection; try again later, or make fewer calls",
  reason: "limit",
  retryAfterMs: 500
})

/** The call must have passed its checks. */
const isTooLate = (call: ReceivedCall, waitedMs: number): boolean =>
  waitedMs > harmlessWaitMs && waitedMs >= call.options.timeout! && findLoadGroup(call as unknown as Call) !== undefined

const mayWrite = ({ call, row }: Served): boolean => row.isRead !== true && call.name !== "keepAlive"

const findNeed = ({ call, row }: Served): Need => {
  if (row.pool === "localCalls") return "status"
  const { atRevision = 0, consistency, minRevision = 0 } = call.options as ReadOptions & { atRevision?: number }
  return consistency === "stale" ? { revision: Math.max(minRevision, atRevision) } : "leader"
}

export class ServedCalls {
  readonly streams: SentStreams
  /** The calls and streams in progress, and those of them that may change something. */
  open = 0
  writes = 0
  /** Once it is set, new calls fail with it. */
  refusal: ServiceError | null = null
  readonly #context: Context
  readonly #caller: Caller
  readonly #ticket: Ticket
  readonly #replies: Replies
  /** Most calls cannot be cancelled, and need no lookup. */
  readonly #cancellable = new Map<number, Served>()
  /** Writes that wait for the tokens, in their order of arrival. One whose wait is over has its next step. */
  readonly #waitingWrites = new Map<Served, (() => void) | null>()
  #started: Served | null = null

  constructor(serving: Serving, caller: Caller, ticket: Ticket, replies: Replies) {
    this.#context = { serving, audited: serving.isTrusted ? null : caller, backend: caller.backend, run: serving.run }
    this.#caller = caller
    this.#ticket = ticket
    this.#replies = replies
    this.streams = new SentStreams(caller, ticket, replies, serving.limits)
  }

  has(id: number): boolean {
    return this.#cancellable.has(id)
  }

  /** Answers a call that was not decoded. */
  refuse(id: number, name: RequestName | undefined, error: ServiceError): void {
    const { metrics } = this.#context.serving
    this.#replies.fail(id, error)
    metrics?.end(name === undefined ? "other" : callRows.get(name)!.operation, codeOf(error), metrics.begin())
  }

  /** The call has waited for `waitedMs` behind others of its connection. */
  begin(id: number, call: ReceivedCall, waitedMs: number): void {
    const { gate, metrics, spans } = this.#context.serving
    const row = callRows.get(call.name)!
    const served: Served = {
      id,
      call,
      row,
      startedMs: metrics?.begin() ?? 0,
      span: spans?.start(`frames ${call.name}`, parseTraceparent(call.traceparent), "server") ?? null,
      ticket: null,
      bytes: 0,
      isRead: true,
      cancel: null,
      isAbandoned: false,
      isOver: false,
      previous: null,
      next: null
    }
    this.open++
    try {
      const isInDoubt = gate.isInDoubt(this.#caller) || (this.#waitingWrites.size > 0 && mayWrite(served))
      const refusal = this.refusal ?? this.#admit(served, isInDoubt) ?? this.#check(served)
      if (refusal !== null) this.#fail(served, refusal)
      else if (isTooLate(call, waitedMs)) this.#fail(served, waitedTooLong)
      else if (isInDoubt) this.#catchUp(served)
      else this.#start(served)
    } catch (thrown) {
      this.#settle(served, Exit.die(thrown))
    }
  }

  cancel(id: number): void {
    const served = this.#cancellable.get(id)
    if (served === undefined) return
    served.isAbandoned = true
    served.cancel?.()
  }

  /** The connection has ended. */
  close(): void {
    for (const id of this.#cancellable.keys()) this.cancel(id)
    while (this.#started !== null) this.#finish(this.#started, "aborted")
  }

  #admit(served: Served, isInDoubt: boolean): ServiceError | null {
    // The wait for the tokens cannot be cancelled, so it counts to its end.
    const ticket = isInDoubt ? new Ticket(this.#caller.account) : this.#ticket
    const busy = ticket.take(served.row.pool, 1, served.row.hasReserve)
    if (busy !== null) return busy
    served.ticket = ticket
    const bytes = served.call.weight
    if (served.row.start === undefined && bytes <= streamWeight) return null
    const full = ticket.take("bodyBytes", bytes, served.row.hasReserve)
    if (full === null) served.bytes = bytes
    return full
  }

  #check({ call, row }: Served): InvalidRequest | null {
    const { maxValueBytes } = this.#context.serving.limits
    if (isPlain(call)) {
      const { timeout = 0 } = call.options
      const fits = call.name !== "set" || (call.args[1] as Uint8Array).length <= maxValueBytes
      if (fits && timeout > 0 && timeout <= maxCallMs && typeof Requests.keyOf(call.args[0] as string) === "string") {
        return null
      }
    }
    const checked = row.check(call.args, call.options, maxValueBytes)
    return checked instanceof InvalidRequest ? checked : null
  }

  /** Waits until the node's tokens are recent enough. The time is taken off the call's timeout. */
  #catchUp(served: Served): void {
    const { gate, run } = this.#context.serving
    const { options } = served.call
    const deadline = performance.now() + options.timeout!
    this.#cancellable.set(served.id, served)
    const goOn = (exit: Exit.Exit<void, ServiceError>): void => {
      if (Exit.isFailure(exit)) return this.#settle(served, exit)
      if (served.isAbandoned) return this.#finish(served, "aborted")
      if (this.refusal !== null) return this.#fail(served, this.refusal)
      this.#cancellable.delete(served.id)
      options.timeout = Math.max(1, Math.ceil(deadline - performance.now()))
      try {
        this.#start(served)
      } catch (thrown) {
        this.#settle(served, Exit.die(thrown))
      }
    }
    if (mayWrite(served)) this.#waitingWrites.set(served, null)
    const wait = gate.isInDoubt(this.#caller) ? gate.catchUp(findNeed(served), options.timeout!) : Effect.void
    // The node ends the wait in the middle of its turn.
    run(wait).addObserver((exit) =>
      queueMicrotask(() =>
        this.#caller.account.slices.run(() => {
          if (Exit.isFailure(exit)) this.#waitingWrites.delete(served)
          if (this.#waitingWrites.has(served)) this.#waitingWrites.set(served, () => goOn(exit))
          else goOn(exit)
          this.#startWaitingWrites()
        })
      )
    )
  }

  #startWaitingWrites(): void {
    for (const [served, goOn] of this.#waitingWrites) {
      if (goOn === null) return
      this.#waitingWrites.delete(served)
      goOn()
    }
  }

  #start(served: Served): void {
    const { call, id, row, span } = served
    const denial = this.#caller.ended() ?? this.#caller.refusal(row.role)
    if (denial !== null) return this.#fail(served, denial)
    served.isRead = typeof row.isRead === "boolean" ? row.isRead : row.isRead(call.args)
    if (!served.isRead) this.writes++
    served.next = this.#started
    if (served.next !== null) served.next.previous = served
    this.#started = served
    const context = span?.sampled === true ? this.#traceUnder(span) : this.#context
    const done = (exit: Exit.Exit<unknown, ServiceError>): void => this.#settle(served, exit)
    const cancel = row.start === undefined
      ? this.streams.start(context, id, call, done)
      : row.start(context, call.args, call.options, done)
    if (cancel === null || served.isOver) return
    served.cancel = cancel
    this.#cancellable.set(id, served)
  }

  #traceUnder(span: Tracer.Span): Context {
    const { audited, backend, serving } = this.#context
    const run: Context["run"] = (effect) => serving.run(putUnder(span)(effect))
    return { serving, audited, backend: backend.withFibers(run), run }
  }

  /** Runs in the node's turn, so it must not throw. */
  #settle(served: Served, exit: Exit.Exit<unknown, ServiceError>): void {
    if (served.isOver) return
    if (served.isAbandoned) return this.#finish(served, "aborted")
    try {
      // The session is told of a revocation only after the node's turn, in which a read may have seen later entries.
      const ended = served.isRead ? this.#caller.ended() : null
      if (ended !== null) return this.#fail(served, ended)
      if (Exit.isSuccess(exit)) {
        const full = this.#replies.succeed(served.id, served.call.name, exit.value, served.isRead)
        return full === null ? this.#finish(served, "ok") : this.#fail(served, full)
      }
      const error = Cause.findErrorOption(exit.cause)
      if (Option.isSome(error)) return this.#fail(served, error.value)
      if (Cause.hasInterruptsOnly(exit.cause)) return this.#fail(served, new Shutdown())
      this.#failWithDefect(served, exit.cause)
    } catch (thrown) {
      this.#failWithDefect(served, Cause.die(thrown))
    }
  }

  #fail(served: Served, error: ServiceError): void {
    const { backend } = this.#context.serving
    if (error === waitedTooLong) backend.countRefusal("limit")
    else countQuotaRefusal(backend, error)
    this.#replies.fail(served.id, error)
    this.#finish(served, codeOf(error))
  }

  #failWithDefect(served: Served, cause: Cause.Cause<unknown>): void {
    this.#context.run(Effect.logError("unexpected error while serving a call", cause))
    this.#replies.failWithDefect(served.id)
    this.#finish(served, defect.code)
  }

  #finish(served: Served, outcome: string): void {
    if (served.isOver) return
    const { row, span, ticket } = served
    const { backend, metrics, spans } = this.#context.serving
    served.isOver = true
    this.open--
    if (served.next !== null) served.next.previous = served.previous
    if (served.previous !== null) served.previous.next = served.next
    else if (this.#started === served) this.#started = served.next
    served.previous = served.next = null
    if (!served.isRead) this.writes--
    if (this.#cancellable.size > 0 && this.#cancellable.get(served.id) === served) this.#cancellable.delete(served.id)
    ticket?.give(row.pool, 1)
    ticket?.give("bodyBytes", served.bytes)
    metrics?.end(row.operation, outcome, served.startedMs)
    // A session that is ending must look at its calls again, even without an answer to send.
    if (this.refusal !== null) this.#replies.wake()
    if (span?.sampled !== true) return
    const node = backend.summary()?.nodeId
    const attributes = { "distkv.outcome": outcome, ...(node !== undefined && { "distkv.node.id": node }) }
    spans?.end(span, attributes, faults.has(outcome) ? outcome : undefined)
  }
}

/** The outcomes that are the node's fault, like a status from 500 on. */
const faults: ReadonlySet<string> = new Set([
  defect.code,
  "NoLeader",
  "DeadlineExceeded",
  "OutcomeUnknown",
  "StorageFull",
  "StorageFailed",
  "Shutdown"
])
