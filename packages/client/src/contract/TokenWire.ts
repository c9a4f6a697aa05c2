/** The JSON shapes of tokens. Times are written as in RFC 3339. */
import { AccessRole, NodeId, type Rights, type Token, TokenName } from "@distkv/core/internal/contract"
import { Schema } from "effect"

/** `Date.parse` alone would accept local times, and the 30th of February. */
export const isTimeText = (text: string): boolean => {
  const day = /^(\d{4}-\d\d-\d\d)T\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)$/.exec(text)?.[1]
  return day !== undefined && !Number.isNaN(Date.parse(text)) && new Date(day).toISOString().startsWith(day)
}

const TimeText = Schema.String.check(
  Schema.makeFilter((text: string) => isTimeText(text) || "a time must be written like 2030-01-31T12:00:00Z")
)

const Prefixes = Schema.Array(Schema.String).annotate({ description: "Without any, all keys are allowed." })

const rights = { role: AccessRole, prefixes: Prefixes, expiresAt: Schema.NullOr(TimeText) }

const unconfirmed = Schema.Array(NodeId).annotate({ description: "The members that may not have the change yet." })

export const NewTokenJson = Schema.Struct({
  name: TokenName,
  role: AccessRole,
  prefixes: Schema.optionalKey(Prefixes),
  expiresAt: Schema.optionalKey(rights.expiresAt)
})

export const TokenJson = Schema.Struct({ name: TokenName, ...rights, createdAt: TimeText })
export type TokenJson = typeof TokenJson.Type

export const TokensJson = Schema.Struct({ tokens: Schema.Array(TokenJson) })

export const CreatedTokenJson = Schema.Struct({ token: Schema.String, ...TokenJson.fields, unconfirmed })

export const RevokedTokenJson = Schema.Struct({
  name: TokenName,
  unconfirmed,
  last: Schema.Boolean.annotate({ description: "The cluster has no tokens any more." })
})

/** Where a caller's rights come from. */
export const Via = Schema.Literals(["token", "operator", "ssh", "loopback"])
export type Via = typeof Via.Type

export const CallerJson = Schema.Struct({ name: Schema.String, ...rights, via: Via })

/** A token without its hash. */
export const tokenJson = (token: Rights & Pick<Token, "createdAt" | "expiresAt">): TokenJson => ({
  name: token.name,
  role: token.role,
  prefixes: token.prefixes,
  createdAt: new Date(token.createdAt).toISOString(),
  expiresAt: token.expiresAt === null ? null : new Date(token.expiresAt).toISOString()
})
