/** Lets the simulator see which calls of the store belong to one transaction. */
import { Context, type Effect } from "effect"
import type { Store } from "./RevisionReader.ts"

/** Wraps a transaction. `run` makes its calls through the store that it is given. */
export type ObserveTransaction = <A, E, R>(
  kv: Store,
  run: (observed: Store) => Effect.Effect<A, E, R>
) => Effect.Effect<A, E, R>

export const TransactionObserver: Context.Reference<ObserveTransaction> = Context.Reference<ObserveTransaction>(
  "@distkv/core/TransactionObserver",
  { defaultValue: (): ObserveTransaction => (kv, run) => run(kv) }
)
