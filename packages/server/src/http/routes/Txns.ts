/** `/v1/txn`: transactions. It reads the request itself, because compare-and-set loops call it often. */
import { onlyReads, parseTxn, txnResultText } from "@distkv/client/internal"
import type { TxnResult } from "@distkv/core"
import { askForPages, findOpenDeletes } from "@distkv/core/internal"
import { Result } from "effect"
import { auditTxn } from "../../access/Audit.ts"
import { jsonAnswer } from "../protocol/Answer.ts"
import { writeOptionsOf } from "../protocol/Parameters.ts"
import { decodeText } from "../protocol/RequestBody.ts"
import type { Rows, Serve } from "../serving/Route.ts"

const serve: Serve = (exchange, _target, query) => {
  const { request, serving } = exchange
  const options = writeOptionsOf(query, request)
  if (Result.isFailure(options)) return exchange.fail(options.failure)
  exchange.withBody((body) => {
    const txn = Result.flatMap(decodeText(body), parseTxn)
    if (Result.isFailure(txn)) return exchange.fail(txn.failure)
    const refusal = findOpenDeletes(txn.success)
    if (refusal !== undefined) return exchange.fail(refusal)
    exchange.isRead = onlyReads(txn.success)
    exchange.begin<TxnResult>(
      (done) =>
        exchange.backend.txn(
          askForPages(txn.success),
          options.success,
          auditTxn(serving.caller, serving.run, txn.success, done)
        ),
      (result) => jsonAnswer(txnResultText(result), serving.view.headers(result.revision))
    )
  })
}

export const txns: Rows<"txns"> = {
  // The body has room for the largest command, with its values in base64.
  txn: {
    operation: "txn",
    rights: "read",
    idempotent: true,
    maxBodyBytes: 4 * 1024 * 1024,
    maxJsonValues: 32_768,
    serve
  }
}
