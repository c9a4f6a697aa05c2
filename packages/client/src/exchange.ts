/** One HTTP request to one endpoint. If it fails, the error says whether the request may have been sent. */
import { Forbidden } from "@distkv/core/internal/contract"
import { Duration, Effect } from "effect"
import type { IncomingMessage } from "node:http"
import { buffer } from "node:stream/consumers"
import { type Endpoint, requestTo } from "./connections/Endpoint.ts"
import { tlsFailureOf } from "./connections/TlsFailures.ts"
import { proxyOf } from "./Proxy.ts"
import { inRequestSpan, traceHeaders } from "./Tracing.ts"

/** A request to one endpoint. `target` begins with a slash and is sent unchanged. */
export interface Call {
  readonly method: "GET" | "PUT" | "POST" | "PATCH" | "DELETE"
  readonly target: string
  readonly headers?: Readonly<Record<string, string>> | undefined
  readonly body?: Uint8Array | string | undefined
}

export interface Reply {
  readonly status: number
  readonly headers: Headers
  readonly body: Uint8Array
}

/** There was no reply. `sent` is false only if the request certainly never reached the endpoint. */
export class NoReply {
  readonly _tag = "NoReply"
  readonly sent: boolean
  readonly detail: string
  /** True if the node refused the SSH key. */
  readonly isRefused: boolean
  constructor(sent: boolean, detail: string, isRefused = false) {
    this.isRefused = isRefused
    this.sent = sent
    this.detail = detail
  }
}

interface SystemError {
  readonly code?: unknown
  readonly syscall?: unknown
  readonly message?: unknown
  readonly cause?: unknown
  readonly errors?: ReadonlyArray<unknown>
}

const asSystemError = (value: unknown): SystemError => typeof value === "object" && value !== null ? value : {}

/** True if `fetch` failed before it was connected, so that nothing was sent. */
const beforeConnection = (thrown: unknown): boolean => {
  const error = asSystemError(thrown)
  if (error.syscall === "connect" || error.syscall === "getaddrinfo" || error.code === "UND_ERR_CONNECT_TIMEOUT") {
    return true
  }
  if (tlsFailureOf(thrown) !== undefined) return true
  // `fetch` refuses some ports, and a proxy may refuse to connect to the endpoint.
  if (error.message === "bad port" || String(error.message).endsWith("HTTP Tunneling")) return true
  if (error.errors !== undefined && error.errors.length > 0) return error.errors.every(beforeConnection)
  return error.cause !== undefined && beforeConnection(error.cause)
}

/** The innermost cause. The errors around it only say that something failed. */
const reasonOf = (thrown: unknown): string => {
  const error = asSystemError(thrown)
  if (error.cause !== undefined) return reasonOf(error.cause)
  // Error codes of the system are clearer than its messages. The codes of `fetch` are not.
  const isSystemCode = typeof error.code === "string" && !error.code.startsWith("UND_ERR_ABORTED")
  return tlsFailureOf(thrown) ?? String(isSystemCode ? error.code : error.message ?? thrown)
}

const describe = (endpoint: string, thrown: unknown): string => {
  const proxy = proxyOf(endpoint)
  return `${endpoint}${proxy === null ? "" : `, through the proxy ${proxy}`}: ${reasonOf(thrown)}`
}

const byFetch = async ({ headers, url }: Endpoint, call: Call, signal: AbortSignal): Promise<Reply> => {
  const response = await fetch(url + call.target, {
    method: call.method,
    redirect: "error",
    signal,
    headers: { ...headers, ...traceHeaders(), ...call.headers },
    ...(call.body === undefined ? {} : { body: call.body })
  })
  return { status: response.status, headers: response.headers, body: new Uint8Array(await response.arrayBuffer()) }
}

/** `fetch` cannot use a pool with its own authorities, or tunnels. `onConnected` is called before anything is sent. */
const byAgent = async (
  endpoint: Endpoint,
  call: Call,
  signal: AbortSignal,
  onConnected: () => void
): Promise<Reply> => {
  const reply = await new Promise<IncomingMessage>((resolve, reject) => {
    requestTo(endpoint, { method: call.method, path: call.target, headers: call.headers, signal }, resolve)
      .on("socket", (socket) => {
        if (socket.connecting) socket.once("secureConnect", onConnected)
        else onConnected()
      })
      .on("error", reject)
      .end(call.body)
  })
  const headers = new Headers(Object.entries(reply.headers).map(([name, value]) => [name, String(value)]))
  return { status: reply.statusCode ?? 0, headers, body: new Uint8Array(await buffer(reply)) }
}

/**
 * Sends the request and reads the whole reply, or fails with `NoReply` after `timeout` at the latest. An endpoint with
 * its own pool is given up after `connectMs` without a connection, which leaves time for other endpoints.
 */
export const exchange = (
  endpoint: Endpoint,
  call: Call,
  timeout: Duration.Duration,
  connectMs: number
): Effect.Effect<Reply, NoReply> =>
  Effect.suspend(() => {
    let mayBeSent = endpoint.agent === undefined
    const lost = (cause: unknown) =>
      new NoReply(mayBeSent && !beforeConnection(cause), describe(endpoint.url, cause), cause instanceof Forbidden)
    const reply = endpoint.agent === undefined
      ? Effect.tryPromise({ try: (signal) => byFetch(endpoint, call, signal), catch: lost })
      : Effect.raceFirst(
        Effect.tryPromise({ try: (signal) => byAgent(endpoint, call, signal, () => (mayBeSent = true)), catch: lost }),
        Effect.flatMap(
          Effect.sleep(connectMs),
          () => mayBeSent ? Effect.never : Effect.fail(lost(`no connection within ${connectMs} ms`))
        )
      )
    return Effect.timeoutOrElse(reply, {
      duration: timeout,
      orElse: () => Effect.fail(lost(`no reply within ${Duration.toMillis(timeout)} ms`))
    }).pipe(
      // Only now is the request aborted. The connection may have come up since a timer fired.
      Effect.mapError((failure) =>
        endpoint.agent !== undefined && mayBeSent ? new NoReply(true, failure.detail) : failure
      )
    )
  }).pipe(inRequestSpan(endpoint.url, call.method))
