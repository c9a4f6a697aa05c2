/** Transactions as functions, for users of Effect. They are built on the calls of `DistKv`, wherever it runs. */
import { Effect, Exit, Option, Predicate } from "effect"
import type { Collection } from "../collections/Collection.ts"
import { copyValue } from "../collections/Copy.ts"
import { type CallOptions, DistKv } from "../DistKv.ts"
import { type Compacted, InvalidRequest } from "../DistKvError.ts"
import { capture } from "../domain/calls/Capture.ts"
import { refuse } from "../recipes/Arguments.ts"
import { capturing } from "../requests/CapturedCalls.ts"
import { checkBody, refuseOtherBody, refusePromiseBody } from "../requests/FunctionChecks.ts"
import { CurrentRun, findCurrentRun, keepingRunOpen, outsideOfRun } from "../requests/slips/FiberCalls.ts"
import type { OuterCalls } from "../requests/slips/OuterCalls.ts"
import { learnStore } from "../requests/StoreIdentity.ts"
import type { Attempt } from "./Attempt.ts"
import { AttemptCollection } from "./AttemptCollection.ts"
import { runWithSlipChecks } from "./Slips.ts"
import type { TransactionCalls, TransactionCollection, TransactionError } from "./TransactionCalls.ts"

/** The argument of a transaction's function. Its reads see one revision of the store, and its own writes. */
export interface Transaction extends TransactionCalls {}

/** After a compaction the function runs again, so this run is interrupted instead of being given an error. */
const read = <A, E extends { readonly _tag: string }>(
  begin: () => Effect.Effect<A, E>
): Effect.Effect<A, Exclude<E, Compacted>> =>
  Effect.suspend(() => {
    const reading = begin()
    const isKnown: boolean = Exit.isExit(reading)
    // The yield lets concurrent reads join this one.
    return Effect.catch(
      isKnown ? reading : keepingRunOpen(Effect.andThen(Effect.yieldNow, reading)),
      (error) => error._tag === "Compacted" ? Effect.interrupt : Effect.fail(error as Exclude<E, Compacted>)
    )
  })

const write = <A, E>(attempt: Attempt, key: string | undefined, note: () => Effect.Effect<A, E>): Effect.Effect<A, E> =>
  Effect.suspend(() => {
    attempt.beginWrite(key)
    return note()
  })

/** Lets the fibers that the function has not joined reach their next write, which then prevents the commit (I253). */
const awaitForks = (calls: OuterCalls): Effect.Effect<void> =>
  Effect.flatMap(Effect.yieldNow, () => {
    const [answered] = calls.openReads
    return answered === undefined ? Effect.void : Effect.flatMap(answered.await, () => awaitForks(calls))
  })

const viewCollection = <A, In>(attempt: Attempt, collection: Collection<A, In>): TransactionCollection<A, In> => {
  const values = AttemptCollection.of<A, In>(attempt, collection)
  if (values instanceof InvalidRequest) {
    const fail = (): Effect.Effect<never, InvalidRequest> => Effect.fail(values)
    return { get: fail, getEntry: fail, list: fail, set: fail, delete: fail, index: {} }
  }
  const getEntry: TransactionCollection<A, In>["getEntry"] = (key) =>
    Effect.map(read(() => values.getEntry(key)), Option.fromNullOr)
  return {
    getEntry,
    get: (key) => Effect.map(getEntry(key), Option.map(({ value }) => value)),
    list: capturing((options) => read(() => values.list(options))),
    index: values.mapIndexes(({ get, list }) => ({
      list: capturing<typeof list>((options) => read(() => list(options))),
      ...get !== null && { get: capturing((given: unknown) => Effect.map(read(() => get(given)), Option.fromNullOr)) }
    })),
    set: (key, given, givenOptions) => {
      const [value, options] = [copyValue(given), capture(givenOptions)]
      return Effect.flatMap(
        keepingRunOpen(Effect.suspend(() => values.encode(key, value, options))),
        (bytes) => {
          const full = values.keys.toFull(key)
          return write(attempt, full, () => attempt.setEncoded(full, Effect.succeed(bytes), options))
        }
      )
    },
    delete: capturing((key, options) =>
      write(attempt, values.keys.toFull(key), () => attempt.delete(values.keys.toFull(key), options))
    )
  }
}

const view = (attempt: Attempt): Transaction => ({
  get: (key) => Effect.map(read(() => attempt.get(key)), Option.fromNullOr),
  list: capturing((options) => read(() => attempt.list(options))),
  set: capturing((key, value, options) => write(attempt, key, () => attempt.set(key, value, options))),
  delete: capturing((key, options) => write(attempt, key, () => attempt.delete(key, options))),
  add: capturing((ops) => write(attempt, undefined, () => attempt.add(ops))),
  guard: capturing((guard) => write(attempt, undefined, () => attempt.guard(guard))),
  collection: ((collection) => viewCollection(attempt, collection)) as Transaction["collection"]
})

const name = "Transaction.run"

/** Runs functions as transactions of one store. `Needs` is what each call requires beside its function. */
export interface TransactionRunner<Needs = never> {
  /**
   * Runs `f` and commits its writes atomically, as if nothing else had happened meanwhile. After a conflict, `f` runs
   * again until `timeout`, so it must have no other side effects. If it fails, nothing is written. It never runs again
   * after `OutcomeUnknown`.
   */
  readonly run: <A, E, R>(
    f: (tx: Transaction) => Effect.Effect<A, E, R>,
    options?: CallOptions
  ) => Effect.Effect<A, E | TransactionError, R | Needs>
}

const makeRunner = <Needs>(store: Effect.Effect<DistKv["Service"], never, Needs>): TransactionRunner<Needs> => {
  const run = <A, E, R>(
    f: (tx: Transaction) => Effect.Effect<A, E, R>,
    options?: CallOptions
  ): Effect.Effect<A, E | TransactionError, R | Needs> => {
    if (typeof f !== "function") return refuse(`${name} needs a function`)
    const refusal = checkBody(name, f)
    if (refusal !== null) return Effect.fail(refusal)
    const body = (attempt: Attempt): Effect.Effect<A, E | InvalidRequest, R> => {
      const effect = f(view(attempt))
      if (Effect.isEffect(effect)) return effect
      return Effect.fail(Predicate.isPromiseLike(effect) ? refusePromiseBody(name) : refuseOtherBody(name))
    }
    const withinRun = (attempt: Attempt, calls: OuterCalls): Effect.Effect<A, E | InvalidRequest, R> =>
      Effect.tap(Effect.provideService(Effect.suspend(() => body(attempt)), CurrentRun, calls), () => {
        attempt.hasReturned = true
        return awaitForks(calls)
      })
    const captured = capture(options)
    return Effect.flatMap(
      Effect.tap(store, learnStore),
      (kv) => outsideOfRun(runWithSlipChecks(kv, withinRun, captured, findCurrentRun()))
    )
  }
  return { run }
}

/** Runs functions as transactions. */
export const Transaction: TransactionRunner<DistKv> & {
  /** Captures the store, so that the methods of your service do not require `DistKv`. */
  readonly make: Effect.Effect<TransactionRunner, never, DistKv>
  /** Lets the function of a transaction write through the store itself. That repeats with each run, and stays. */
  readonly outside: <A, E, R>(effect: Effect.Effect<A, E, R>) => Effect.Effect<A, E, R>
} = { ...makeRunner(DistKv), make: Effect.map(DistKv, (kv) => makeRunner(Effect.succeed(kv))), outside: outsideOfRun }
