/**
 * What a process knows about one index of one store, and the calls that wait for it. All collections with that index
 * share it, so their declarations are one.
 *
 * | state | lookups | writes, if it is unique |
 * |---|---|---|
 * | unknown, or filling | wait | wait |
 * | ready | proceed, and check the copy of the definition | proceed |
 * | dropped after this process has seen it | fail | proceed |
 * | beyond the caller's rights | fail | proceed |
 *
 * A restore makes a new cluster, which may lack the index. No write would tell, so writes trust only a recent answer.
 * If the index is gone and the cluster has another id, it is unknown again.
 *
 * Invariant: calls that have waited continue in the order in which they came, before any later one.
 */
import { Clock, Duration, Effect, Exit, Result } from "effect"
import type { DistKv } from "../../DistKv.ts"
import { DeadlineExceeded, InvalidRequest, type ReadError, type ServiceError } from "../../DistKvError.ts"
import type { Entry } from "../../domain/Entry.ts"
import {
  describeIndex,
  explainUnfinished,
  type IndexSpec,
  type IndexStatus,
  isExtended,
  isSameSpec
} from "../../domain/indexes/Definition.ts"
import { findIndexStatuses, type IndexRequest } from "../../domain/indexes/IndexRequest.ts"
import { toCopyKey } from "../../domain/indexes/Layout.ts"
import { monotonicMs } from "../../domain/Milliseconds.ts"
import { isTransient } from "../../recipes/Retry.ts"
import { now, pauseAfter, sleepUntil } from "../../recipes/Store.ts"
import { invalid } from "../../requests/Checks.ts"
import { outsideOfRun } from "../../requests/slips/FiberCalls.ts"
import { identifyStore } from "../../requests/StoreIdentity.ts"
import { warnSparingly } from "../../requests/Warnings.ts"
import { findTimeSkips } from "../../TimeSkips.ts"
import type { Txn } from "../../Txn.ts"
import { type IndexSource, OlderRecords } from "./OlderRecords.ts"

type Store = DistKv["Service"]

/** The index with this id was ready at this revision. */
export interface ReadyIndex {
  readonly id: number
  readonly revision: number
}

type Waiter = (exit: Exit.Exit<ReadyIndex, ReadError>) => void

const pollMs = { shortest: 10, longest: 250 }
/** After a failure, calls that do not wait for the index begin another declaration only this much later. */
const backgroundPauseMs = 5000
/** Nor do they spend more than this share of the time on declarations that fail after reading the collection. */
const backgroundShare = 0.05
/** A restore takes longer than this. Writes ask again in the background after half of it, and then need not wait. */
const trustMs = 2000
/** A restored cluster may have the index too. Its revision is from the clock, and further ahead than this. */
const restoredRevisions = 100_000

/** Lookups have no errors of writes. A declaration that has failed can be repeated, whatever its outcome. */
const toReadError = (spec: IndexSpec, error: ServiceError): ReadError => {
  // A node of the last level refuses the fields that it does not know, and cannot tell why.
  if (error._tag === "InvalidRequest" && isExtended(spec) && error.message.includes("excess property")) {
    return invalid(explainUnfinished(spec))
  }
  if (error._tag === "InvalidRequest") return error
  if (error._tag === "Shutdown" || error._tag === "StorageFailed" || error._tag === "NoLeader") return error
  return invalid(`${describeIndex(spec)} cannot be declared: ${error.message}`)
}

/** The store fills an index in real time, also while a `TestClock` stands still. */
const awaitFilling = (ms: number): Effect.Effect<void> =>
  Effect.flatMap(findTimeSkips, (skips) => skips === null ? Effect.sleep(ms) : skips.steady.sleep(Duration.millis(ms)))

const stores = new WeakMap<object, Map<string, Declaration>>()

export class Declaration {
  readonly spec: IndexSpec
  ready: ReadyIndex | null = null
  /** A record in which lookups try how the schema spells a value (`Sampling.ts`). */
  sample: Entry | undefined
  /** When the store has last told that it is ready; infinite once writes do not wait for it at all. */
  private confirmedAt = Number.NEGATIVE_INFINITY
  /** The cluster that has told `status`. */
  private clusterId: string | null = null
  private revision = 0
  private readonly olderRecords = new OlderRecords()
  /** The last state that the store has told. Once there is one, a missing index has been dropped. */
  private status: IndexStatus | null = null
  /** Why the last request has failed, if it has. */
  private failure: ServiceError | null = null
  private isRunning = false
  private nextBackgroundAt = Number.NEGATIVE_INFINITY
  private readonly waiters = new Set<Waiter>()

  private constructor(spec: IndexSpec) {
    this.spec = spec
  }

  static of(kv: Store, spec: IndexSpec): Declaration {
    const store = identifyStore(kv)
    const all = stores.get(store) ?? stores.set(store, new Map()).get(store)!
    return all.get(toCopyKey(spec)) ?? all.set(toCopyKey(spec), new Declaration(spec)).get(toCopyKey(spec))!
  }

  get isDeclared(): boolean {
    return this.status !== null || this.isUnused
  }

  /** True if it was dropped, or is beyond the caller's rights. */
  get isUnused(): boolean {
    return this.confirmedAt === Infinity
  }

  isWritable(at: number): boolean {
    return at - this.confirmedAt < trustMs
  }

  /** True if a call at this time should ask the store, even if it does not wait for the answer. */
  isDue(at: number, isWrite: boolean): boolean {
    if (this.isRunning) return false
    const isAging = isWrite && this.spec.unique && at - this.confirmedAt >= trustMs / 2
    return this.isDeclared ? isAging && this.failure === null : at >= this.nextBackgroundAt
  }

  /** Asks the store, and waits until the index is ready there. */
  awaitReady(source: IndexSource, timeoutMs: number): Effect.Effect<ReadyIndex, ReadError> {
    return Effect.withFiber((fiber) => {
      const deadline = monotonicMs(fiber.getRef(Clock.Clock)) + timeoutMs
      let [result, resume]: [Exit.Exit<ReadyIndex, ReadError> | null, Waiter | null] = [null, null]
      // A race with a timer would let a later call overtake this one.
      const waiter: Waiter = (exit) => {
        this.waiters.delete(waiter)
        result = exit
        resume?.(exit)
      }
      const timer = Effect.map(sleepUntil(() => deadline), () => waiter(Exit.fail(this.explainWait())))
      const wait = Effect.callback<ReadyIndex, ReadError>((next) =>
        result === null ? void (resume = next) : next(result)
      )
      return Effect.acquireUseRelease(
        Effect.flatMap(Effect.sync(() => this.waiters.add(waiter)), () => Effect.forkDetach(timer)),
        () => Effect.andThen(this.start(source), wait),
        (timing) =>
          Effect.sync(() => {
            this.waiters.delete(waiter)
            timing.interruptUnsafe()
          })
      )
    })
  }

  /** Asks the store in the background. */
  start(source: IndexSource): Effect.Effect<void> {
    return Effect.uninterruptible(Effect.flatMap(now, (began) => {
      if (this.isRunning) return Effect.void
      this.isRunning = true
      const run = Effect.flatMap(Effect.exit(this.follow(source)), (exit) => this.end(source, exit, began))
      const detached = Effect.withTracerEnabled(outsideOfRun(Effect.interruptible(run)), false)
      return Effect.asVoid(Effect.forkDetach(detached))
    }))
  }

  /** Declares the index, and follows its state while calls wait. Returns null if it is not ready by then. */
  private readonly follow = Effect.fnUntraced({ self: this }, function*(
    this: Declaration,
    source: IndexSource
  ): Effect.fn.Return<ReadyIndex | null, ServiceError> {
    const { kv } = source
    for (let pauseMs = pollMs.shortest;; pauseMs = Math.min(2 * pauseMs, pollMs.longest)) {
      const asked = yield* Effect.result(this.ask(source))
      this.failure = Result.isFailure(asked) ? asked.failure : null
      if (Result.isSuccess(asked) && asked.success !== null) return asked.success
      if (this.failure !== null && !isTransient(this.failure)) return yield* this.failure
      if (this.waiters.size > 0) yield* this.failure === null ? awaitFilling(pauseMs) : pauseAfter(kv, this.failure)
      if (this.waiters.size === 0) return null
    }
  })

  private readonly ask = Effect.fnUntraced({ self: this }, function*(
    this: Declaration,
    source: IndexSource
  ): Effect.fn.Return<ReadyIndex | null, ServiceError> {
    const { kv, spec } = source
    const readCluster = Effect.map(kv.status, ({ clusterId }) => clusterId)
    let [status, revision] = yield* this.request(kv, { action: "inspect", prefix: spec.prefix })
    if (status?.state !== "ready") {
      this.ready = null
      if (!this.isUnused) this.confirmedAt = Number.NEGATIVE_INFINITY
    }
    if (this.status !== null && status?.id !== this.status.id && (yield* readCluster) !== this.clusterId) {
      this.status = null
      this.confirmedAt = Number.NEGATIVE_INFINITY
    }
    if (status === undefined && this.status === null) {
      yield* this.olderRecords.check(source)
      ;[status, revision] = yield* this.request(kv, { action: "declare", ...spec })
    }
    if (status === undefined || status.state === "dropping") {
      // An earlier index with this definition has to go first.
      if (this.status === null) return null
      this.confirmedAt = Infinity
      return yield* invalid(`${describeIndex(spec)} has been dropped; to declare it again, restart this process`)
    }
    const mayHaveMoved = status.id !== this.status?.id || Math.abs(revision - this.revision) > restoredRevisions
    if (mayHaveMoved) this.clusterId = yield* readCluster
    this.revision = revision
    this.status = status
    return status.state === "ready" ? { id: status.id, revision } : null
  })

  private request(
    kv: Store,
    index: IndexRequest
  ): Effect.Effect<readonly [status: IndexStatus | undefined, revision: number], ServiceError> {
    return Effect.flatMap(kv.txn({ index } as Txn), (result) => {
      const all = findIndexStatuses(result)
      return all === undefined
        ? Effect.fail(invalid("indexes need a service that passes on all fields of a txn, and of its result"))
        : Effect.succeed([all.find((one) => isSameSpec(one, this.spec)), result.revision] as const)
    })
  }

  private end(
    source: IndexSource,
    exit: Exit.Exit<ReadyIndex | null, ServiceError>,
    began: number
  ): Effect.Effect<void> {
    return Effect.flatMap(now, (at) => {
      const { spec, waiters } = this
      const { kv } = source
      const result = Exit.mapError(exit, (failure) => toReadError(spec, failure)) as Exit.Exit<ReadyIndex, ReadError>
      const error = Result.getOrUndefined(Exit.findError(result))
      const isForbidden = error instanceof InvalidRequest && error.denied === "Forbidden"
      const warns = error !== undefined && !this.isDeclared && (isForbidden || waiters.size === 0)
      this.isRunning = false
      if (Exit.isSuccess(exit) && exit.value === null && waiters.size > 0) return this.start(source)
      this.nextBackgroundAt = at + Math.max(backgroundPauseMs, (at - began) / backgroundShare)
      if (isForbidden) this.confirmedAt = Infinity
      else if (Exit.isSuccess(exit) && exit.value !== null) [this.ready, this.confirmedAt] = [exit.value, at]
      for (const waiter of Array.from(waiters)) waiter(result)
      return warns
        ? warnSparingly(kv, "index", `this process has not declared ${describeIndex(spec)}: ${error.message}`)
        : Effect.void
    })
  }

  private explainWait(): ReadError {
    const { failure, olderRecords: { passed }, spec, status } = this
    if (failure?._tag === "NoLeader" || (failure?._tag === "Overloaded" && this.ready !== null)) return failure
    const reason = passed !== null
      ? `this process has checked ${passed} of the older records so far. Await its ready() first`
      : status?.state === "filling"
      ? `the store has indexed ${status.filled} of the older records so far. Await its ready() first`
      : failure?.message ?? "the store has not answered, or is still dropping an earlier one"
    return new DeadlineExceeded({ message: `${describeIndex(spec)} was not ready within the timeout: ${reason}` })
  }
}
