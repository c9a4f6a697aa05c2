/** A worker of a job queue: its slots, its shutdown, and the cleanup of failed jobs. */
import {
  capture,
  defaultTimeoutMs,
  escapeLogText,
  InvalidRequest,
  Op,
  type ServiceError,
  warnSparingly
} from "@distkv/core/internal/contract"
import { acquireSharedLease, observeHandler, PerStore } from "@distkv/core/internal/jobs"
import { Effect, Exit, Fiber, FiberSet, Scope } from "effect"
import type { JobWorker } from "../JobQueueCalls.ts"
import { defaultQueuePrefix, type StoredQueue } from "../Layout.ts"
import { checkCloseOptions, findFailedTtl, type WorkTerms } from "../Options.ts"
import type { JobSource } from "../Producer.ts"
import { Attempt, type AttemptParts, type Handler, stopMs } from "./Attempt.ts"
import { findHungKey, nameClaim, warnOfFailedJob } from "./Claim.ts"
import { Cleanup } from "./Cleanup.ts"
import { keepTrying, storeMark } from "./Completer.ts"
import type { Ending } from "./Ending.ts"
import { type Consumer, type Engine, makeEngine, type Taken } from "./Engine.ts"
import type { Fetcher } from "./Fetcher.ts"
import { Isolation } from "./Isolation.ts"

/** A worker, with the calls for a process that has been told to stop. */
export interface RunningWorker extends JobWorker {
  /** Stops claiming, and marks the running jobs as stopped in order. It ends when their results are stored. */
  readonly drain: Effect.Effect<void>
  readonly hasRunningJobs: () => boolean
  /** Undoes `drain`. */
  readonly resume: Effect.Effect<void>
  /** After `close`, in a process that is about to end: returns the jobs whose handlers have not stopped. */
  readonly giveBack: Effect.Effect<void>
}

type Fork<R> = (effect: Effect.Effect<unknown, never, R>) => Fiber.Fiber<unknown>

/** A crash ends the jobs of all queues, so all workers of a store take turns with their suspects. */
const isolations = new PerStore<null, Isolation>()
const engines = new PerStore<number, Engine>()

const acquireEngine = (kv: StoredQueue["kv"], leaseTtl: number): Effect.Effect<Engine, never, Scope.Scope> =>
  engines.acquire(
    kv,
    leaseTtl,
    Effect.flatMap(
      Effect.all([acquireSharedLease(kv, leaseTtl), isolations.acquire(kv, null, Effect.sync(() => new Isolation()))]),
      ([lease, isolation]) => makeEngine(kv, lease, isolation)
    )
  )

class Worker<A, R> implements AttemptParts<A, R>, Consumer {
  readonly source: JobSource<A>
  readonly handler: Handler<A, R>
  readonly engine: Engine
  readonly timeout: number
  readonly maxAttempts: number
  readonly failedTtl: number | undefined
  readonly maxRunning: number
  /** A job keeps its slot until its ending is stored. So the next one sees its commit, and results do not pile up. */
  readonly attempts = new Set<Attempt<A, R>>()
  isStopping = false
  private readonly terms: WorkTerms
  private readonly fork: Fork<R>
  private fetcher: Fetcher

  constructor(source: JobSource<A>, handler: Handler<A, R>, terms: WorkTerms, engine: Engine, fork: Fork<R>) {
    this.source = source
    this.handler = handler
    this.terms = terms
    this.engine = engine
    this.fork = fork
    this.timeout = terms.timeout
    this.maxAttempts = source.terms.attempts
    this.failedTtl = findFailedTtl(source.terms)
    this.maxRunning = terms.maxRunning
    this.fetcher = engine.join(source.queue, this)
    this.fetcher.searchAgain()
  }

  countFree(): number {
    return this.terms.concurrency - this.attempts.size
  }

  start(taken: Taken): void {
    const attempt = new Attempt(this, taken)
    this.attempts.add(attempt)
    this.fork(Effect.flatMap(attempt.run(), (ending) => this.finish(attempt, ending))).addObserver(() => {
      this.attempts.delete(attempt)
      this.fetcher.wake()
    })
  }

  fail({ message }: ServiceError): void {
    this.warn("refused", `a worker of ${JSON.stringify(this.source.queue.base)} cannot work: ${message}`)
  }

  onExhausted({ claim, element }: Taken, cause: string): void {
    this.callOnError({ claim: { ...claim, attempts: claim.attempts - 1 }, element }, new Error(cause), false)
  }

  report(taken: Taken, error: unknown, cause: string, willRetry: boolean): void {
    const { claim } = taken
    this.callOnError(taken, error, willRetry)
    if (!willRetry) this.fork(warnOfFailedJob(claim, cause))
    else if (this.terms.onError === undefined) {
      this.warn(
        "retry",
        `attempt ${claim.attempts} at ${nameClaim(claim)} has failed, and will be retried: ${escapeLogText(cause)}`
      )
    }
  }

  setStopping(isStopping: boolean): void {
    if (isStopping === this.isStopping) return
    this.isStopping = isStopping
    if (isStopping) this.fetcher.consumers.delete(this)
    else this.fetcher = this.engine.join(this.source.queue, this)
    this.fetcher.searchAgain()
    for (const { taken } of this.attempts) this.engine.fork(storeMark(taken.claim, isStopping))
  }

  awaitHandlers(): Effect.Effect<void> {
    return Effect.suspend(() => Effect.forEach([...this.attempts], ({ over }) => over.await, { discard: true }))
  }

  flush(): Effect.Effect<unknown> {
    return this.engine.flush([this.fetcher])
  }

  private finish(attempt: Attempt<A, R>, ending: Ending | null): Effect.Effect<unknown> {
    const { engine, fetcher: { held } } = this
    const { over, taken: { claim } } = attempt
    if (ending === null) return Effect.andThen(Effect.sync(() => held.remove(claim)), over.await)
    if (ending._tag !== "Released") {
      const outcome = ending._tag === "Completed" ? "completed" : "failed"
      engine.activity.count(this.source.prefix ?? defaultQueuePrefix, claim, outcome, attempt.startedAt)
    }
    if (!("isHung" in ending && ending.isHung)) {
      return engine.end(claim, ending, this.isStopping ? undefined : () => void this.attempts.delete(attempt)).stored
    }
    const [{ queue }, key] = [claim, findHungKey(claim)]
    const warning = `the handler of ${nameClaim(claim)} goes on after its timeout, and keeps one of its worker's ` +
      `${this.terms.concurrency} slots: pass it the job's signal, or call cancel(id, { running: true })`
    held.hung.set(key, claim)
    return engine.end(claim, ending).stored.pipe(
      Effect.andThen(Effect.timeoutOption(over.await, stopMs)),
      Effect.map(() => over.isOpen() || this.warn("hung", warning)),
      Effect.andThen(over.await),
      Effect.map(() => held.hung.delete(key)),
      Effect.flatMap(() =>
        Fiber.await(
          engine.fork(keepTrying(queue, "note the end of a handler", queue.kv.txn({ then: [Op.delete(key)] })))
        )
      )
    )
  }

  private callOnError({ claim, element: { element: data, id } }: Taken, error: unknown, willRetry: boolean): void {
    const { onError } = this.terms
    if (onError === undefined) return
    Effect.suspend(() => onError(error, { id, data, attempt: claim.attempts, willRetry })).pipe(
      Effect.catchCause((failure) => Effect.logError(`onError has failed for ${nameClaim(claim)}`, failure)),
      Effect.forkDetach,
      this.fork
    )
  }

  private warn(topic: string, message: string): void {
    const { base, kv } = this.source.queue
    this.fork(warnSparingly(kv, `${base} ${topic}`, message))
  }
}

/** The worker keeps its engine, and so its lease, until its last handler or the store has ended, even after `close`. */
export const startWorker = Effect.fnUntraced(function*<A, R>(
  source: JobSource<A>,
  handler: Handler<A, R>,
  terms: WorkTerms
): Effect.fn.Return<RunningWorker, never, Scope.Scope | R> {
  const scope = Scope.makeUnsafe()
  const engine = yield* Scope.provide(acquireEngine(source.queue.kv, terms.leaseTtl), scope)
  const jobs = yield* Scope.provide(FiberSet.make<unknown, never>(), scope)
  const observed = yield* observeHandler(source.queue.base, handler)
  const worker = new Worker(source, observed, terms, engine, yield* FiberSet.runtime(jobs)<R>())
  const cleanup = new Cleanup(source.queue, source.terms, engine)
  const stored = Effect.suspend(() => Effect.andThen(worker.flush(), FiberSet.awaitEmpty(jobs)))
  let isClosing = false
  const windUp = yield* Effect.cached(Effect.forkDetach(
    Effect.raceFirst(worker.awaitHandlers(), Effect.exit(source.queue.kv.stopped)).pipe(
      Effect.andThen(Effect.timeoutOption(stored, stopMs)),
      Effect.andThen(Effect.suspend(() => Scope.close(scope, Exit.void)))
    )
  ))
  let isAbandoned = false
  const close = Effect.fnUntraced(function*(timeoutMs: number) {
    if (isAbandoned) return
    isClosing = true
    worker.setStopping(true)
    cleanup.stop()
    const closing = yield* Effect.uninterruptible(windUp)
    yield* Effect.timeoutOption(worker.awaitHandlers(), timeoutMs)
    for (const attempt of worker.attempts) attempt.stop("close")
    isAbandoned = (yield* Effect.timeoutOption(worker.awaitHandlers(), stopMs))._tag === "None"
    yield* isAbandoned
      ? Effect.logWarning(`a handler of ${JSON.stringify(source.queue.base)} did not stop when its worker was closed`)
      : Fiber.await(closing)
  })
  yield* Effect.addFinalizer(() => close(defaultTimeoutMs))
  return {
    drain: Effect.andThen(Effect.sync(() => worker.setStopping(true)), stored),
    hasRunningJobs: () => [...worker.attempts].some(({ over }) => !over.isOpen()),
    resume: Effect.sync(() => worker.setStopping(isClosing)),
    giveBack: Effect.suspend(() => {
      worker.setStopping(true)
      for (const attempt of worker.attempts) attempt.abandon()
      return Effect.asVoid(Effect.timeoutOption(isClosing ? Effect.flatMap(windUp, Fiber.await) : stored, stopMs))
    }),
    close: (options) => {
      const checked = checkCloseOptions(capture(options))
      return checked instanceof InvalidRequest ? Effect.fail(checked) : close(checked.timeout)
    }
  }
}, Effect.uninterruptible)
