/** `/v1/txn`: transactions. It reads the request itself, because compare-and-set loops call it often. */
import { parseTxn, txnResultText } from "@distkv/client/internal"
import { InvalidRequest, type Txn, type TxnResult } from "@distkv/core"
import { Result } from "effect"
import { jsonAnswer } from "../protocol/Answer.ts"
import { writeOptionsOf } from "../protocol/Parameters.ts"
import { Exchange, tooManyReplies } from "../serving/Exchange.ts"
import type { Rows, Serve } from "../serving/Route.ts"

const strict = new TextDecoder("utf-8", { fatal: true })

const textOf = (body: Uint8Array) =>
  Result.try({
    try: () => strict.decode(body),
    catch: () => new InvalidRequest({ message: "the body must be JSON in UTF-8" })
  })

const onlyReads = (txn: Txn): boolean =>
  [...txn.then ?? [], ...txn.else ?? []].every((op) => "get" in op || "list" in op)

const serve: Serve = (route, serving, request, response, _path, query, expectsContinue) => {
  const exchange = new Exchange(serving, request, response, route)
  const options = writeOptionsOf(query, request)
  if (Result.isFailure(options)) return exchange.fail(options.failure)
  exchange.withBody(expectsContinue, (body) => {
    const txn = Result.flatMap(textOf(body), parseTxn)
    if (Result.isFailure(txn)) return exchange.fail(txn.failure)
    exchange.begin<TxnResult>(
      (done) => exchange.runner.hot.txn(txn.success, options.success, done),
      (result) => {
        const { replies, view } = serving
        const text = txnResultText(result)
        // Only a read can still be refused. The exchange then drops the answer.
        if (replies.untaken > 0 && !replies.hasRoomFor(text.length) && onlyReads(txn.success)) {
          exchange.fail(tooManyReplies())
        }
        return jsonAnswer(text, view.headers(result.revision))
      }
    )
  })
}

export const txns: Rows<"txns"> = {
  // The body has room for the largest command, with its values in base64.
  txn: { operation: "txn", rights: "read", idempotent: true, maxBodyBytes: 4 * 1024 * 1024, serve }
}
