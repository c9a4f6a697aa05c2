/** `/v1/kv`: listing and deleting ranges of entries. */
import { Schema } from "effect"
import { HttpApiEndpoint, HttpApiGroup, OpenApi } from "effect/http-api"
import { DeleteRangeJson, ListJson } from "../contract/Wire.ts"
import { Flag, idempotency, integer, problem, readFailures, reading, timeout, writeFailures } from "./Fields.ts"

const list = HttpApiEndpoint.get("list", "/v1/kv", {
  query: {
    ...reading,
    prefix: Schema.optionalKey(Schema.String),
    from: Schema.optionalKey(Schema.String),
    to: Schema.optionalKey(Schema.String),
    after: Schema.optionalKey(Schema.String),
    limit: Schema.optionalKey(integer("a number of entries")),
    keysOnly: Schema.optionalKey(Flag),
    reverse: Schema.optionalKey(Flag),
    count: Schema.optionalKey(Flag)
  },
  success: ListJson,
  error: [...readFailures, problem(410)]
}).annotate(
  OpenApi.Description,
  "Lists entries in the byte order of their keys: those that begin with `prefix`, or from `from` (inclusive) to `to` " +
    "(exclusive). A page is consistent, and ends after `limit` entries (default 1,000, maximum 10,000) or 4 MiB. For " +
    "the next page, set `after` to the last key of this one. `count` adds the number of entries in the whole range.\n\n" +
    "With `Accept: application/x-ndjson`, the response has all entries of the range at one revision, one JSON object " +
    'per line. It ends with the line `{"revision","count"}`; if that is missing, the response is incomplete. `limit` ' +
    "and `count` are then not allowed."
)

const deleteRange = HttpApiEndpoint.delete("deleteRange", "/v1/kv", {
  query: {
    ...timeout,
    prefix: Schema.optionalKey(Schema.String),
    from: Schema.optionalKey(Schema.String),
    to: Schema.optionalKey(Schema.String),
    all: Schema.optionalKey(Schema.Literal("true")),
    limit: Schema.optionalKey(integer("a number of entries"))
  },
  headers: idempotency,
  success: DeleteRangeJson,
  error: writeFailures
}).annotate(
  OpenApi.Description,
  "Deletes all entries with a prefix, between `from` and `to`, or (`all=true`) in the store, at one revision. If " +
    "there are more than 10,000, nothing is deleted. With `limit` (1 to 10,000), only the first entries are deleted, " +
    "and `more` tells whether others are left: repeat the call until it is false."
)

export const Ranges = HttpApiGroup.make("ranges").add(list).add(deleteRange)
