/** Creates and revokes tokens on behalf of a caller, and logs who did it. */
import { type AccessRole, type CallOptions, InvalidRequest, NotFound } from "@distkv/core"
import { type Access, denyRole, isSeal } from "@distkv/core/internal"
import { Effect } from "effect"
import { actions, audit } from "./Audit.ts"
import type { Caller } from "./Caller.ts"
import { hashSecret, newSecret } from "./Secrets.ts"

export interface NewToken {
  readonly name: string
  readonly role: AccessRole
  readonly prefixes: ReadonlyArray<string>
  /** Milliseconds of the wall clock. */
  readonly expiresAt: number | null
}

const noNode = new NotFound({ message: "this server has no node of its own, and therefore no tokens" })

const findAccess = ({ backend: { access }, rights }: Caller): Effect.Effect<Access, InvalidRequest | NotFound> =>
  access === undefined ? Effect.fail(denyRole(rights, "admin") ?? noNode) : Effect.succeed(access)

export const createToken = Effect.fnUntraced(function*(caller: Caller, asked: NewToken, options: CallOptions) {
  const { expiresAt, name, prefixes, role } = asked
  const createdAt = Date.now()
  if (expiresAt !== null && expiresAt <= createdAt) {
    const message = `the token must end in the future: this node's clock shows ${new Date(createdAt).toISOString()}`
    return yield* new InvalidRequest({ message })
  }
  const secret = newSecret()
  const token = { name, role, prefixes: [...new Set(prefixes)], hash: hashSecret(secret), createdAt, expiresAt }
  const { tokens } = yield* findAccess(caller)
  const { unconfirmed } = yield* audit(caller, actions.token(name, "created", role), tokens.create(token, options))
  return { secret, token, unconfirmed }
})

export const listTokens = (caller: Caller, options: CallOptions) =>
  Effect.flatMap(findAccess(caller), ({ tokens }) => tokens.list(options))

/** `last` is true if the cluster has no token left. */
export const revokeToken = Effect.fnUntraced(function*(caller: Caller, name: string, options: CallOptions) {
  const { known, tokens } = yield* findAccess(caller)
  const { unconfirmed } = yield* audit(caller, actions.token(name, "revoked"), tokens.revoke(name, options))
  return { unconfirmed, last: known.all().every(isSeal) }
})
