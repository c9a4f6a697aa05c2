/** A worker of a job queue: one fiber for each job that it may run at once, and the cleanup of failed jobs. */
import { Deferred, Effect, Exit, Fiber, Scope } from "effect"
import { InvalidRequest, type ServiceError } from "../../DistKvError.ts"
import { capture } from "../../domain/calls/Capture.ts"
import { defaultTimeoutMs } from "../../domain/Milliseconds.ts"
import { makeProcessLease, type ProcessLease } from "../../recipes/leases/ProcessLease.ts"
import { untilAvailable } from "../../recipes/Outages.ts"
import { warnSparingly } from "../../requests/Warnings.ts"
import { forget } from "../inspection/Settled.ts"
import type { JobWorker } from "../JobQueueCalls.ts"
import { type StoredQueue, wallTime } from "../Layout.ts"
import { checkCloseOptions, type WorkTerms } from "../Options.ts"
import type { JobSource } from "../Producer.ts"
import { Attempt, type Handler } from "./Attempt.ts"
import { type Engine, makeEngine, type Taken } from "./Engine.ts"
import { Isolation } from "./Isolation.ts"

/** A worker, with the calls for a process that has been told to stop. */
export interface RunningWorker extends JobWorker {
  /** Stops claiming, and marks the running jobs as stopped in order. It ends when their results are stored. */
  readonly drain: Effect.Effect<void>
  /** Undoes `drain`. */
  readonly resume: Effect.Effect<void>
  /** After `close`, in a process that is about to end: returns the jobs whose handlers have not stopped. */
  readonly giveBack: Effect.Effect<void>
}

/** A crash ends the jobs of all queues, so all workers of a store take turns with their suspects. */
const isolations = new WeakMap<StoredQueue["kv"], Isolation>()

const pauseAfterRefusalMs = 5000
const cleanupMs = { least: 1000, most: 3_600_000 }
/** How long `close` waits for stopped handlers, and then for the store. */
const windUpMs = 2000

/** Starts a task again after any error, until the store stops: even refused credentials may be replaced. */
const keepTrying = <R>(
  { element, kv }: StoredQueue,
  task: Effect.Effect<unknown, ServiceError, R>
): Effect.Effect<void, never, R> => {
  const name = JSON.stringify(element.slice(0, -"/element/".length))
  const warn = ({ message }: ServiceError) => warnSparingly(kv, name, `a worker of ${name} cannot work: ${message}`)
  const pause = Effect.raceFirst(
    Effect.andThen(Effect.exit(kv.stopped), Effect.interrupt),
    Effect.sleep(pauseAfterRefusalMs)
  )
  return Effect.forever(Effect.catch(task, (error) => Effect.andThen(warn(error), pause)))
}

const cleanUp = <A>({ queue, terms }: JobSource<A>): Effect.Effect<void> => {
  const keptMs = Math.max(terms.keepFailed, terms.remember)
  const sweep = Effect.flatMap(wallTime, (now) => forget(queue, "failed", now - keptMs))
  const pause = Effect.sleep(Math.min(cleanupMs.most, Math.max(cleanupMs.least, keptMs / 10)))
  return keepTrying(queue, Effect.andThen(untilAvailable(queue.kv, sweep), pause))
}

interface Crew<A, R> {
  readonly source: JobSource<A>
  readonly handler: Handler<A, R>
  readonly terms: WorkTerms
  readonly engine: Engine
  readonly lease: ProcessLease
  readonly running: Map<Attempt<A>, Fiber.Fiber<unknown, unknown>>
}

/** Ends when the handler has ended, and returns the settlement, which may still be on its way. */
const runJob = Effect.fnUntraced(function*<A, R>(
  { engine, handler, lease, running, source, terms }: Crew<A, R>,
  taken: Taken
): Effect.fn.Return<Fiber.Fiber<void>, never, R> {
  const attempt = new Attempt(source, taken)
  const body = yield* Effect.forkDetach(Effect.suspend(() => attempt.makeBody(handler)), { startImmediately: true })
  running.set(attempt, body)
  const stopListening = lease.onDoubt(taken.claim.lease, () => attempt.stop("lease"))
  const ending = yield* attempt.awaitEnding(body, terms.timeout)
  stopListening()
  // A timeout counts at once, since the handler may hang. Otherwise the claim protects it for as long as it can.
  if (ending._tag === "Released") yield* Fiber.await(body)
  const settling = engine.settle(taken.claim, ending)
  yield* Fiber.await(body)
  running.delete(attempt)
  return settling
})

/** It can be interrupted only between jobs, and then waits for its last settlement. */
const runSlot = <A, R>(crew: Crew<A, R>): Effect.Effect<void, never, R> =>
  Effect.suspend(() => {
    const { engine, lease, source: { queue, terms } } = crew
    let settled: Effect.Effect<unknown> = Effect.void
    const work = Effect.uninterruptibleMask(Effect.fnUntraced(function*(restore) {
      while (true) {
        const taken = yield* engine.take(queue, terms.attempts, restore)
        const release = () => engine.end(taken.claim, { _tag: "Released" })
        // A job sees the commit of the one before it, and results that cannot be stored do not pile up.
        const mayRun = Effect.andThen(settled, lease.awaitTrust(taken.claim.lease))
        if (yield* Effect.onInterrupt(restore(mayRun), release)) settled = Fiber.await(yield* runJob(crew, taken))
        else yield* release()
      }
    }))
    return Effect.onExit(keepTrying(queue, work), () => settled)
  })

/** The worker's lease is kept until the last handler has ended, even if `close` has stopped waiting for that. */
export const startWorker = Effect.fnUntraced(function*<A, R>(
  source: JobSource<A>,
  handler: Handler<A, R>,
  terms: WorkTerms
): Effect.fn.Return<RunningWorker, never, Scope.Scope | R> {
  const { kv } = source.queue
  if (!isolations.has(kv)) isolations.set(kv, new Isolation())
  const scope = Scope.makeUnsafe()
  // The calls of a worker would otherwise fill the trace in which it was started, without end.
  const open = <Part>(part: Effect.Effect<Part, never, Scope.Scope>) =>
    Scope.provide(Effect.withTracerEnabled(part, false), scope)
  const lease = yield* open(makeProcessLease(kv, terms.leaseTtl))
  const engine = yield* open(makeEngine(kv, lease, isolations.get(kv)))
  yield* open(Effect.forkScoped(cleanUp(source)))
  const crew: Crew<A, R> = { source, handler, terms, engine, lease, running: new Map() }
  const context = yield* Effect.context<R>()
  const startSlots = Effect.replicateEffect(Effect.forkDetach(runSlot(crew)), terms.concurrency)
  let slots = yield* startSlots
  const handlersEnded = Effect.suspend(() => Fiber.awaitAll([...crew.running.values()]))
  const closed = Deferred.makeUnsafe<void>()
  const windUp = yield* Effect.cached(Effect.forkDetach(handlersEnded.pipe(
    Effect.andThen(Effect.timeoutOption(Fiber.awaitAll(slots), windUpMs)),
    Effect.andThen(Effect.suspend(() => Scope.close(scope, Exit.void))),
    Deferred.into(closed)
  )))
  let isAbandoned = false
  const close = Effect.fnUntraced(function*(timeoutMs: number) {
    if (isAbandoned) return
    for (const slot of slots) slot.interruptUnsafe()
    yield* Effect.uninterruptible(windUp)
    yield* Effect.timeoutOption(handlersEnded, timeoutMs)
    for (const attempt of crew.running.keys()) attempt.stop("close")
    isAbandoned = (yield* Effect.timeoutOption(handlersEnded, windUpMs))._tag === "None"
    yield* isAbandoned
      ? Effect.logWarning("a job's handler did not stop when its worker was closed, and keeps its job until it does")
      : Deferred.await(closed)
  })
  yield* Effect.addFinalizer(() => close(defaultTimeoutMs))
  return {
    drain: Effect.suspend(() => Fiber.interruptAll(slots)),
    resume: Effect.map(Effect.provideContext(startSlots, context), (started) => void (slots = started)),
    giveBack: Effect.suspend(() =>
      Effect.forEach(crew.running.keys(), ({ taken }) => engine.end(taken.claim, { _tag: "Released" }), {
        discard: true
      })
    ),
    close: (options) => {
      const checked = checkCloseOptions(capture(options))
      return checked instanceof InvalidRequest ? Effect.fail(checked) : close(checked.timeout)
    }
  }
}, Effect.uninterruptible)
