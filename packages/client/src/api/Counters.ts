/** `/v1/increment`: atomic counters. */
import { Key } from "@distkv/core/internal/contract"
import { Schema } from "effect"
import { HttpApiEndpoint, HttpApiGroup, OpenApi } from "effect/http-api"
import { IncrementJson } from "../contract/TxnWire.ts"
import { RevisionText } from "../contract/Wire.ts"
import { idempotency, problem, timeout, writeFailures } from "./Fields.ts"

const increment = HttpApiEndpoint.post("increment", "/v1/increment", {
  query: timeout,
  headers: idempotency,
  payload: Schema.Struct({ key: Key, ...IncrementJson.fields }),
  success: Schema.Struct({ value: Schema.Int, endsInMs: Schema.NullOr(Schema.Int), revision: RevisionText }),
  error: [...writeFailures, problem(415)]
}).annotate(
  OpenApi.Description,
  "Adds `by` (default: 1) to a counter atomically, and returns the new value. A counter begins at 0. With `window`, it " +
    "ends that long after its first increment, and `endsInMs` is the time left. The status is 400 if the value or " +
    "the sum is not a whole number between -(2^53 - 1) and 2^53 - 1."
)

export const Counters = HttpApiGroup.make("counters").add(increment)
