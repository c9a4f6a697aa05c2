/** The twin of `Transaction.run`. */
import {
  type Attempt,
  AttemptCollection,
  awaitRemedy,
  bindToCaller,
  type CallSite,
  captureCallSite,
  type Encoded,
  type OuterCalls,
  runWithSlipChecks,
  warnOfSlip
} from "@distkv/core/internal/contract"
import { Effect, Exit, Fiber, identity } from "effect"
import type { Collection } from "../api/Collection.ts"
import type { DistKv } from "../api/DistKv.ts"
import type { IndexListOptions } from "../api/Indexes.ts"
import type { Transaction, TransactionCollection } from "../api/Transaction.ts"
import { toEntryOrNull, withEntries } from "../running/Entries.ts"
import { type Failure, invalid, orThrow, unwrap } from "../running/Failures.ts"
import { OpenReads } from "../running/OpenReads.ts"
import type { Runner } from "../running/Runner.ts"
import { UnseenErrors } from "../running/UnseenErrors.ts"
import { withReport } from "./CollectionCalls.ts"
import { type PreparingRun, preparingRuns } from "./Preparations.ts"
import type { Service } from "./Service.ts"
import { findCurrentRun, withinRun } from "./SlipChecks.ts"

interface Run extends PreparingRun {
  readonly runner: Runner
  readonly calls: OuterCalls
  /** The values that asynchronous schemas are checking. */
  readonly checking: Array<Encoded>
}

/** `close` waits for the transaction as a whole, so it must not refuse its reads. */
const read = <A, B>(
  { reads, runner }: Run,
  key: unknown,
  reading: Effect.Effect<A, Failure>,
  convert: (found: A) => B
): Promise<B> => {
  const answer = async (): Promise<B> => {
    // This lets the other reads of a `Promise.all` join the first.
    await Promise.resolve()
    try {
      return convert(await runner.observe(undefined, () => reading))
    } finally {
      reads.remove(promise)
    }
  }
  const promise = answer()
  reads.add(promise, () => `its read of ${JSON.stringify(String(key))}`)
  return promise
}

/** The writes of an `Attempt` have their result at once. */
const write = ({ attempt, errors }: Run, key: string | undefined, noted: Effect.Effect<void, Failure>): void => {
  attempt.beginWrite(key)
  try {
    unwrap(noted as Exit.Exit<void, Failure>)
  } catch (error) {
    errors.add(error)
    throw error
  }
}

const viewCollection = <A, In>(run: Run, collection: Collection<A, In>): TransactionCollection<A, In> => {
  const { attempt, checking, runner } = run
  const values = orThrow(AttemptCollection.of<A, In>(attempt, collection))
  const { keys } = values
  return {
    get: (key) => read(run, keys.toFull(key), values.getEntry(key), (entry) => entry === null ? null : entry.value),
    getEntry: (key) => read(run, keys.toFull(key), values.getEntry(key), identity),
    list: (options) => read(run, keys.prefix, values.list(withReport(options)), identity),
    index: values.mapIndexes(({ get, list }) => ({
      list: (options?: IndexListOptions) => read(run, keys.prefix, list(withReport(options)), identity),
      ...get !== null && { get: (given: unknown) => read(run, keys.prefix, get(given), identity) }
    })),
    set: (key, value, options) => {
      let encoded = values.encode(key, value, options)
      if (!Exit.isExit(encoded)) checking.push(encoded = Fiber.join(runner.fork(encoded)))
      write(run, keys.toFull(key), attempt.setEncoded(keys.toFull(key), encoded, options))
    },
    delete: (key, options) => write(run, keys.toFull(key), attempt.delete(keys.toFull(key), options))
  }
}

const view = (run: Run): Transaction => {
  const { attempt } = run
  return {
    get: (key) => read(run, key, attempt.get(key), toEntryOrNull),
    list: (options) => read(run, options?.prefix ?? options?.from ?? "", attempt.list(options), withEntries),
    set: (key, value, options) => write(run, key, attempt.set(key, value, options)),
    delete: (key, options) => write(run, key, attempt.delete(key, options)),
    add: (ops) => write(run, undefined, attempt.add(ops)),
    guard: (guard) => write(run, undefined, attempt.guard(guard)),
    collection: ((collection) => viewCollection(run, collection)) as Transaction["collection"]
  }
}

/** Waits for the code that the function has left running. Returns a refusal if an error got lost in that. */
const finish = async (
  { attempt, calls, errors, reads, runner }: Run,
  site: CallSite | undefined
): Promise<Failure | undefined> => {
  attempt.hasReturned = true
  const open = await reads.settle()
  const unseen = errors.isEmpty ? null : await errors.find()
  if (unseen !== null) {
    const what = `did not see the error of a call (${unseen.message})`
    return invalid(`the transaction ${what}, so nothing was changed: ${awaitRemedy}`)
  }
  if (open !== null && attempt.lateWrite === null) {
    runner.fork(warnOfSlip(calls.store, `returns while ${open} is open`, `It should ${awaitRemedy}`, site))
  }
  return undefined
}

/** An error of `f` becomes a defect, so that the caller gets the same object. */
const toBody = <A>(
  runner: Runner,
  f: (tx: Transaction) => A | PromiseLike<A>,
  site: CallSite | undefined
): (attempt: Attempt, calls: OuterCalls) => Effect.Effect<A, Failure> => {
  const call = bindToCaller(async (run: Run): Promise<Exit.Exit<A, Failure>> => {
    const { attempt, calls } = run
    // A function cannot be interrupted, and must not write after its transaction has failed at the deadline.
    calls.hold()
    // The function starts outside of the fiber, so that an abort from within it finds the call's listener in place.
    await Promise.resolve()
    try {
      const result = await withinRun(calls, () => f(view(run)))
      const refusal = await finish(run, site)
      return refusal === undefined ? Exit.succeed(result) : Exit.fail(refusal)
    } finally {
      attempt.isOver = true
      calls.release()
    }
  })
  return (attempt, calls) => {
    const run: Run = { runner, attempt, calls, reads: new OpenReads(), errors: new UnseenErrors(), checking: [] }
    preparingRuns.set(calls, run)
    return Effect.flatten(Effect.promise(() => call(run))).pipe(
      // A function that never ends is given up at the deadline, so this is not in its `finally`.
      Effect.ensuring(Effect.sync(() => {
        preparingRuns.delete(calls)
        run.errors.end()
      })),
      Effect.tap(() => run.checking.length === 0 ? Effect.void : Effect.all(run.checking, { discard: true }))
    )
  }
}

const maxSites = 1000

export const makeTransactionCall = (kv: Service, runner: Runner): DistKv["transaction"] => {
  // A stack is too dear to capture for each transaction. So functions with the same source text share the first one.
  const sites = new Map<string, CallSite>()
  const findSite = (f: unknown): CallSite | undefined => {
    const source = typeof f === "function" ? Function.prototype.toString.call(f) : ""
    if (!sites.has(source) && sites.size < maxSites) sites.set(source, captureCallSite(transaction))
    return sites.get(source)
  }
  const transaction: DistKv["transaction"] = (f, options) => {
    const parent = findCurrentRun()
    const site = findSite(f)
    return runner.call("write", options, (rest) => {
      if (typeof f !== "function") {
        return Effect.fail(invalid("transaction needs a function; for guards and operations, use txn"))
      }
      // Calling a generator runs none of its code, so the transaction would succeed without a write.
      if (Object.prototype.toString.call(f).includes("Generator")) {
        return Effect.fail(invalid("transaction cannot run a generator; give it an async function"))
      }
      return runWithSlipChecks(kv, toBody(runner, f, site), rest, parent)
    })
  }
  return transaction
}
