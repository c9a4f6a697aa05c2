/** Writes one increment, as a txn. */
import { Effect } from "effect"
import type { DistKv, WriteOptions } from "../../DistKv.ts"
import type { CompareFailed, WriteError } from "../../DistKvError.ts"
import type { Revision } from "../../domain/Position.ts"
import type { Increment, TxnIncrementResponse } from "../../domain/Txn.ts"
import { now } from "../Store.ts"

/** The result of an increment. */
export interface IncrementResult extends Omit<TxnIncrementResponse, "created"> {
  /** The revision of the write. Calls that were summed have the same one. */
  readonly revision: Revision
}

/** The errors of an increment. It is an `InvalidRequest` if the value is no counter, or would overflow. */
export type IncrementError = Exclude<WriteError, CompareFailed>

export type CounterStore = Pick<DistKv["Service"], "txn">

export interface CounterWrite extends Pick<WriteOptions, "idempotencyKey"> {
  readonly key: string
  readonly increment: Increment
  /** On the monotonic clock, in milliseconds. */
  readonly deadline: number
}

export const writeIncrement = (
  kv: CounterStore,
  { deadline, idempotencyKey, increment, key }: CounterWrite
): Effect.Effect<IncrementResult, IncrementError> => {
  const txn = { then: [{ set: { key, value: "", increment } }] } as const
  // The txn names neither a lease nor a revision, so their errors do not occur.
  return now.pipe(
    Effect.flatMap((at) => kv.txn(txn, { timeout: Math.max(1, Math.floor(deadline - at)), idempotencyKey })),
    Effect.map(({ responses: [{ endsInMs, value }], revision }) => ({ value, endsInMs, revision }))
  ) as Effect.Effect<IncrementResult, IncrementError>
}
