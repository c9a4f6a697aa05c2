/** The twin of `Transaction.run`. */
import {
  type Attempt,
  AttemptCollection,
  bindToCaller,
  type Encoded,
  runTransaction
} from "@distkv/core/internal/contract"
import { Effect, Exit, Fiber } from "effect"
import type { Collection } from "../api/Collection.ts"
import type { DistKv } from "../api/DistKv.ts"
import type { Transaction, TransactionCollection } from "../api/Transaction.ts"
import { toEntryOrNull, withEntries } from "../running/Entries.ts"
import { type Failure, invalid, orThrow, unwrap } from "../running/Failures.ts"
import type { Runner } from "../running/Runner.ts"
import { withReport } from "./CollectionCalls.ts"
import type { Service } from "./Service.ts"

interface Run {
  readonly runner: Runner
  readonly attempt: Attempt
  /** The values that asynchronous schemas are checking. */
  readonly checking: Array<Encoded>
}

/** `close` waits for the transaction as a whole, so it must not refuse its reads. */
const read = async <A>(runner: Runner, reading: Effect.Effect<A, Failure>): Promise<A> => {
  // This lets the other reads of a `Promise.all` join the first.
  await Promise.resolve()
  return await runner.observe(undefined, () => reading)
}

/** The writes of an `Attempt` have their result at once. */
const write = (noted: Effect.Effect<void, Failure>): void => unwrap(noted as Exit.Exit<void, Failure>)

const viewCollection = <A, In>(
  { attempt, checking, runner }: Run,
  collection: Collection<A, In>
): TransactionCollection<A, In> => {
  const values = orThrow(AttemptCollection.of<A, In>(attempt, collection))
  return {
    get: (key) => read(runner, Effect.mapEager(values.getEntry(key), (entry) => entry && entry.value)),
    getEntry: (key) => read(runner, values.getEntry(key)),
    list: (options) => read(runner, values.list(withReport(options))),
    set: (key, value, options) => {
      let encoded = values.encode(key, value)
      if (!Exit.isExit(encoded)) checking.push(encoded = Fiber.join(runner.fork(encoded)))
      write(attempt.setEncoded(values.keys.toFull(key), encoded, options))
    },
    delete: (key, options) => write(attempt.delete(values.keys.toFull(key), options))
  }
}

const view = (run: Run): Transaction => {
  const { attempt, runner } = run
  return {
    get: async (key) => toEntryOrNull(await read(runner, attempt.get(key))),
    list: async (options) => withEntries(await read(runner, attempt.list(options))),
    set: (key, value, options) => write(attempt.set(key, value, options)),
    delete: (key, options) => write(attempt.delete(key, options)),
    add: (ops) => write(attempt.add(ops)),
    guard: (guard) => write(attempt.guard(guard)),
    collection: (collection) => viewCollection(run, collection)
  }
}

/** An error of `f` becomes a defect, which reaches the caller unchanged. */
const toBody = <A>(
  runner: Runner,
  f: (tx: Transaction) => A | PromiseLike<A>
): (attempt: Attempt) => Effect.Effect<A, Failure> => {
  const call = bindToCaller(async (run: Run): Promise<A> => {
    // The function starts outside of the fiber, so that an abort from within it finds the call's listener in place.
    await Promise.resolve()
    try {
      return await f(view(run))
    } finally {
      run.attempt.isOver = true
    }
  })
  return (attempt) => {
    const checking: Array<Encoded> = []
    return Effect.tap(
      Effect.promise(() => call({ runner, attempt, checking })),
      () => checking.length === 0 ? Effect.void : Effect.all(checking, { discard: true })
    )
  }
}

export const makeTransactionCall = (kv: Service, runner: Runner): DistKv["transaction"] => (f, options) =>
  runner.call("write", options, (rest) => {
    if (typeof f !== "function") {
      return Effect.fail(invalid("transaction needs a function; for guards and operations, use txn"))
    }
    // Calling a generator runs none of its code, so the transaction would succeed without a write.
    if (Object.prototype.toString.call(f).includes("Generator")) {
      return Effect.fail(invalid("transaction cannot run a generator; give it an async function"))
    }
    return runTransaction(kv, toBody(runner, f), rest)
  })
