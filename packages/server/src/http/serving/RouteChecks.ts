/** Refuses requests that do not fit the row of their route, before the route runs. */
import { idempotencyHeader, scanJson } from "@distkv/client/internal"
import { InvalidRequest } from "@distkv/core"
import type { IncomingMessage } from "node:http"
import { isPlain, type Refusal } from "../protocol/Codings.ts"
import type { Query } from "../protocol/RequestTarget.ts"
import type { Route } from "./Route.ts"

const keyless = {
  error: new InvalidRequest({ message: "Idempotency-Key is only supported for writes of entries and leases" })
}
const untagged = {
  error: new InvalidRequest({
    message: "If-Match and If-None-Match: * are only supported for single entries under /v1/kv"
  }),
  status: 412
}
const encoded = {
  error: new InvalidRequest({ message: "Content-Encoding is not supported: send the content as it is" }),
  status: 415
}
const noJson = { error: new InvalidRequest({ message: "the Content-Type must be application/json" }), status: 415 }

/** Returns the reason why a request does not fit its route, or undefined. */
export const refuseByRoute = (
  route: Route,
  { headers, method }: IncomingMessage,
  path: string,
  query: Query
): Refusal | undefined => {
  if (!route.isIdempotent && headers[idempotencyHeader] !== undefined) return keyless
  // Only single entries have entity tags, so a write elsewhere cannot meet the precondition. A read ignores it.
  const isRead = method === "GET" || method === "HEAD"
  if (!route.hasPreconditions && !isRead && (headers["if-match"] !== undefined || headers["if-none-match"] === "*")) {
    return untagged
  }
  if (!isRead && !isPlain(headers["content-encoding"])) return encoded
  if (route.isJson && !isJson(headers["content-type"])) return noJson
  return route.hasParameters || query.size === 0
    ? undefined
    : { error: new InvalidRequest({ message: `${path} takes no parameters` }) }
}

/** Accepts only JSON in UTF-8. Of its parameters, only a charset means anything (RFC 8259 §11). */
const isJson = (type: string | undefined): boolean => {
  if (type === undefined) return false
  const [essence = "", ...parameters] = type.toLowerCase().split(";").map((part) => part.trim())
  return essence === "application/json" &&
    parameters.every((parameter) => !parameter.startsWith("charset=") || /^charset=("?)utf-8\1$/.test(parameter))
}

/** Valid bodies are half as deep. */
const maxJsonDepth = 8

/** Bounds the work of decoding before it begins: it grows with the number of values, not with the bytes. */
export const refuseJson = ({ maxJsonValues }: Route, body: Uint8Array): InvalidRequest | undefined =>
  maxJsonValues === null || body.length === 0
    ? undefined
    : scanJson(body, { depth: maxJsonDepth, values: maxJsonValues })
