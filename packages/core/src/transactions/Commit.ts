/** Turns a finished run of a transaction into one txn, and explains why the store refuses that. */
import { Effect } from "effect"
import { type Compacted, CompareFailed, type InvalidRequest, OutcomeUnknown } from "../DistKvError.ts"
import { maxWideTxnOperations } from "../domain/Command.ts"
import { maxTxnEntries } from "../domain/Txn.ts"
import { invalid } from "../requests/Checks.ts"
import { passingOrder } from "../requests/order/CallOrder.ts"
import { type Guards, Op, type Ops, type TxnResult } from "../Txn.ts"
import type { Attempt } from "./Attempt.ts"
import type { Deadline } from "./Deadline.ts"
import type { Store } from "./RevisionReader.ts"
import { repeatIfShed } from "./ShedCalls.ts"
import type { TransactionError } from "./TransactionCalls.ts"
import { toOp, withoutKeptLease } from "./Write.ts"

export interface Commit {
  readonly guards: Guards
  readonly ops: Ops
}

const exceed = (what: string, limit: number, remedy = "use several transactions"): InvalidRequest =>
  invalid(`the transaction ${what}, and the limit is ${limit}, so nothing was changed; ${remedy}`)

export const prepareCommit = Effect.fnUntracedEager(function*(
  { guards: own, reader, reads, writes }: Attempt
): Effect.fn.Return<Commit, InvalidRequest> {
  if (writes.size > maxWideTxnOperations) return yield* exceed(`writes ${writes.size} keys`, maxWideTxnOperations)
  if (reads.hasTooManyEntries) return yield* exceed("lists too many entries for one that writes", maxTxnEntries)
  const guards = [...own, ...reads.toGuards(reader.revision ?? 0)]
  if (guards.length > maxWideTxnOperations) {
    const what = `needs ${guards.length} guards for the keys and ranges that it has read`
    return yield* exceed(what, maxWideTxnOperations, "read neighbouring keys with list, or use several transactions")
  }
  const ops: Array<Op> = []
  for (const [key, write] of writes) ops.push(yield* toOp(key, reads.isMissing(key) ? withoutKeptLease(write) : write))
  return { guards, ops }
})

/** A commit reads no history, so only its answer can be lost with that. */
const explain = (error: TransactionError | Compacted): TransactionError =>
  error._tag === "Compacted" ? new OutcomeUnknown({ message: error.message }) : error

/**
 * The store repeats a txn wherever that is safe, so this is one call with all the time that is left. It does not wait
 * for a `modify` of its keys, which may be waiting for this transaction's ticket.
 */
export const sendCommit = (
  kv: Store,
  { guards, ops }: Commit,
  deadline: Deadline
): Effect.Effect<TxnResult, TransactionError> =>
  Effect.mapError(
    passingOrder(kv.txn<Guards, Ops, Ops>({ if: guards, then: ops }, { timeout: deadline.timeout() })),
    explain
  )

/** Fails if one of the caller's own guards does not hold. A failed txn does not tell which of its guards it was. */
export const checkOwnGuards = (kv: Store, guards: Guards, deadline: Deadline): Effect.Effect<void, TransactionError> =>
  Effect.forEach(guards, (guard) => {
    const txn = { if: [guard], else: "key" in guard ? [Op.get(guard.key)] : [] }
    return Effect.flatMap(
      Effect.mapError(repeatIfShed(deadline, () => kv.txn(txn, { timeout: deadline.timeout() })), explain),
      ({ responses, revision, succeeded }) =>
        succeeded ? Effect.void : Effect.fail(new CompareFailed({ current: responses[0] ?? null, revision }))
    )
  }, { concurrency: 16, discard: true })
