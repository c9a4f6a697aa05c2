/** Explains why a connection has failed. */
import { Forbidden, isError } from "@distkv/core/internal/contract"
import { Unreachable } from "../calls/Unreachable.ts"
import type { Endpoint } from "./Endpoint.ts"
import { tlsFailureOf } from "./TlsFailures.ts"

/** The innermost cause. The errors around it only say that something failed. */
export const describeCause = (thrown: unknown): string => {
  if (!isError(thrown)) return String(thrown)
  if (thrown.cause !== undefined) return describeCause(thrown.cause)
  // The system's codes are clearer than its messages.
  return tlsFailureOf(thrown) ?? ("code" in thrown && typeof thrown.code === "string" ? thrown.code : thrown.message)
}

/** `Forbidden` if the node has refused the SSH key. */
export const explainLoss = ({ route, url }: Endpoint, cause: unknown): Forbidden | Unreachable => {
  // The origin has no password.
  const proxy = route.proxy === undefined ? "" : `, through the proxy ${URL.parse(route.proxy)?.origin ?? "(invalid)"}`
  const message = `${url}${proxy}: ${describeCause(cause)}`
  return cause instanceof Forbidden ? new Forbidden({ message }) : new Unreachable({ message })
}
