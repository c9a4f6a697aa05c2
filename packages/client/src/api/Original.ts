/** `/key`, as in the original library's example application. */
import { maxTxnOperations } from "@distkv/core/internal/contract"
import { Schema } from "effect"
import { HttpApiEndpoint, HttpApiGroup, HttpApiSchema, OpenApi } from "effect/http-api"
import { idempotency, problem, readFailures, timeout, writeFailures } from "./Fields.ts"

const originalGet = HttpApiEndpoint.get("getOriginal", "/key/:key", {
  params: { key: Schema.String },
  query: timeout,
  success: Schema.Record(Schema.String, Schema.String),
  error: [...readFailures, problem(404)]
})

const originalSet = HttpApiEndpoint.post("setOriginal", "/key", {
  query: timeout,
  headers: idempotency,
  payload: Schema.Record(Schema.String, Schema.String),
  success: HttpApiSchema.Empty(200),
  error: writeFailures
}).annotate(
  OpenApi.Description,
  `Sets all keys of the object, at most ${maxTxnOperations}, atomically. Accepts any content type.`
)

const originalDelete = HttpApiEndpoint.delete("deleteOriginal", "/key/:key", {
  params: { key: Schema.String },
  query: timeout,
  headers: idempotency,
  success: HttpApiSchema.Empty(200),
  error: writeFailures
})

export const Original = HttpApiGroup.make("original").add(originalGet).add(originalSet).add(originalDelete)
