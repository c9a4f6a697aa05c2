/** `/v1/kv/{key}`: single entries, and setting several at once. */
import { Schema } from "effect"
import { HttpApiEndpoint, HttpApiGroup, HttpApiSchema, OpenApi } from "effect/http-api"
import { DeleteJson, EntryJson, RevisionJson, SetJson, SetManyJson } from "../contract/Wire.ts"
import { count, Flag, idempotency, problem, readFailures, reading, timeout, writeFailures } from "./Fields.ts"

/** The entry still matches `If-None-Match`. */
const unchanged = HttpApiSchema.Empty(304)
const bytes = Schema.Uint8Array.pipe(HttpApiSchema.asUint8Array())
const keyInPath = {
  key: Schema.String.annotate({ description: "1 to 1,024 bytes of UTF-8, with `/` written as `%2F`." })
}
const guard = {
  "if-match": Schema.optionalKey(
    Schema.String.annotate({ description: '"<modRevision>", a list of such tags, or * for any existing entry.' })
  )
}

const get = HttpApiEndpoint.get("get", "/v1/kv/:key", {
  params: keyInPath,
  query: reading,
  headers: {
    accept: Schema.optionalKey(Schema.String),
    "if-none-match": Schema.optionalKey(Schema.String)
  },
  success: [bytes, EntryJson, unchanged],
  error: [...readFailures, problem(404), problem(410)]
}).annotate(
  OpenApi.Description,
  "Returns the bytes of the value or, with `Accept: application/json`, the entry. Both have their own ETag; if it is " +
    "sent in `If-None-Match` and still matches, the status is 304. `atRevision` returns the entry as it was at that " +
    "revision, while the history is kept; otherwise the status is 410."
)

const head = HttpApiEndpoint.head("head", "/v1/kv/:key", {
  params: keyInPath,
  query: reading,
  headers: { "if-none-match": Schema.optionalKey(Schema.String) },
  success: [HttpApiSchema.Empty(200), unchanged],
  error: [...readFailures, problem(404), problem(410)]
}).annotate(OpenApi.Description, "The same as GET, without a body.")

const set = HttpApiEndpoint.put("set", "/v1/kv/:key", {
  params: keyInPath,
  query: {
    ...timeout,
    previous: Schema.optionalKey(Flag),
    ttl: Schema.optionalKey(Schema.String),
    lease: Schema.optionalKey(count("a lease")),
    keepLease: Schema.optionalKey(Flag),
    keepValue: Schema.optionalKey(Flag)
  },
  headers: { ...guard, ...idempotency, "if-none-match": Schema.optionalKey(Schema.String) },
  payload: bytes,
  success: SetJson,
  error: [...writeFailures, problem(404), problem(412), problem(415)]
}).annotate(
  OpenApi.Description,
  "Sets the key to the request body. `If-Match` makes it a compare-and-set; with `If-None-Match: *`, the key must " +
    "not exist. If the condition fails, the status is 412, and the response contains the current entry.\n\n" +
    "The key is deleted after `ttl`, such as `30s`, or with `lease`. `keepLease` keeps the lease or the rest of the " +
    "time that the key has; without any of the three, it has none afterwards. `keepValue` changes only that, and " +
    "needs an empty body."
)

const setMany = HttpApiEndpoint.put("setMany", "/v1/kv", {
  query: timeout,
  headers: idempotency,
  payload: SetManyJson,
  success: RevisionJson,
  error: [...writeFailures, problem(415)]
}).annotate(
  OpenApi.Description,
  "Sets up to 1,000 keys atomically, at one revision. Values are base64. The body can have up to 4 MiB."
)

const remove = HttpApiEndpoint.delete("delete", "/v1/kv/:key", {
  params: keyInPath,
  query: { ...timeout, previous: Schema.optionalKey(Flag) },
  headers: { ...guard, ...idempotency },
  success: DeleteJson,
  error: [...writeFailures, problem(412)]
}).annotate(
  OpenApi.Description,
  "Deletes the key. If it does not exist, `deleted` is false. `previous` returns the deleted entry."
)

export const Entries = HttpApiGroup.make("entries").add(get).add(head).add(set).add(setMany).add(remove)
