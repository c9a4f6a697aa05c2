/**
 * An `Op.list` without `limit` and `after` has its whole range too. It is sent with `count`, so that the store refuses
 * the txn if there are too many entries. A page that ended for its bytes is completed from the history.
 */
import { Effect, Predicate } from "effect"
import type { DistKv, WriteOptions } from "../../DistKv.ts"
import { InvalidRequest, type ServiceError } from "../../DistKvError.ts"
import { withCombinedOutcome } from "../../domain/calls/CommitOutcomes.ts"
import { maxListed, type TxnListResponse, type TxnResponse } from "../../domain/Txn.ts"
import type { ListOp, Op, Ops, Txn, TxnResult } from "../../Txn.ts"
import { checkTimeout, invalid } from "../Checks.ts"
import { now } from "../now.ts"
import { writeOptions } from "../WriteChecks.ts"
import { askForPage, asksForAll, completePage, listAt } from "./WholeList.ts"

type Service = DistKv["Service"]

/** The operations have not been checked yet. */
const isWhole = (op: Op): op is ListOp =>
  Predicate.hasProperty(op, "list") && Predicate.isObject(op.list) && asksForAll(op.list)

const hasWhole = (ops: Ops | undefined): boolean => Array.isArray(ops) && ops.some(isWhole)

const mapWhole = (txn: Txn, f: (list: ListOp["list"]) => ListOp["list"]): Txn => {
  if (!hasWhole(txn?.then) && !hasWhole(txn?.else)) return txn
  const map = (ops: Ops | undefined): Ops | undefined =>
    hasWhole(ops) ? ops!.map((op) => isWhole(op) ? { ...op, list: f(op.list) } : op) : ops
  return { ...txn, then: map(txn.then), else: map(txn.else) }
}

/** For a protocol, whose lists are always pages. */
export const askForPages = (txn: Txn): Txn => mapWhole(txn, askForPage)

const hasChanged = (response: TxnResponse): boolean =>
  response !== null && ("created" in response || ("deleted" in response && Number(response.deleted) > 0))

/** The revision whose entries the operation at this place has seen. Undefined if it came between two changes. */
const findSeen = ({ responses, revision }: TxnResult, place: number): number | undefined => {
  if (!responses.slice(place).some(hasChanged)) return revision
  return responses.slice(0, place).some(hasChanged) ? undefined : revision - 1
}

const completeLists = (kv: Service, txn: Txn, result: TxnResult, deadline: number) => {
  const ops = (result.succeeded ? txn.then : txn.else) ?? []
  const complete = (response: TxnResponse, place: number): Effect.Effect<TxnResponse, ServiceError> => {
    const op = ops[place]
    if (op === undefined || !isWhole(op)) return Effect.succeed(response)
    const { count, ...page } = response as TxnListResponse
    const at = op.list.atRevision ?? findSeen(result, place)
    const readAfter = at === undefined
      ? () => invalid("a list between two writes of a txn returns at most 4 MiB; give it a limit, or move it")
      : listAt(kv.list, op.list, at, deadline)
    return completePage<TxnListResponse, ServiceError>(
      op.list.count === true ? { ...page, count: count! } : page,
      readAfter
    )
  }
  const admit = (error: ServiceError): ServiceError =>
    result.responses.some(hasChanged)
      ? withCombinedOutcome(error, ["stored"], (message) => `the txn was committed, but ${message}`)
      : error
  return Effect.mapBoth(Effect.forEach(result.responses, complete), {
    onSuccess: (responses) => ({ ...result, responses }),
    onFailure: admit
  })
}

export const withWholeTxnLists = (kv: Service, send: Service["txn"]): Service["txn"] =>
  ((txn: Txn, options?: WriteOptions) => {
    const counted = mapWhole(txn, (list) => ({ ...list, limit: maxListed, count: list.count || true }))
    if (counted === txn) return send(txn, options)
    const timeout = checkTimeout(writeOptions.write, options)
    if (timeout instanceof InvalidRequest) return Effect.fail(timeout)
    return Effect.flatMap(
      now,
      (start) => Effect.flatMap(send(counted, options), (result) => completeLists(kv, txn, result, start + timeout))
    )
  }) as Service["txn"]
