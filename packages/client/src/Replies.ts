/** Writes request targets and decodes replies, for all calls over HTTP. */
import { type IdempotencyKey, OutcomeUnknown } from "@distkv/core/internal/contract"
import { Effect, Schema } from "effect"
import type { ClientError } from "./DistKvClient.ts"
import { type Kind, Unreachable } from "./Endpoints.ts"
import type { Reply } from "./exchange.ts"

export type Query = Readonly<Record<string, string | number | boolean | undefined>>

export const withQuery = (path: string, query: Query): string => {
  const parts: Array<string> = []
  for (const [name, value] of Object.entries(query)) {
    if (value !== undefined) parts.push(`${name}=${encodeURIComponent(String(value))}`)
  }
  return parts.length === 0 ? path : `${path}?${parts.join("&")}`
}

const decoder = new TextDecoder()

export const decodeBody = <S extends Schema.ConstraintDecoder<unknown>>(kind: Kind, schema: S, reply: Reply) =>
  Effect.mapError(
    Schema.decodeUnknownEffect(Schema.fromJsonString(schema))(decoder.decode(reply.body)),
    (issue) => unreadable(kind, issue.message)
  )

/** The error for a success whose content cannot be decoded: the call took effect, but its result is lost. */
export const unreadable = (kind: Kind, detail: string): ClientError => {
  const message = `the reply does not come from a distkv node: ${detail}`
  return kind === "write" ? new OutcomeUnknown({ message }) : new Unreachable({ message })
}

/** A write with an idempotency key may be repeated. */
export const kindOf = (idempotencyKey: IdempotencyKey | undefined): Kind =>
  idempotencyKey === undefined ? "write" : "keyed"
