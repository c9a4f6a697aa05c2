/** The twin of `Transaction.run`. */
import {
  type Attempt,
  AttemptCollection,
  bindToCaller,
  type CallSite,
  captureCallSite,
  describeOuterWrites,
  type Encoded,
  type OuterCalls,
  runWithSlipChecks,
  warnOfSlip
} from "@distkv/core/internal/contract"
import { Effect, Exit, Fiber, identity } from "effect"
import type { Collection } from "../api/Collection.ts"
import type { DistKv } from "../api/DistKv.ts"
import { DistKvError } from "../api/DistKvError.ts"
import type { Transaction, TransactionCollection } from "../api/Transaction.ts"
import { toEntryOrNull, withEntries } from "../running/Entries.ts"
import { type Failure, invalid, orThrow, unwrap } from "../running/Failures.ts"
import { OpenReads } from "../running/OpenReads.ts"
import type { Runner } from "../running/Runner.ts"
import { withReport } from "./CollectionCalls.ts"
import type { Service } from "./Service.ts"
import { findCurrentRun, withinRun } from "./SlipChecks.ts"

interface Run {
  readonly runner: Runner
  readonly attempt: Attempt
  readonly calls: OuterCalls
  readonly reads: OpenReads
  /** The values that asynchronous schemas are checking. */
  readonly checking: Array<Encoded>
}

/** `close` waits for the transaction as a whole, so it must not refuse its reads. */
const read = <A, B>(
  { reads, runner }: Run,
  key: string,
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
  reads.add(promise, key)
  return promise
}

/** The writes of an `Attempt` have their result at once. */
const write = ({ reads }: Run, key: string | undefined, noted: Effect.Effect<void, Failure>): void => {
  reads.noteWrite(key)
  unwrap(noted as Exit.Exit<void, Failure>)
}

const viewCollection = <A, In>(run: Run, collection: Collection<A, In>): TransactionCollection<A, In> => {
  const { attempt, checking, runner } = run
  const values = orThrow(AttemptCollection.of<A, In>(attempt, collection))
  const { keys } = values
  return {
    get: (key) => read(run, keys.toFull(key), values.getEntry(key), (entry) => entry === null ? null : entry.value),
    getEntry: (key) => read(run, keys.toFull(key), values.getEntry(key), identity),
    list: (options) => read(run, keys.prefix, values.list(withReport(options)), identity),
    set: (key, value, options) => {
      let encoded = values.encode(key, value)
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
    collection: (collection) => viewCollection(run, collection)
  }
}

const awaitRemedy = "await every read of tx; instead of forEach(async …), use for … of or Promise.all"

const refuseLateWrite = (what: string): Failure =>
  invalid(`the transaction wrote ${what} after its function had returned, so nothing was changed: ${awaitRemedy}`)

/** An error of `f` becomes a defect, so that the caller gets the same object. */
const toBody = <A>(
  runner: Runner,
  f: (tx: Transaction) => A | PromiseLike<A>,
  site: CallSite | undefined
): (attempt: Attempt, calls: OuterCalls) => Effect.Effect<A, Failure> => {
  const call = bindToCaller(async (run: Run): Promise<A> => {
    const { attempt, calls, reads } = run
    // The function starts outside of the fiber, so that an abort from within it finds the call's listener in place.
    await Promise.resolve()
    try {
      const result = await withinRun(calls, () => f(view(run)))
      const openKey = reads.hasRead ? await reads.settle() : null
      if (openKey === null) return result
      const what = `returns while its read of ${JSON.stringify(openKey)} is open`
      if (reads.lateWrite === null) runner.fork(warnOfSlip(calls.store, what, `It should ${awaitRemedy}`, site))
      return result
    } catch (error) {
      // The error of a call within the function, such as a read at the deadline, becomes that of the transaction.
      const isRefusal = error instanceof DistKvError && error.applied === "no"
      throw isRefusal && calls.hasWritten ? Object.assign(error, describeOuterWrites(error.message)) : error
    } finally {
      attempt.isOver = true
    }
  })
  return (attempt, calls) => {
    const checking: Array<Encoded> = []
    const reads = new OpenReads()
    return Effect.tap(
      Effect.promise(() => call({ runner, attempt, calls, reads, checking })),
      (): Effect.Effect<void, Failure> => {
        if (reads.lateWrite !== null) return Effect.fail(refuseLateWrite(reads.lateWrite))
        return checking.length === 0 ? Effect.void : Effect.all(checking, { discard: true })
      }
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
    const site = parent === undefined ? findSite(f) : captureCallSite(transaction)
    return runner.call("write", options, (rest) => {
      if (typeof f !== "function") {
        return Effect.fail(invalid("transaction needs a function; for guards and operations, use txn"))
      }
      // Calling a generator runs none of its code, so the transaction would succeed without a write.
      if (Object.prototype.toString.call(f).includes("Generator")) {
        return Effect.fail(invalid("transaction cannot run a generator; give it an async function"))
      }
      return runWithSlipChecks(kv, toBody(runner, f, site), rest, { parent, site })
    })
  }
  return transaction
}
