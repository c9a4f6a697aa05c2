/** Access tokens as the cluster keeps them: by their hashes. The secrets never reach a log or a disk. */
import { Schema } from "effect"
import { Key } from "./Entry.ts"
import { AccessRole, maxPrefixes } from "./Rights.ts"

export const maxTokens = 1024

export const tokenNameRule = "1 to 64 letters, digits, dots, hyphens or underscores, beginning with a letter or digit"

export const TokenName = Schema.String.check(
  Schema.isPattern(/^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$/, { expected: tokenNameRule })
)

/** Milliseconds since 1970, up to the end of the year 9999. */
const Time = Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 253_402_300_799_999 }))

const hashPattern = /^[0-9a-f]{64}$/

/** True if the id of a credential is a token's hash, and not a key's fingerprint. */
export const isTokenHash = (credential: string): boolean => hashPattern.test(credential)

export const Token = Schema.Struct({
  name: TokenName,
  /** The SHA-256 of the secret, in hexadecimal. */
  hash: Schema.String.check(Schema.isPattern(hashPattern)),
  role: AccessRole,
  prefixes: Schema.Array(Key).check(Schema.isMaxLength(maxPrefixes)),
  createdAt: Time,
  /** Each server compares it with its own wall clock. The replicated state never does. */
  expiresAt: Schema.NullOr(Time)
})
export type Token = typeof Token.Type

/**
 * A hidden token that the first revocation creates. Servers admit callers without a token only while the cluster has
 * none, so it keeps them out. It has expired, and no secret has its hash.
 */
export const seal: Token = {
  name: "distkv.keeps-loopback-closed",
  hash: "0".repeat(64),
  role: "read",
  prefixes: [],
  createdAt: 1,
  expiresAt: 1
}

export const isSeal = ({ hash }: Token): boolean => hash === seal.hash

export const isToken = Schema.is(Token)
export const isTokenName = Schema.is(TokenName)
