/** One node as a client sees it: its URL, the connections to it, and the credentials for it. */
import { type HostPort, InvalidRequest, parseHostPort } from "@distkv/core/internal/contract"
import { Redacted, Result } from "effect"
import { readFileSync } from "node:fs"
import * as http from "node:http"
import * as https from "node:https"
import type { Duplex } from "node:stream"
import { createSecureContext, type SecureContext } from "node:tls"
import { urlToHttpOptions } from "node:url"
import { parseNodeUrl } from "../contract/NodeUrl.ts"
import { proxyOf } from "../Proxy.ts"
import { traceHeaders } from "../Tracing.ts"
import { certificatesIn } from "./Certificates.ts"
import type { ClientOptions, Tunnels } from "./ClientOptions.ts"

export interface Endpoint {
  readonly url: string
  /** The protocol, host and port of requests. In a tunnel, the host is `localhost`. */
  readonly origin: http.RequestOptions
  /** The headers of every request. */
  readonly headers: Readonly<Record<string, string>>
  /** The pool of connections; undefined if Node's default pools can reach the node. */
  readonly agent: http.Agent | undefined
  /** Creates a separate pool. */
  readonly newAgent: () => http.Agent
}

/** Idle connections are closed before a node would close them, which could cross with a request. */
const pooling = { keepAlive: true, timeout: 5000 } as const

const invalid = (message: string) => Result.fail(new InvalidRequest({ message }))

const tunnelAgent = (tunnels: Tunnels, node: HostPort): http.Agent =>
  Object.assign(new http.Agent(pooling), {
    createConnection: (_options: unknown, done: (error: unknown, socket?: Duplex) => void): undefined =>
      void tunnels.open(node).then((socket) => done(null, socket as Duplex), done)
  })

const headersOf = ({ token }: ClientOptions): Result.Result<Endpoint["headers"], InvalidRequest> => {
  if (token === undefined) return Result.succeed({})
  const text = (Redacted.isRedacted(token) ? Redacted.value(token) : token).trim()
  return /^[!-~]+$/.test(text)
    ? Result.succeed({ authorization: `Bearer ${text}` })
    : invalid("a token must be one word of ASCII characters, such as dkv_…")
}

const trustOf = ({ ca, caFile }: ClientOptions): Result.Result<SecureContext | undefined, InvalidRequest> => {
  if (ca === undefined && caFile === undefined) return Result.succeed(undefined)
  if (ca !== undefined && caFile !== undefined) return invalid("set only one of ca and caFile")
  return Result.try({
    try: () => caFile === undefined ? Buffer.from(ca ?? "") : readFileSync(caFile),
    catch: (cause) => `cannot be read: ${cause instanceof Error ? cause.message : String(cause)}`
  }).pipe(
    Result.flatMap(certificatesIn),
    Result.map((certificates) => createSecureContext({ ca: certificates.map(String) })),
    Result.orElse((flaw) => invalid(`${caFile === undefined ? "ca" : `the CA file ${caFile}`} ${flaw}`))
  )
}

const endpointOf = (
  text: string,
  headers: Endpoint["headers"],
  secureContext: SecureContext | undefined,
  ssh: Tunnels | undefined
): Result.Result<Endpoint, InvalidRequest> => {
  const url = parseNodeUrl(text)
  if (url === undefined) {
    return invalid(
      `an endpoint must be a URL or HOST:PORT, such as http://127.0.0.1:11000, not ${JSON.stringify(text)}`
    )
  }
  const node = url.startsWith("ssh://") ? parseHostPort(url.slice("ssh://".length)) : undefined
  if (node !== undefined) {
    if (ssh === undefined) return invalid(`${url} needs the option ssh: use SshTunnels.make from distkv/ssh`)
    const newAgent = () => tunnelAgent(ssh, node)
    return Result.succeed({ url, origin: { hostname: "localhost" }, headers, agent: newAgent(), newAgent })
  }
  const { hostname, port, protocol } = urlToHttpOptions(new URL(url))
  const proxyEnv = proxyOf(url) === null ? undefined : process.env
  const newAgent = () =>
    protocol === "https:" ? new https.Agent({ ...pooling, secureContext, proxyEnv }) : new http.Agent(pooling)
  const agent = protocol === "https:" && secureContext !== undefined ? newAgent() : undefined
  return Result.succeed({ url, origin: { hostname, port, protocol }, headers, agent, newAgent })
}

/** Options that only the command line uses. */
interface InternalOptions {
  /** The endpoints that may receive the token. Default: all. */
  readonly tokenEndpoints?: ReadonlyArray<string>
}

/** Checks the options. There must be at least one endpoint, and each must be `HOST:PORT` or a URL without a path. */
export const endpointsOf = (
  given: ClientOptions & InternalOptions | ReadonlyArray<string>
): Result.Result<ReadonlyArray<Endpoint>, InvalidRequest> => {
  const options: ClientOptions & InternalOptions = "endpoints" in given ? given : { endpoints: given }
  if (options.endpoints.length === 0) return invalid("at least one endpoint is needed")
  return Result.flatMap(
    Result.all([headersOf(options), trustOf(options)]),
    ([headers, trust]) =>
      Result.all(
        options.endpoints.map((text) =>
          endpointOf(text, options.tokenEndpoints?.includes(text) === false ? {} : headers, trust, options.ssh)
        )
      )
  )
}

/** Begins a request with the endpoint's credentials. The caller ends it, and handles its errors. */
export const requestTo = (
  { agent, headers, origin }: Endpoint,
  options: Omit<http.RequestOptions, "headers"> & { readonly headers?: http.OutgoingHttpHeaders | undefined },
  onReply: (reply: http.IncomingMessage) => void
): http.ClientRequest =>
  (origin.protocol === "https:" ? https : http).request(
    { ...origin, agent, ...options, headers: { ...headers, ...traceHeaders(), ...options.headers } },
    onReply
  )
