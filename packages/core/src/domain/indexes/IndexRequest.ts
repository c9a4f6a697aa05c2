/**
 * The txn that inspects, declares or drops indexes. It has this field and no other. Only collections and the command
 * line send it, so the public types of the service and of a txn gain no member.
 */
import { Schema } from "effect"
import { Key } from "../Entry.ts"
import { Bound } from "../KeyRange.ts"
import { IndexSpec, type IndexStatus } from "./Definition.ts"

export const IndexRequest = Schema.Union([
  Schema.Struct({ action: Schema.Literal("inspect"), prefix: Bound }),
  Schema.Struct({ action: Schema.Literal("declare"), ...IndexSpec.fields }),
  Schema.Struct({ action: Schema.Literal("drop"), prefix: Key, id: Schema.Int.check(Schema.isGreaterThan(0)) })
])
export type IndexRequest = typeof IndexRequest.Type

/** The request in a txn. Before the txn is checked, it may be anything. */
export const findIndexRequest = (txn: object): IndexRequest | undefined =>
  (txn as { readonly index?: IndexRequest }).index

/** In the result of such a txn: the indexes whose prefixes begin with that of the request, after its change. */
export const findIndexStatuses = (result: object): ReadonlyArray<IndexStatus> | undefined =>
  (result as { readonly indexes?: ReadonlyArray<IndexStatus> }).indexes
