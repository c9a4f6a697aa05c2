/** Runs a transaction, and refuses it if its function has used the store's own handle in a way that is not safe. */
import { Effect } from "effect"
import type { CallOptions } from "../DistKv.ts"
import type { InvalidRequest } from "../DistKvError.ts"
import { invalid } from "../requests/Checks.ts"
import { describeNesting } from "../requests/slips/Accesses.ts"
import { OuterCalls } from "../requests/slips/OuterCalls.ts"
import { identifyStore } from "../requests/StoreIdentity.ts"
import type { Attempt } from "./Attempt.ts"
import { runTransaction } from "./Retrying.ts"
import type { Store } from "./RevisionReader.ts"
import type { TransactionError } from "./TransactionCalls.ts"

/** A key with a guard of the caller's own, such as `ifRevision`, is safe. */
const findUnguardedRead = ({ guards, reads, writes }: Attempt, calls: OuterCalls): InvalidRequest | undefined => {
  if (!calls.hasRead) return undefined
  const guarded = new Set(guards.flatMap((guard) => "key" in guard ? guard.key : []))
  const key = [...writes.keys()].find((key) => !guarded.has(key) && !reads.has(key) && calls.hasReadKey(key))
  return key === undefined ? undefined : invalid(
    `a transaction reads ${JSON.stringify(key)} without tx and writes it through tx, which can lose an update, so ` +
      "nothing was changed. Read it through tx or tx.collection(…)"
  )
}

/** `body` must make `calls` known to the calls of the function. `parent` is the caller's run, of any store. */
export const runWithSlipChecks = <A, E, R>(
  kv: Store,
  body: (attempt: Attempt, calls: OuterCalls) => Effect.Effect<A, E, R>,
  options: CallOptions | undefined,
  parent: OuterCalls | undefined
): Effect.Effect<A, E | TransactionError, R> => {
  const store = identifyStore(kv)
  const checked = (attempt: Attempt): Effect.Effect<A, E | InvalidRequest, R> => {
    const calls = new OuterCalls(store, parent)
    return body(attempt, calls).pipe(
      Effect.tap(() => calls.refusal ?? findUnguardedRead(attempt, calls) ?? Effect.void),
      Effect.ensuring(Effect.sync(() => calls.release()))
    )
  }
  return parent?.findOpen(store)?.check(describeNesting) ?? runTransaction(kv, checked, options)
}
