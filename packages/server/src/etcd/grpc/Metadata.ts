/** gRPC's headers and trailers. */
import type { IncomingHttpHeaders, OutgoingHttpHeaders } from "node:http2"
import { findSecret } from "../../access/Secrets.ts"
import type { Status } from "../calls/Status.ts"
import type { Arrival } from "../calls/Wire.ts"

const unitMs: Readonly<Record<string, number>> = { H: 3_600_000, M: 60_000, S: 1000, m: 1, u: 1e-3, n: 1e-6 }

/** `grpc-timeout` in milliseconds. A malformed one counts as none. */
export const parseTimeout = (text: unknown): number =>
  typeof text === "string" && /^\d{1,8}[HMSmun]$/.test(text)
    ? Number(text.slice(0, -1)) * unitMs[text.at(-1)!]!
    : Infinity

/** etcd's clients send the secret alone. Like etcd, the node also takes it from `authorization`. */
export const findToken = (token: unknown, authorization: string | undefined): string | undefined => {
  // A client that repeats a call after `Authenticate` adds the new token to the old one.
  if (typeof token === "string" && token !== "") return token.slice(token.lastIndexOf(",") + 1).trimStart()
  return findSecret(authorization) ?? findSecret(authorization && `Bearer ${authorization}`)
}

/** A call keeps its arrival, and no pool counts that. A header of this length is neither a token nor a trace. */
const shorten = <A>(header: A): A | string => typeof header === "string" && header.length > 1024 ? "-" : header

export const readArrival = (connection: object, headers: IncomingHttpHeaders): Arrival => ({
  connection,
  secret: shorten(findToken(headers["token"], headers.authorization)),
  timeoutMs: parseTimeout(headers["grpc-timeout"]),
  requiresLeader: typeof headers["hasleader"] === "string" && headers["hasleader"].startsWith("true"),
  traceparent: shorten(headers["traceparent"])
})

/** Clients limit the size of trailers, and a message may quote a key. */
const maxMessageLength = 1024

/** Only `%` and bytes outside printable ASCII are escaped: some clients compare the text without decoding it. */
export const escapeMessage = (message: string): string =>
  message.slice(0, maxMessageLength).replace(
    /[^ -$&-~]+/g,
    (run) => Buffer.from(run).toString("hex").toUpperCase().replace(/../g, "%$&")
  )

export const writeStatus = ({ code, message }: Status): OutgoingHttpHeaders =>
  code === 0 ? { "grpc-status": "0" } : { "grpc-status": String(code), "grpc-message": escapeMessage(message) }
