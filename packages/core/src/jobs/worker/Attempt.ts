/** One run of a job's handler, and the ending that follows from it. */
import { Cause, Deferred, Effect, type Exit, type Fiber, Random, Result } from "effect"
import { runCodec } from "../../collections/Codec.ts"
import { InvalidRequest } from "../../DistKvError.ts"
import { capture } from "../../domain/calls/Capture.ts"
import { maxTxnOperations } from "../../domain/Command.ts"
import { invalid } from "../../requests/Checks.ts"
import { txnCommand } from "../../requests/TxnChecks.ts"
import type { Op } from "../../Txn.ts"
import type { Job } from "../JobQueueCalls.ts"
import { isPermanent } from "../Permanent.ts"
import type { JobSource } from "../Producer.ts"
import type { Ending } from "./Claim.ts"
import type { Taken } from "./Engine.ts"

export type StopReason = "timeout" | "lease" | "close"

/** `whyStopped` has an answer once the handler is interrupted. */
export type Handler<A, R = never> = (
  job: Job<A>,
  whyStopped: () => StopReason | null
) => Effect.Effect<unknown, unknown, R>

/** A completion takes up to four operations of its txn. */
const maxCommitOps = maxTxnOperations - 4

const encoder = new TextEncoder()

/** A handler may throw anything, also what cannot be turned into text. */
const describeCause = (cause: Cause.Cause<unknown>): string =>
  Result.getOrElse(Result.try(() => Cause.pretty(cause)), () => "the handler has thrown a value that cannot be shown")

export class Attempt<A> {
  readonly taken: Taken
  private readonly source: JobSource<A>
  private ops: ReadonlyArray<Op> = []
  /** Whichever comes first. So a handler that returns because it was stopped has not completed its job. */
  private readonly outcome = Deferred.makeUnsafe<Exit.Exit<unknown, unknown> | StopReason>()
  private reason: StopReason | null = null

  constructor(source: JobSource<A>, taken: Taken) {
    this.source = source
    this.taken = taken
  }

  stop(reason: StopReason): void {
    if (Deferred.isDoneUnsafe(this.outcome)) return
    this.reason = reason
    Deferred.doneUnsafe(this.outcome, Effect.succeed(reason))
  }

  /** A payload that the schema rejects fails like a handler, since a newer worker may accept it. */
  makeBody<R>(handler: Handler<A, R>): Effect.Effect<unknown, unknown, R> {
    const { claim: { attempts: attempt }, element: { element = null, id } } = this.taken
    return Effect.matchEffect(runCodec(this.source.decode, encoder.encode(JSON.stringify(element))), {
      onFailure: (reason) => Effect.fail(`this worker's schema rejects the payload: ${reason}`),
      onSuccess: (data) => handler({ data, id, attempt, commit: (...ops) => this.commit(ops) }, () => this.reason)
    })
  }

  /** Waits until the body has ended, or has been told to stop. */
  awaitEnding(body: Fiber.Fiber<unknown, unknown>, timeout: number): Effect.Effect<Ending> {
    body.addObserver((exit) => Deferred.doneUnsafe(this.outcome, Effect.succeed(exit)))
    const awaited = Deferred.await(this.outcome)
    const orElse = () => Effect.andThen(Effect.sync(() => this.stop("timeout")), awaited)
    const bounded = timeout === Infinity ? awaited : Effect.timeoutOrElse(awaited, { duration: timeout, orElse })
    return Effect.flatMap(bounded, (outcome) => {
      if (typeof outcome !== "string") return this.conclude(outcome)
      body.interruptUnsafe()
      return outcome === "timeout"
        ? this.fail(`the attempt took longer than its timeout of ${timeout} ms`)
        : Effect.succeed({ _tag: "Released" })
    })
  }

  private commit(ops: ReadonlyArray<Op>): void {
    if (this.reason !== null) return
    if (Deferred.isDoneUnsafe(this.outcome)) {
      throw invalid("commit was called after its handler had ended: await the work")
    }
    const then = [...this.ops, ...capture(ops)]
    if (then.length > maxCommitOps) {
      throw invalid(`a job can commit at most ${maxCommitOps} operations: split it into several jobs`)
    }
    // A mistake shows in the handler, and never reaches a txn that other jobs share.
    const checked = txnCommand({ then }, Infinity)
    if (checked instanceof InvalidRequest) throw invalid(`the job's commit is no valid txn: ${checked.message}`)
    if (then.some((op) => "get" in op || "list" in op)) throw invalid("commit takes only operations that write")
    this.ops = then
  }

  private conclude(exit: Exit.Exit<unknown, unknown>): Effect.Effect<Ending> {
    if (exit._tag === "Failure") return this.fail(describeCause(exit.cause), isPermanent(Cause.squash(exit.cause)))
    const { ops, taken: { element } } = this
    const onRefusal = ({ message }: Error) => this.fail(`the store has refused the job's commit: ${message}`)
    return Effect.succeed({ _tag: "Completed", element, commit: ops.length === 0 ? undefined : { ops, onRefusal } })
  }

  private fail(cause: string, isFinal = false): Effect.Effect<Ending> {
    const { source: { terms }, taken: { claim: { attempts } } } = this
    if (isFinal || attempts >= terms.attempts) return Effect.succeed({ _tag: "Failed", attempts, cause })
    const pause = Math.min(terms.maxBackoff, terms.backoff * 2 ** Math.min(attempts - 1, 64))
    return Effect.map(Random.next, (drawn) => ({ _tag: "Retry", delayMs: Math.ceil(pause * (1 - drawn / 4)), cause }))
  }
}
