/** `PUT /v1/kv` sets several keys at one revision. Its values are base64, so they can be any bytes. */
import { SetManyJson } from "@distkv/client/internal"
import { InvalidRequest } from "@distkv/core"
import { Effect, Result, Schema } from "effect"
import { jsonAnswer } from "../protocol/Answer.ts"
import { writeOptionsOf } from "../protocol/Parameters.ts"
import { Exchange } from "../serving/Exchange.ts"
import type { RawRow, Serve } from "../serving/Route.ts"

const decode = Schema.decodeUnknownEffect(Schema.fromJsonString(SetManyJson), { onExcessProperty: "error" })

const strict = new TextDecoder("utf-8", { fatal: true })

const entriesOf = (body: Uint8Array) =>
  Effect.try(() => strict.decode(body)).pipe(
    Effect.flatMap(decode),
    Effect.mapError(() =>
      new InvalidRequest({
        message: 'the body is {"entries":[{"key":"…","value":"…"}]}, with keys of 1 to 1,024 bytes and values in base64'
      })
    ),
    Effect.map(({ entries }) => entries.map(({ key, value }) => [key, value] as const))
  )

const serve: Serve = (route, serving, request, response, _path, query, expectsContinue) => {
  const exchange = new Exchange(serving, request, response, route)
  const options = writeOptionsOf(query, request)
  if (Result.isFailure(options)) return exchange.fail(options.failure)
  exchange.withBody(expectsContinue, (body) =>
    exchange.run(() =>
      Effect.gen(function*() {
        const { revision } = yield* serving.kv.setMany(yield* entriesOf(body), options.success)
        return jsonAnswer(`{"revision":"${revision}"}`, serving.view.headers(revision))
      })
    ))
}

/** The body has room for the largest command, with its values in base64. */
export const setMany: RawRow = {
  operation: "set_many",
  rights: "write",
  idempotent: true,
  maxBodyBytes: 4 * 1024 * 1024,
  serve
}
