/** Answers as data, and how they are written. */
import { type Problem, problemType, retryAfterSeconds } from "@distkv/client/internal"
import type { IncomingMessage, ServerResponse } from "node:http"
import { findSecret } from "../../access/Secrets.ts"
import { type HeaderLines, type Heads, pairsOf } from "./Head.ts"

export interface Answer {
  readonly status: number
  readonly headers: HeaderLines
  /** Null if the status has no content. */
  readonly body: string | Uint8Array | null
}

const closing: HeaderLines = "Connection: close\r\n"

/** Caches may store answers, but must revalidate them before each use. */
export const noCache: HeaderLines = "Cache-Control: no-cache\r\n"

/** The first headers of a success with JSON. */
export const jsonHeaders: HeaderLines = `Content-Type: application/json\r\n${noCache}`

/** A success with JSON. */
export const jsonAnswer = (body: string, headers: HeaderLines): Answer => ({
  status: 200,
  headers: jsonHeaders + headers,
  body
})

/** The error is named only if the request had a token (RFC 6750 §3.1). */
const challengeFor = (request: IncomingMessage | undefined): HeaderLines =>
  `WWW-Authenticate: Bearer realm="distkv"${
    findSecret(request?.headers.authorization) === undefined ? "" : ', error="invalid_token"'
  }\r\n`

/** A failure. */
export const problemAnswer = (problem: Problem, headers: HeaderLines = "", request?: IncomingMessage): Answer => {
  const { body, close, retryAfterMs, status } = problem
  const retry = retryAfterMs === null ? "" : `Retry-After: ${retryAfterSeconds(retryAfterMs)}\r\n`
  const challenge = status === 401 ? challengeFor(request) : ""
  const last = close && !headers.includes(closing) ? closing : ""
  const lines = `Content-Type: ${problemType}\r\n${noCache}${headers}${challenge}${retry}${last}`
  return { status, headers: lines, body }
}

/**
 * Bodies up to this size are written as Latin-1 text. Node writes text together with the head, but bytes separately,
 * which costs more than the rest of a small read.
 */
const maxJoinedBytes = 16 * 1024

/**
 * Writes an answer, and closes the connection after it if `close` is true. Node omits the body for `HEAD`. With the
 * `heads` of the server, the head of a success costs less.
 */
export const writeAnswer = (response: ServerResponse, answer: Answer, close: boolean, heads?: Heads): void => {
  const { body, headers, status } = answer
  const lines = body === null
    ? headers
    : `${headers}Content-Length: ${typeof body === "string" ? Buffer.byteLength(body) : body.byteLength}\r\n`
  if (heads !== undefined && status === 200 && body !== null && !close) heads.writeOk(response, lines)
  else response.writeHead(status, pairsOf(close && !lines.includes(closing) ? lines + closing : lines))
  if (body === null) response.end()
  else if (typeof body === "string" || body.byteLength > maxJoinedBytes) response.end(body)
  else response.end(Buffer.from(body.buffer, body.byteOffset, body.byteLength).toString("latin1"), "latin1")
}
