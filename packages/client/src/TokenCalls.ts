/** The calls under `/v1/tokens`, and `/v1/whoami`. */
import {
  type AccessRole,
  type CallOptions,
  InvalidRequest,
  isTokenName,
  type ServiceError,
  tokenNameRule,
  Unauthorized
} from "@distkv/core/internal/contract"
import { Effect, Redacted, type Schema } from "effect"
import type { Unreachable } from "./calls/Unreachable.ts"
import type { HttpCall } from "./connections/Pool.ts"
import { CallerJson, CreatedTokenJson, RevokedTokenJson, type TokenJson, TokensJson } from "./contract/TokenWire.ts"
import { type Asker, decodeJson, type Operation, perform, timed } from "./http/Operation.ts"

/** The name and rights of an access token to create. */
export interface NewToken {
  readonly name: string
  readonly role: AccessRole
  /** Default: all keys. */
  readonly prefixes?: ReadonlyArray<string> | undefined
  readonly expiresAt?: Date | undefined
}

/** A new access token, with its secret. */
export interface CreatedToken extends Omit<typeof CreatedTokenJson.Type, "token"> {
  /** The secret. It cannot be read again. */
  readonly token: Redacted.Redacted
}

type Reply<A> = Effect.Effect<A, ServiceError | Unreachable>

/** All calls but `whoami` need the role `admin`. */
export interface TokenClient {
  readonly create: (token: NewToken, options?: CallOptions) => Reply<CreatedToken>
  readonly list: (options?: CallOptions) => Reply<ReadonlyArray<TokenJson>>
  /** Waits until all live members refuse the token, and names the others. */
  readonly revoke: (name: string, options?: CallOptions) => Reply<typeof RevokedTokenJson.Type>
  /** The rights of this client. */
  readonly whoami: (options?: CallOptions) => Reply<typeof CallerJson.Type>
}

const invalid = (message: string) => Effect.fail(new InvalidRequest({ message }))

export const tokenCalls = (asker: Asker): TokenClient => {
  const ask = <S extends Schema.ConstraintDecoder<unknown>>(schema: S, call: HttpCall, options: CallOptions = {}) => {
    const kind = call.method === "GET" ? "read" : "write"
    const operation: Operation<S["Type"]> = { kind, call: timed(call), decode: decodeJson(schema) }
    return Effect.mapError(
      perform(asker, () => operation, options.timeout),
      (error) =>
        error._tag === "Forbidden" && error.denied !== undefined ? new Unauthorized({ message: error.message }) : error
    )
  }
  return {
    create: (token, options) => {
      // JSON has null for an invalid date, and such a token would never end.
      if (Number.isNaN(token.expiresAt?.valueOf())) return invalid("the end of the token is not a valid date")
      const content = { headers: { "content-type": "application/json" }, body: JSON.stringify(token) }
      return Effect.map(
        ask(CreatedTokenJson, { method: "POST", target: "/v1/tokens", ...content }, options),
        (created) => ({ ...created, token: Redacted.make(created.token) })
      )
    },
    list: (options) =>
      Effect.map(ask(TokensJson, { method: "GET", target: "/v1/tokens" }, options), ({ tokens }) => tokens),
    revoke: (name, options) =>
      isTokenName(name)
        ? ask(RevokedTokenJson, { method: "DELETE", target: `/v1/tokens/${name}` }, options)
        : invalid(`the name of a token must have ${tokenNameRule}`),
    whoami: (options) => ask(CallerJson, { method: "GET", target: "/v1/whoami" }, options)
  }
}
