/**
 * Refuses a write whose bound or condition is missing, as if by a variable that was not set. It would otherwise reach
 * further than was meant.
 */
import { Context, Effect, Predicate } from "effect"
import type { InvalidRequest } from "../../DistKvError.ts"
import type { Op, Ops, Txn, TxnRange } from "../../Txn.ts"
import { invalid } from "../Checks.ts"
import { passingOrder } from "../order/CallOrder.ts"

const IsServing: Context.Reference<boolean> = Context.Reference("distkv/IsServing", {
  defaultValue: (): boolean => false
})

/** For the calls that a server makes for other processes. Each protocol has its own rules: etcd's has open ranges. */
export const servingOthers = <A, E, R>(calls: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  passingOrder(Effect.provideService(calls, IsServing, true))

/** The range has not been checked yet. */
export const findOpenEnd = (range: TxnRange | undefined): InvalidRequest | undefined =>
  (range?.from ?? range?.to) === undefined || (range!.from && range!.to) ? undefined : invalid(
    "a range delete needs a prefix, or both from and to, which must not be empty. To delete every key, use all"
  )

const findOpenDelete = (ops: Ops | undefined): InvalidRequest | undefined => {
  for (const op of Array.isArray(ops) ? ops as ReadonlyArray<Op> : []) {
    const refusal = Predicate.hasProperty(op, "deleteRange") ? findOpenEnd(op.deleteRange) : undefined
    if (refusal !== undefined) return refusal
  }
  return undefined
}

export const findOpenDeletes = (txn: Txn): InvalidRequest | undefined =>
  findOpenDelete(txn?.then) ?? findOpenDelete(txn?.else)

export const findOpenPart = (txn: Txn): InvalidRequest | undefined =>
  Predicate.hasProperty(txn, "if") && txn.if === undefined
    ? invalid("if is undefined, so the txn would have no condition. If that is meant, leave it out or pass []")
    : findOpenDeletes(txn)

export const unlessOpen = <A, E>(
  refusal: InvalidRequest | undefined,
  call: Effect.Effect<A, E>
): Effect.Effect<A, E | InvalidRequest> =>
  refusal === undefined
    ? call
    : IsServing.use((isServing): Effect.Effect<A, E | InvalidRequest> => isServing ? call : refusal)
