/**
 * Connects the consumers of jobs in a process to the store, on one lease. These are the workers of job queues, or the
 * takers of Effect's `PersistedQueue`.
 *
 * A consumer calls `join`, gets jobs through its `start`, and must call `end` once for each.
 */
import {
  type Key,
  type LeaseId,
  LockHolder,
  maxHostLength,
  monotonicMs,
  type ServiceError
} from "@distkv/core/internal/contract"
import {
  describeExhaustion,
  isLastChance,
  isSuspect,
  limitSleep,
  type ProcessLease,
  textOf
} from "@distkv/core/internal/jobs"
import { Cause, Clock, Deferred, Effect, Exit, Fiber, FiberSet, Iterable, Option, Result, type Scope } from "effect"
import { acquireJobWatches, type JobWatches } from "../JobWatches.ts"
import { decodeElement, type Element, readWallTime, type StoredQueue } from "../Layout.ts"
import { findCarriers, makeSharedTxn, type SharedTxn, type Write } from "../SharedTxns.ts"
import { ActivityCounter } from "./ActivityCounter.ts"
import { type Claim, warnOfFailedJob } from "./Claim.ts"
import { keepTrying, storeEnding } from "./Completer.ts"
import type { Ending } from "./Ending.ts"
import { Fetcher } from "./Fetcher.ts"
import { Isolation } from "./Isolation.ts"

export interface Taken {
  readonly claim: Claim
  readonly element: Element
}

export interface Consumer {
  readonly maxAttempts: number
  /** How long its failed jobs are stored, in milliseconds. Default: until they are deleted. */
  readonly failedTtl?: number | undefined
  /** 0 for no limit. */
  readonly maxRunning: number
  readonly countFree: () => number
  /** Takes a slot at once, and runs the job in a later turn. */
  readonly start: (taken: Taken) => void
  /** A job has failed without a run, because its last attempt was lost. */
  readonly onExhausted?: (taken: Taken, cause: string) => void
  /** No jobs can be claimed for now, and waiting alone does not mend that. */
  readonly fail: (error: ServiceError) => void
}

interface Parts {
  readonly lease: ProcessLease
  readonly watches: JobWatches
  readonly clock: Clock.Clock
  readonly holder: LockHolder
  readonly fork: (effect: Effect.Effect<unknown>) => Fiber.Fiber<unknown>
  readonly shared: Isolation | undefined
}

interface UsedQueue {
  readonly fetcher: Fetcher
  readonly close: () => void
  usedAt: number
}

/** A fetcher is kept this long without consumers, for the next `take` and for claims that arrive late. */
const idleMs = 60_000
/** The longest time that closing waits for the store. */
const closeMs = 1000

const logDefect = (defect: unknown): Effect.Effect<void> => Effect.logError("a worker has failed", Cause.die(defect))

export class Engine {
  readonly lease: ProcessLease
  readonly isolation: Isolation
  readonly watches: JobWatches
  readonly activity: ActivityCounter = new ActivityCounter(() => this.wallNow())
  /** The id of the lease while it is trusted. */
  leaseId: LeaseId | null = null
  private readonly parts: Parts
  private readonly sharedTxn: SharedTxn
  private readonly queues = new Map<string, UsedQueue>()
  private readonly endings = new Set<Fiber.Fiber<unknown>>()
  private stopDoubting = (): void => undefined

  constructor(kv: StoredQueue["kv"], parts: Parts) {
    this.parts = parts
    this.lease = parts.lease
    this.watches = parts.watches
    this.isolation = parts.shared ?? new Isolation()
    this.sharedTxn = makeSharedTxn(kv, this.activity.attach)
    this.fork(Effect.forever(Effect.map(Effect.sleep(this.limitSleep(idleMs)), () => this.closeUnused())))
  }

  readonly now = (): number => monotonicMs(this.parts.clock)
  readonly limitSleep = (ms: number): number => limitSleep(this.parts.clock, ms)
  readonly wallNow = (): number => readWallTime(this.parts.clock)

  fork(effect: Effect.Effect<unknown>): Fiber.Fiber<unknown> {
    return this.parts.fork(Effect.tapDefect(effect, logDefect))
  }

  join(queue: StoredQueue, consumer: Consumer): Fetcher {
    const used = this.queues.get(queue.base) ?? this.open(queue)
    used.usedAt = this.now()
    used.fetcher.consumers.add(consumer)
    if (this.parts.shared !== undefined) findCarriers(queue.kv).set(queue.base, used.fetcher)
    used.fetcher.wake()
    return used.fetcher
  }

  /**
   * Ends a claim in the background, through any outage. With `freeSlot`, the same txn may claim the next job. `tried`
   * ends after the first try, and `stored` after the last.
   */
  end(claim: Claim, ending: Ending, freeSlot?: () => void): Record<"tried" | "stored", Effect.Effect<unknown>> {
    const fetcher = this.queues.get(claim.queue.base)?.fetcher
    const tried = Deferred.makeUnsafe<void>()
    claim.isEnding = true
    const send = (write: Write) => this.sharedTxn(freeSlot ? { ...write, carrier: fetcher, freeSlot } : write)
    const store = Effect.tapError(storeEnding(claim, ending, send), () => Deferred.done(tried, Exit.void))
    const fiber = this.fork(Effect.map(keepTrying(claim.queue, "store the end of a job", store), () => {
      fetcher?.held.remove(claim)
      // The job is the next one again, also before the watch has reported it.
      if (ending._tag === "Released") fetcher?.searchAgain()
    }))
    this.endings.add(fiber)
    fiber.addObserver(() => {
      this.endings.delete(fiber)
      Deferred.doneUnsafe(tried, Exit.void)
    })
    return { tried: Deferred.await(tried), stored: Fiber.await(fiber) }
  }

  /** Gives each job to a consumer with a free slot, or else back to the queue. */
  handOut(fetcher: Fetcher, claims: ReadonlyArray<Claim>): void {
    for (const claim of claims) {
      fetcher.held.add(claim)
      this.isolation.enter(claim)
      const ending = this.give(fetcher, claim)
      if (ending?._tag === "Failed") this.fork(warnOfFailedJob(claim, ending.cause))
      if (ending !== null) this.end(claim, ending)
    }
  }

  /** Waits for the claims that are on their way, and then for the endings. */
  flush(fetchers: ReadonlyArray<Fetcher>): Effect.Effect<unknown> {
    return Effect.suspend(() => Effect.forEach(fetchers.flatMap(({ requests }) => [...requests]), Deferred.await)).pipe(
      Effect.andThen(Effect.suspend(() => Fiber.awaitAll([...this.endings])))
    )
  }

  obtainLease(queue: StoredQueue): Effect.Effect<LeaseId, ServiceError> {
    return this.leaseId !== null ?
      Effect.succeed(this.leaseId) :
      Effect.map(this.lease.idToClaim(queue.claim), (id) => {
        this.stopDoubting()
        this.leaseId = id
        this.stopDoubting = this.lease.onDoubt(id, () => void (this.leaseId = null))
        return id
      })
  }

  /** The value of `claim` entries. */
  describeClaimant(start: number): Key {
    const { host, pid } = this.parts.holder
    return JSON.stringify({ host: host?.slice(0, maxHostLength), pid, start }) as Key
  }

  /** See `Progress.sole`. */
  isSole(): boolean {
    return this.parts.shared === undefined &&
      [...this.queues.values()].reduce(
          (sum, { fetcher }) => sum + fetcher.consumers.size + fetcher.held.claims.size,
          0
        ) ===
        1
  }

  close(): Effect.Effect<void> {
    const fetchers = Array.from(this.queues.values(), ({ fetcher }) => fetcher)
    for (const { consumers } of fetchers) consumers.clear()
    return Effect.flatMap(Effect.timeoutOption(this.flush(fetchers), closeMs), ({ _tag }) => {
      for (const { close } of this.queues.values()) close()
      this.stopDoubting()
      // Claims may be left. Other users of a shared lease would keep them alive for good.
      const isUnfinished = _tag === "None" || fetchers.some(({ isUncertain }) => isUncertain)
      const leases = isUnfinished && this.parts.shared !== undefined ? fetchers.flatMap(({ lease }) => lease ?? []) : []
      return Effect.forEach(leases, this.lease.abandon, { discard: true })
    })
  }

  /** Returns the ending of a job that must not run. */
  private give(fetcher: Fetcher, claim: Claim): Ending | null {
    const consumer = Option.getOrNull(Iterable.findFirst(fetcher.consumers, (one) => one.countFree() > 0))
    if (consumer === null) return { _tag: "Released" }
    const decoded = decodeElement(textOf(claim.stored))
    const failure = { _tag: "Failed", attempts: claim.attempts - 1, ttl: consumer.failedTtl } as const
    if (Result.isFailure(decoded)) {
      return { ...failure, cause: `the stored element is damaged or missing: ${decoded.failure.message}` }
    }
    const taken = { claim, element: decoded.success }
    const maxAttempts = taken.element.attempts ?? consumer.maxAttempts
    const cause = describeExhaustion(claim, maxAttempts)
    if (cause !== null) {
      consumer.onExhausted?.(taken, cause)
      return { ...failure, cause }
    }
    if (
      isSuspect(claim) && !this.isolation.startSuspect(fetcher, claim, isLastChance(claim, maxAttempts), this.now())
    ) {
      return { _tag: "Released" }
    }
    // Consumers take turns.
    fetcher.consumers.delete(consumer)
    fetcher.consumers.add(consumer)
    consumer.start(taken)
    return null
  }

  private open(queue: StoredQueue): UsedQueue {
    const fetcher = new Fetcher(queue, this)
    const unsubscribe = this.parts.watches.subscribe(queue, fetcher)
    this.isolation.listeners.add(fetcher.wake)
    const close = (): void => {
      unsubscribe()
      this.queues.delete(queue.base)
      this.isolation.listeners.delete(fetcher.wake)
      this.isolation.withdraw(fetcher)
      for (const claim of fetcher.held.claims.values()) fetcher.held.remove(claim)
      if (findCarriers(queue.kv).get(queue.base) === fetcher) findCarriers(queue.kv).delete(queue.base)
    }
    return this.queues.set(queue.base, { fetcher, close, usedAt: 0 }).get(queue.base)!
  }

  private closeUnused(): void {
    for (const used of this.queues.values()) {
      const { consumers, held, isUncertain, requests } = used.fetcher
      if (isUncertain || consumers.size + requests.size + held.claims.size + held.hung.size > 0) {
        used.usedAt = this.now()
      } else if (this.now() - used.usedAt > idleMs) used.close()
    }
  }
}

/** Engines that share an `Isolation` count as one process. Without one, the engine is the whole process. */
export const makeEngine: (
  kv: StoredQueue["kv"],
  lease: ProcessLease,
  shared?: Isolation
) => Effect.Effect<Engine, never, Scope.Scope> = Effect.fnUntraced(function*(kv, lease, shared) {
  const watches = yield* acquireJobWatches(kv)
  const fork = yield* FiberSet.makeRuntime()
  const engine = new Engine(kv, { lease, watches, fork, shared, clock: yield* Clock.Clock, holder: yield* LockHolder })
  yield* Effect.addFinalizer(() => engine.close())
  return engine
}, Effect.uninterruptible)
