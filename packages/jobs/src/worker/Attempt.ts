/**
 * One run of a job's handler, and the ending that follows from it.
 *
 *     stopped by   the ending                                                        the slot is free
 *     nothing      by the handler's result                                           then
 *     lease, close when the handler has ended: returned, or completed late           then
 *     timeout      a failure, at once                                                when the handler has ended
 *     cancel       none, since the job is gone                                       likewise, but after 2 s at most
 */
import {
  capture,
  DeadlineExceeded,
  InvalidRequest,
  maxTxnOperations,
  type Op,
  txnCommand
} from "@distkv/core/internal/contract"
import {
  awaitPreconditions,
  findPreconditions,
  findSingleUses,
  invalid,
  rejectPayload,
  runDecoder,
  takeSingleUses,
  withoutSingleUses,
  writeJson
} from "@distkv/core/internal/jobs"
import { Cause, Deferred, Effect, Exit, type Fiber, Latch, Predicate, Random, Result } from "effect"
import { causeLength, describeCause, shorten } from "../Failure.ts"
import type { Job } from "../JobQueueCalls.ts"
import { describeJobSpan, type JobSpan } from "../JobSpans.ts"
import { type Completion, defaultQueuePrefix } from "../Layout.ts"
import { findFailedTtl } from "../Options.ts"
import { isPermanent } from "../Permanent.ts"
import type { JobSource } from "../Producer.ts"
import { countCompletionOps, type Ending } from "./Ending.ts"
import type { Engine, Taken } from "./Engine.ts"

export type StopReason = "timeout" | "lease" | "close" | "cancel"

/** For a handler that cannot be interrupted, such as an async function. */
export interface Stopping {
  /** It is set once the handler is interrupted. */
  readonly reason: StopReason | null
  /** Call it before the interruption ends, if the handler has done all its work although it was stopped. */
  readonly completeLate: (result: unknown) => void
}

export type Handler<A, R = never> = (
  job: Job<A>,
  attempt: Stopping & { readonly describeSpan: () => JobSpan }
) => Effect.Effect<unknown, unknown, R>

/** What the attempts of one worker share. */
export interface AttemptParts<A, R> {
  readonly source: JobSource<A>
  readonly handler: Handler<A, R>
  readonly timeout: number
  readonly engine: Engine
  readonly isStopping: boolean
  readonly report: (taken: Taken, error: unknown, cause: string, willRetry: boolean) => void
}

/** The time that a stopped handler gets to end. */
export const stopMs = 2000

const encoder = new TextEncoder()
const released: Effect.Effect<Ending> = Effect.succeed({ _tag: "Released" })

/** A commit waits this long for its unique indexes, like a `set` with the longest timeout. */
const indexWaitMs = 60_000

const describeResult = (value: unknown): Pick<Completion, "result" | "lostResult"> =>
  value === undefined ? {} : Result.match(writeJson(value), {
    onSuccess: (json) => ({ result: JSON.parse(json) }),
    onFailure: (reason) => ({ lostResult: shorten(reason, causeLength.retried) })
  })

const isShutdown = (error: unknown): boolean =>
  Predicate.isTagged(error, "Shutdown") || (Predicate.hasProperty(error, "code") && error.code === "Shutdown")

/** A thrown value may be a proxy, or have getters, that throw in turn. */
const holds = (test: (error: unknown) => boolean, error: unknown): boolean =>
  Result.getOrElse(Result.try(() => test(error)), () => false)

export class Attempt<A, R> implements Stopping {
  readonly taken: Taken
  readonly startedAt: number
  /** Opens when the handler has ended, or is no longer waited for. */
  readonly over: Latch.Latch = Latch.makeUnsafe()
  reason: StopReason | null = null
  private readonly parts: AttemptParts<A, R>
  /** The first verdict counts. */
  private readonly verdict = Deferred.makeUnsafe<Exit.Exit<unknown, unknown> | StopReason>()
  private body: Fiber.Fiber<unknown, unknown> | null = null
  private ops: ReadonlyArray<Op> = []
  private cleanUp = (): void => undefined

  constructor(parts: AttemptParts<A, R>, taken: Taken) {
    this.parts = parts
    this.taken = taken
    this.startedAt = parts.engine.wallNow()
    taken.claim.onStop = (reason) => this.stop(reason)
  }

  /** Runs the handler until the ending is decided. That is null for a cancelled job. */
  run(): Effect.Effect<Ending | null, never, R> {
    return Effect.forkDetach(Effect.suspend(() => this.runHandler())).pipe(
      Effect.flatMap((body) => {
        this.body = body
        body.addObserver((exit) => {
          this.cleanUp()
          this.over.openUnsafe()
          this.decide(this.reason ?? exit)
        })
        return Deferred.await(this.verdict)
      }),
      Effect.flatMap((verdict) => {
        if (typeof verdict !== "string") return this.conclude(verdict)
        if (verdict !== "timeout") return verdict === "cancel" ? Effect.succeed(null) : released
        const message = `the attempt took longer than its timeout of ${this.parts.timeout} ms`
        // A handler that obeys its signal has ended one turn later.
        return Effect.flatMap(Effect.yieldNow, () => this.fail(new DeadlineExceeded({ message }), message))
      })
    )
  }

  stop(reason: StopReason): void {
    if (this.over.isOpen()) return
    this.reason ??= reason
    if (reason === "timeout" || reason === "cancel") this.decide(reason)
    if (reason === "cancel") this.parts.engine.fork(Effect.delay(this.over.open, stopMs))
    this.body?.interruptUnsafe()
  }

  /** Returns the job without waiting for its handler. */
  abandon(): void {
    this.stop("close")
    this.over.openUnsafe()
    this.decide("close")
  }

  completeLate(result: unknown): void {
    this.over.openUnsafe()
    this.decide(Exit.succeed(result))
  }

  describeSpan(): JobSpan {
    const { parts: { source: { prefix = defaultQueuePrefix, queue } }, taken: { claim, element } } = this
    return describeJobSpan(queue, prefix, element, claim.attempts)
  }

  private decide(verdict: Exit.Exit<unknown, unknown> | StopReason): void {
    Deferred.doneUnsafe(this.verdict, Effect.succeed(verdict))
  }

  /** A payload that the schema rejects fails like a handler, since a newer worker may accept it. */
  private runHandler(): Effect.Effect<unknown, unknown, R> {
    const { parts: { engine, handler, source, timeout }, taken: { claim, element: { element, id } } } = this
    return Effect.flatMap(engine.lease.awaitTrust(claim.lease), () => {
      const stopListening = engine.lease.onDoubt(claim.lease, () => this.stop("lease"))
      const timer = timeout === Infinity
        ? null
        : engine.fork(Effect.map(Effect.sleep(timeout), () => this.stop("timeout")))
      const decoded = element === undefined && source.decodeAbsent
        ? source.decodeAbsent()
        : runDecoder(source.decode, encoder.encode(JSON.stringify(element ?? null)))
      this.cleanUp = () => {
        stopListening()
        timer?.interruptUnsafe()
      }
      return this.reason !== null ? Effect.void : Effect.matchEffect(decoded, {
        onFailure: (reason) =>
          rejectPayload(
            source.queue.base,
            { data: element, attempt: claim.attempts },
            invalid(`this worker's schema rejects the payload: ${reason}`)
          ),
        onSuccess: (data) => handler({ data, id, attempt: claim.attempts, commit: (...ops) => this.commit(ops) }, this)
      })
    })
  }

  private commit(ops: ReadonlyArray<Op>): void {
    if (Deferred.isDoneUnsafe(this.verdict)) {
      if (this.reason !== null) return
      throw invalid("commit was called after its handler had ended: await the work")
    }
    const then = [...this.ops, ...capture(ops)]
    const most = maxTxnOperations - countCompletionOps(this.parts.source.terms.keepCompleted > 0)
    if (then.length > most) throw invalid(`a job can commit at most ${most} operations: split it into several jobs`)
    // A mistake shows in the handler, and never reaches a txn that other jobs share.
    const checked = txnCommand({ then }, Infinity)
    if (checked instanceof InvalidRequest) throw invalid(`the job's commit is no valid txn: ${checked.message}`)
    if (then.some((op) => "get" in op || "list" in op)) throw invalid("commit takes only operations that write")
    this.ops = then
  }

  private conclude(exit: Exit.Exit<unknown, unknown>): Effect.Effect<Ending> {
    const { ops, parts: { isStopping, source: { terms: { keepCompleted: ttl } } }, taken: { element } } = this
    if (exit._tag === "Failure") {
      const error = Cause.squash(exit.cause)
      return isStopping && holds(isShutdown, error) ? released : this.fail(error, describeCause(exit.cause))
    }
    const onRefusal = (error: Error) => this.fail(error, `the store has refused the job's commit: ${error.message}`)
    const keep = ttl === 0 ? undefined : { ttl, element: element.element, ...describeResult(exit.value) }
    const reused = takeSingleUses(findSingleUses(ops))
    if (reused !== undefined) return onRefusal(reused)
    const commit = ops.length === 0 ? undefined : { ops: withoutSingleUses(ops), onRefusal }
    const completed = Effect.succeed<Ending>({ _tag: "Completed", element, keep, commit })
    // Within the txn that several jobs share, the wait for an index would hold up all of them.
    const indexes = findPreconditions(ops)
    return indexes === undefined ? completed : Effect.matchEffect(awaitPreconditions(indexes, indexWaitMs), {
      onSuccess: () => completed,
      // The commit itself outlasts an outage.
      onFailure: (error) =>
        error._tag === "InvalidRequest" || error._tag === "DeadlineExceeded" ? onRefusal(error) : completed
    })
  }

  private fail(error: unknown, cause: string): Effect.Effect<Ending> {
    const { parts: { source: { terms } }, taken: { claim: { attempts }, element } } = this
    const willRetry = attempts < (element.attempts ?? terms.attempts) && !holds(isPermanent, error)
    const failure = { cause, isHung: !this.over.isOpen() }
    this.parts.report(this.taken, error, cause, willRetry)
    if (!willRetry) return Effect.succeed({ _tag: "Failed", attempts, ttl: findFailedTtl(terms), ...failure })
    const pause = Math.min(terms.maxBackoff, terms.backoff * 2 ** Math.min(attempts - 1, 64))
    return Effect.map(
      Random.next,
      (drawn) => ({ _tag: "Retry", delayMs: Math.ceil(pause * (1 - drawn / 4)), ...failure })
    )
  }
}
