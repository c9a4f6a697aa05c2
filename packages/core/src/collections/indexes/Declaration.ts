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
 * Invariant: calls that have waited continue in the order in which they came, before any later one.
 */
import { Clock, Duration, Effect, Exit, Result } from "effect"
import type { DistKv } from "../../DistKv.ts"
import { DeadlineExceeded, InvalidRequest, type ReadError, type ServiceError } from "../../DistKvError.ts"
import { describeIndex, type IndexSpec, type IndexStatus, isSameSpec } from "../../domain/indexes/Definition.ts"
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

/** Lookups have no errors of writes. A declaration that has failed can be repeated, whatever its outcome. */
const toReadError = (spec: IndexSpec, error: ServiceError): ReadError => {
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
  /** True once writes no longer wait. */
  isWritable = false
  /** How many writes of each key wait, in any collection with this index. */
  readonly waitingWrites: Map<string, number> = new Map()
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
    return this.status !== null || this.isWritable
  }

  declareInBackground(kv: Store): Effect.Effect<void> {
    return Effect.flatMap(now, (at) => this.isDeclared || at < this.nextBackgroundAt ? Effect.void : this.start(kv))
  }

  /** Asks the store, and waits until the index is ready there. */
  awaitReady(kv: Store, timeoutMs: number): Effect.Effect<ReadyIndex, ReadError> {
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
        () => Effect.andThen(this.start(kv), wait),
        (timing) =>
          Effect.sync(() => {
            this.waiters.delete(waiter)
            timing.interruptUnsafe()
          })
      )
    })
  }

  private start(kv: Store): Effect.Effect<void> {
    return Effect.uninterruptible(Effect.suspend(() => {
      if (this.isRunning) return Effect.void
      this.isRunning = true
      const run = Effect.flatMap(Effect.exit(this.follow(kv)), (exit) => this.end(kv, exit))
      const detached = Effect.withTracerEnabled(outsideOfRun(() => Effect.interruptible(run)), false)
      return Effect.asVoid(Effect.forkDetach(detached))
    }))
  }

  /** Declares the index, and follows its state while calls wait. Returns null if it is not ready by then. */
  private readonly follow = Effect.fnUntraced({ self: this }, function*(
    this: Declaration,
    kv: Store
  ): Effect.fn.Return<ReadyIndex | null, ServiceError> {
    for (let pauseMs = pollMs.shortest;; pauseMs = Math.min(2 * pauseMs, pollMs.longest)) {
      const asked = yield* Effect.result(this.ask(kv))
      this.failure = Result.isFailure(asked) ? asked.failure : null
      if (Result.isSuccess(asked) && asked.success !== null) return asked.success
      if (this.failure !== null && !isTransient(this.failure)) return yield* this.failure
      if (this.waiters.size > 0) yield* this.failure === null ? awaitFilling(pauseMs) : pauseAfter(kv, this.failure)
      if (this.waiters.size === 0) return null
    }
  })

  private readonly ask = Effect.fnUntraced({ self: this }, function*(
    this: Declaration,
    kv: Store
  ): Effect.fn.Return<ReadyIndex | null, ServiceError> {
    const { spec } = this
    let [status, revision] = yield* this.request(kv, { action: "inspect", prefix: spec.prefix })
    if (status === undefined && this.status === null) {
      ;[status, revision] = yield* this.request(kv, { action: "declare", ...spec })
    }
    if (status === undefined || status.state === "dropping") {
      // An earlier index with this definition has to go first.
      if (this.status === null) return null
      this.isWritable = true
      return yield* invalid(`${describeIndex(spec)} has been dropped; to declare it again, restart this process`)
    }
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

  private end(kv: Store, exit: Exit.Exit<ReadyIndex | null, ServiceError>): Effect.Effect<void> {
    return Effect.clockWith((clock) => {
      const { spec, waiters } = this
      const result = Exit.mapError(exit, (failure) => toReadError(spec, failure)) as Exit.Exit<ReadyIndex, ReadError>
      const error = Result.getOrUndefined(Exit.findError(result))
      const isForbidden = error instanceof InvalidRequest && error.denied === "Forbidden"
      const warns = error !== undefined && (isForbidden ? !this.isWritable : waiters.size === 0)
      this.isRunning = false
      if (Exit.isSuccess(exit) && exit.value === null && waiters.size > 0) return this.start(kv)
      this.nextBackgroundAt = monotonicMs(clock) + backgroundPauseMs
      this.ready = Exit.isSuccess(exit) ? exit.value : null
      this.isWritable ||= isForbidden || this.ready !== null
      for (const waiter of Array.from(waiters)) waiter(result)
      return warns
        ? warnSparingly(kv, "index", `this process has not declared ${describeIndex(spec)}: ${error.message}`)
        : Effect.void
    })
  }

  private explainWait(): ReadError {
    const { failure, spec, status } = this
    if (failure?._tag === "NoLeader") return failure
    const reason = status?.state === "filling"
      ? `the store has indexed ${status.filled} of the older records so far. Await its ready() first`
      : failure?.message ?? "the store has not answered, or is still dropping an earlier one"
    return new DeadlineExceeded({ message: `${describeIndex(spec)} was not ready within the timeout: ${reason}` })
  }
}
