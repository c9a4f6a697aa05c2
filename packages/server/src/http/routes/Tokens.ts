/** `/v1/tokens` and `/v1/whoami`. */
import { tokenJson } from "@distkv/client/internal"
import { Effect } from "effect"
import { createToken, listTokens, revokeToken } from "../../access/TokenAdministration.ts"
import type { Answer } from "../protocol/Answer.ts"
import type { Rows } from "../serving/Route.ts"
import type { Serving } from "../serving/Serving.ts"

const answer = ({ view }: Serving, json: unknown): Answer => ({
  status: 200,
  headers: `Content-Type: application/json\r\nCache-Control: no-store\r\n${view.headers()}`,
  body: JSON.stringify(json)
})

export const tokens: Rows<"tokens"> = {
  createToken: {
    operation: "token",
    rights: "admin",
    call: (serving, { payload: { expiresAt: end, name, prefixes = [], role }, query }) => {
      const expiresAt = end === undefined || end === null ? null : Date.parse(end)
      return Effect.map(
        createToken(serving.caller, { name, role, prefixes, expiresAt }, query),
        ({ secret, token, unconfirmed }) => answer(serving, { token: secret, ...tokenJson(token), unconfirmed })
      )
    }
  },
  listTokens: {
    operation: "token",
    rights: "admin",
    call: (serving, { query }) =>
      Effect.map(listTokens(serving.caller, query), (all) => answer(serving, { tokens: all.map(tokenJson) }))
  },
  revokeToken: {
    operation: "token",
    rights: "admin",
    call: (serving, { params: { name }, query }) =>
      Effect.map(revokeToken(serving.caller, name, query), (revoked) => answer(serving, { name, ...revoked }))
  },
  whoami: {
    operation: "other",
    rights: "read",
    local: true,
    call: (serving) =>
      Effect.sync(() => {
        const { expiresAt, rights: { name, prefixes, role }, via: source } = serving.caller
        const via = source === "certificate" ? "token" : source
        return answer(serving, { name, role, prefixes, via, expiresAt: expiresAt && new Date(expiresAt) })
      })
  }
}
