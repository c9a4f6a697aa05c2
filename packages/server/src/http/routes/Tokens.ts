/** `/v1/tokens` and `/v1/whoami`. */
import { tokenJson } from "@distkv/client/internal"
import { InvalidRequest, NotFound } from "@distkv/core"
import { type Access, accessOf } from "@distkv/core/internal"
import { Effect } from "effect"
import { hashOf, newSecret } from "../access/Secrets.ts"
import type { Answer } from "../protocol/Answer.ts"
import type { Rows } from "../serving/Route.ts"
import type { Serving } from "../serving/Serving.ts"

const tokensOf = ({ kv }: Serving): Effect.Effect<Access["tokens"], NotFound> => {
  const access = accessOf(kv)
  return access === undefined
    ? Effect.fail(new NotFound({ message: "this server has no node of its own, and therefore no tokens" }))
    : Effect.succeed(access.tokens)
}

const answer = ({ view }: Serving, json: unknown): Answer => ({
  status: 200,
  headers: `Content-Type: application/json\r\nCache-Control: no-store\r\n${view.headers()}`,
  body: JSON.stringify(json)
})

const log = ({ caller }: Serving, what: string): Effect.Effect<void> =>
  Effect.logInfo(`${what} by ${JSON.stringify(caller.rights.name)} (${caller.via})`)

export const tokens: Rows<"tokens"> = {
  createToken: {
    operation: "token",
    rights: "admin",
    call: Effect.fnUntraced(function*(serving, { payload: { expiresAt: end, name, prefixes = [], role }, query }) {
      const createdAt = Date.now()
      const expiresAt = end === undefined || end === null ? null : Date.parse(end)
      if (expiresAt !== null && expiresAt <= createdAt) {
        const message = `the token must end in the future: this node's clock shows ${new Date(createdAt).toISOString()}`
        return yield* new InvalidRequest({ message })
      }
      const secret = newSecret()
      const token = { name, role, prefixes: [...new Set(prefixes)], hash: hashOf(secret), createdAt, expiresAt }
      const { unconfirmed } = yield* (yield* tokensOf(serving)).create(token, query)
      yield* log(serving, `the token ${name} with the role ${role} was created`)
      return answer(serving, { token: secret, ...tokenJson(token), unconfirmed })
    })
  },
  listTokens: {
    operation: "token",
    rights: "admin",
    large: true,
    call: Effect.fnUntraced(function*(serving, { query }) {
      const all = yield* (yield* tokensOf(serving)).list(query)
      return answer(serving, { tokens: all.map(tokenJson) })
    })
  },
  revokeToken: {
    operation: "token",
    rights: "admin",
    call: Effect.fnUntraced(function*(serving, { params: { name }, query }) {
      const { unconfirmed } = yield* (yield* tokensOf(serving)).revoke(name, query)
      yield* log(serving, `the token ${name} was revoked`)
      return answer(serving, { name, unconfirmed, last: accessOf(serving.kv)?.known.isEmpty === true })
    })
  },
  whoami: {
    operation: "other",
    rights: "read",
    local: true,
    call: (serving) =>
      Effect.sync(() => {
        const { expiresAt, rights: { name, prefixes, role }, via } = serving.caller
        return answer(serving, { name, role, prefixes, via, expiresAt: expiresAt && new Date(expiresAt) })
      })
  }
}
