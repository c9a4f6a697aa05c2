/** `/v1/txn`: transactions. */
import { HttpApiEndpoint, HttpApiGroup, OpenApi } from "effect/http-api"
import { TxnJson, TxnResultJson } from "../contract/TxnWire.ts"
import { idempotency, problem, timeout, writeFailures } from "./Fields.ts"

const txn = HttpApiEndpoint.post("txn", "/v1/txn", {
  query: timeout,
  headers: idempotency,
  payload: TxnJson,
  success: TxnResultJson,
  error: [...writeFailures, problem(404), problem(412), problem(415)]
}).annotate(
  OpenApi.Description,
  "Executes the operations of `then` if all guards in `if` hold, otherwise those of `else`: atomically, in their " +
    "order, and at one revision. Values are base64. There are at most 1,000 guards, and 1,000 operations in a branch. " +
    "Together, they return at most 16 MiB, and read, count and delete at most 10,000 entries. Each key is changed " +
    "only once. If an operation cannot be done, the call fails and changes nothing.\n\n" +
    "A `set` has the options of `PUT /v1/kv/{key}`: `previous`, `ttl`, `lease`, `keepLease` and `keepValue`, the last " +
    "with an empty value. With an empty value and `increment`, which may have `by` and `window`, it adds to a counter, " +
    "and its response has `value` and `endsInMs`.\n\n" +
    "`responses` has one element for each operation of the executed branch. For a `get`, it is the entry, or null."
)

export const Txns = HttpApiGroup.make("txns").add(txn)
