/** Explains why a connection has failed. */
import { Forbidden, isError } from "@distkv/core/internal/contract"
import { Unreachable } from "../calls/Unreachable.ts"
import type { Endpoint } from "./Endpoint.ts"
import { tlsFailureOf } from "./TlsFailures.ts"

const noAnswer = "the machine cannot be reached: check the endpoint, the network and its firewall"

const reasons: ReadonlyMap<string, string> = new Map([
  ["ECONNREFUSED", "nothing listens there: start a node, or correct the endpoint"],
  ["ECONNRESET", "the connection was closed by the other side"],
  ["EPIPE", "the connection was closed by the other side"],
  ["ENOTFOUND", "the name is unknown: correct the endpoint"],
  ["EAI_AGAIN", "the name could not be looked up: check the DNS server"],
  ["EHOSTUNREACH", noAnswer],
  ["ENETUNREACH", noAnswer],
  ["ETIMEDOUT", noAnswer]
])

/** Node's HTTP parser has codes that begin with `HPE_`. */
const notHttp = "the answer is not HTTP: give the node's HTTP port (11000 by default), not its port for other nodes"

/** The code stays in the text, since people search for it. */
const describeCode = (code: string): string => {
  const reason = code.startsWith("HPE_") ? notHttp : reasons.get(code)
  return reason === undefined ? code : `${reason} (${code})`
}

/** The innermost cause. The errors around it only say that something failed. */
export const describeCause = (thrown: unknown): string => {
  if (!isError(thrown)) return String(thrown)
  if (thrown.cause !== undefined) return describeCause(thrown.cause)
  // The system's codes are clearer than its messages.
  return tlsFailureOf(thrown) ??
    ("code" in thrown && typeof thrown.code === "string" ? describeCode(thrown.code) : thrown.message)
}

/** `Forbidden` if the node has refused the SSH key. */
export const explainLoss = ({ route, url }: Endpoint, cause: unknown): Forbidden | Unreachable => {
  // The origin has no password.
  const proxy = route.proxy === undefined ? "" : `, through the proxy ${URL.parse(route.proxy)?.origin ?? "(invalid)"}`
  const message = `${url}${proxy}: ${describeCause(cause)}`
  return cause instanceof Forbidden ? new Forbidden({ message }) : new Unreachable({ message })
}
