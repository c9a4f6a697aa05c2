/** `/v1/tokens` and `/v1/whoami`: who may call. */
import { TokenName } from "@distkv/core/internal/contract"
import { HttpApiEndpoint, HttpApiGroup, OpenApi } from "effect/http-api"
import { CallerJson, CreatedTokenJson, NewTokenJson, RevokedTokenJson, TokensJson } from "../contract/TokenWire.ts"
import { problem, readFailures, timeout, writeFailures } from "./Fields.ts"

const create = HttpApiEndpoint.post("createToken", "/v1/tokens", {
  query: timeout,
  payload: NewTokenJson,
  success: CreatedTokenJson,
  error: [...writeFailures, problem(415)]
}).annotate(
  OpenApi.Description,
  "Creates a token. Only this answer has its secret. If the name is taken, the status is 409."
)

const list = HttpApiEndpoint.get("listTokens", "/v1/tokens", {
  query: timeout,
  success: TokensJson,
  error: readFailures
}).annotate(OpenApi.Description, "Lists the tokens, including expired ones.")

const revoke = HttpApiEndpoint.delete("revokeToken", "/v1/tokens/:name", {
  params: { name: TokenName },
  query: timeout,
  success: RevokedTokenJson,
  error: [...writeFailures, problem(404)]
}).annotate(OpenApi.Description, "Revokes a token. Waits until all live members refuse it, and names the others.")

const whoami = HttpApiEndpoint.get("whoami", "/v1/whoami", {
  query: timeout,
  success: CallerJson,
  error: readFailures
}).annotate(OpenApi.Description, "Returns the caller's own name, role and prefixes.")

export const Tokens = HttpApiGroup.make("tokens").add(create).add(list).add(revoke).add(whoami)
