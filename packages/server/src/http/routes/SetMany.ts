/** `PUT /v1/kv` sets several keys at one revision. Its values are base64, so they can be any bytes. */
import { parseSetMany } from "@distkv/client/internal"
import { Effect, Result } from "effect"
import { jsonAnswer } from "../protocol/Answer.ts"
import { writeOptionsOf } from "../protocol/Parameters.ts"
import { decodeText } from "../protocol/RequestBody.ts"
import type { RawRow, Serve } from "../serving/Route.ts"

const serve: Serve = (exchange, _target, query) => {
  const { request, serving } = exchange
  const options = writeOptionsOf(query, request)
  if (Result.isFailure(options)) return exchange.fail(options.failure)
  exchange.withBody((body) =>
    exchange.run(() =>
      Effect.gen(function*() {
        const entries = yield* Effect.fromResult(Result.flatMap(decodeText(body), parseSetMany))
        const { revision } = yield* serving.kv.setMany(entries, options.success)
        return jsonAnswer(`{"revision":"${revision}"}`, serving.view.headers(revision))
      })
    )
  )
}

/** The body has room for the largest command, with its values in base64. */
export const setMany: RawRow = {
  operation: "set_many",
  rights: "write",
  idempotent: true,
  maxBodyBytes: 4 * 1024 * 1024,
  serve
}
