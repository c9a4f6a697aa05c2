/** `DistKv.txn` over HTTP. */
import type { Op, ServiceError, Txn, TxnResult, WriteOptions } from "@distkv/core/internal/contract"
import { Effect } from "effect"
import { idempotencyHeaders } from "./contract/Idempotency.ts"
import { toTxnResult, TxnResultJson, txnText } from "./contract/TxnWire.ts"
import type { DistKvClient } from "./DistKvClient.ts"
import type { Endpoints, Kind, Unreachable } from "./Endpoints.ts"
import { decodeBody, kindOf, withQuery } from "./Replies.ts"

const isRead = (op: Op): boolean => "get" in op || "list" in op

/** A txn that only reads can be sent again. */
const kindOfTxn = (txn: Txn, options: WriteOptions): Kind =>
  [...txn.then ?? [], ...txn.else ?? []].every(isRead) ? "read" : kindOf(options.idempotencyKey)

export const txnOver = (endpoints: Endpoints): (typeof DistKvClient.Service)["txn"] => {
  const txn = (given: Txn, options: WriteOptions = {}): Effect.Effect<TxnResult, ServiceError | Unreachable> =>
    Effect.suspend(() => {
      const kind = kindOfTxn(given, options)
      const body = txnText(given)
      return endpoints.ask(kind, options.timeout, (ms) => ({
        method: "POST",
        target: withQuery("/v1/txn", { timeout: `${ms}ms` }),
        headers: { "content-type": "application/json", ...idempotencyHeaders(options.idempotencyKey) },
        body
      })).pipe(
        Effect.flatMap((reply) => decodeBody(kind, TxnResultJson, reply)),
        Effect.map(toTxnResult)
      )
    })
  // The responses are those of the operations, which the types follow.
  return txn as (typeof DistKvClient.Service)["txn"]
}
