/** One node as a client sees it: its URL, the connections to it, and the credentials for it. */
import { InvalidRequest, parseHostPort } from "@distkv/core/internal/contract"
import { Result } from "effect"
import type * as http from "node:http"
import { parseNodeUrl } from "../contract/NodeUrl.ts"
import { traceHeaders } from "../Tracing.ts"
import { type DialOptions, makeAgent, type Route } from "./Agents.ts"
import { builtin, hasBuiltins } from "./Builtins.ts"
import type { ClientOptions, InternalOptions } from "./ClientOptions.ts"
import { Credentials } from "./Credentials.ts"
import { findProxy } from "./Proxy.ts"

/** All that a single request with Node's modules needs. */
export interface BareEndpoint {
  readonly url: string
  /** The protocol, host and port of requests, and the path before their own. In a tunnel, the host is `localhost`. */
  readonly origin: http.RequestOptions
  /** The headers of every request. */
  readonly headers: Readonly<Record<string, string>>
  /** The pool of connections; undefined if Node's default pools can reach the node. */
  readonly agent: http.Agent | undefined
  /** Creates a separate pool. */
  readonly newAgent: () => http.Agent
}

export interface Endpoint extends BareEndpoint {
  /** The same for the same URL and address. */
  readonly id: string
  readonly route: Route
  /** The current token. */
  readonly token: string | undefined
  /** The current client certificate. Connections and TLS sessions keep the one with which they began. */
  readonly certificate: string | undefined
  /** Rises whenever credentials change. All endpoints of a client share it. */
  readonly generation: number
  /**
   * Reads the token and TLS files again. True if the credentials differ from those of the generation `since`, so that a
   * call that began then is worth repeating. Default: the generation after this endpoint's last reload.
   */
  reloadCredentials(since?: number): boolean
  /** The same without the token file. Leases belong to a token, so it is kept for as long as it is accepted. */
  reloadAfterLoss(): void
  /** See `resolveEndpoint`. */
  resolve(): Promise<ReadonlyArray<Endpoint>>
}

type Options = ClientOptions & InternalOptions

const invalid = (message: string) => Result.fail(new InvalidRequest({ message }))

const locate = (url: string, address: string | undefined, { local, ssh }: Options) => {
  if (local !== undefined) {
    const node = { host: "localhost", port: 0 }
    const route: Route = { protocol: "local:", node, address, proxy: undefined, tunnels: local }
    return { url: local.name, route, origin: { hostname: "localhost" } }
  }
  if (url.startsWith("ssh://")) {
    const node = parseHostPort(url.slice("ssh://".length))!
    const route: Route = { protocol: "ssh:", node, address, proxy: undefined, tunnels: ssh }
    return { url, route, origin: { hostname: "localhost" } }
  }
  const { hostname, pathname, port, protocol: scheme } = new URL(url)
  const protocol = scheme === "https:" ? scheme : "http:"
  const node = { host: hostname.replace(/^\[|\]$/g, ""), port: Number(port) || (protocol === "https:" ? 443 : 80) }
  const route: Route = { protocol, node, address, proxy: findProxy(url), tunnels: undefined }
  const origin = { hostname: node.host, port: node.port, protocol, ...(pathname !== "/" && { path: pathname }) }
  return { url, route, origin }
}

const lookUp = async (host: string): Promise<ReadonlyArray<string>> => {
  const dns = builtin("node:dns")
  return (await dns.promises.lookup(host, { all: true, hints: dns.ADDRCONFIG })).map(({ address }) => address)
}

const isAddress = (host: string): boolean => host.includes(":") || /^[\d.]+$/.test(host)

/** `text` is the endpoint as the options spell it. */
const makeEndpoint = (text: string, options: Options, credentials: Credentials, address?: string): Endpoint => {
  const given = parseNodeUrl(text)!
  let place = locate(given, address, options)
  let agent: http.Agent | undefined
  let agentCertificate: string | undefined
  let seen = credentials.generation
  const findPlace = () => {
    const url = credentials.movedTo ?? given
    if (url === place.url || options.local !== undefined) return place
    agent = undefined
    return place = locate(url, undefined, options)
  }
  const endpoint: Endpoint = {
    id: address === undefined ? given : `${given} at ${address}`,
    get url() {
      return findPlace().url
    },
    get origin() {
      return findPlace().origin
    },
    get route() {
      return findPlace().route
    },
    get token() {
      return credentials.tokenFor(text)
    },
    get certificate() {
      return credentials.trust?.cert
    },
    get headers() {
      const { token } = endpoint
      return token === undefined ? {} : { authorization: `Bearer ${token}` }
    },
    get generation() {
      return credentials.generation
    },
    get agent() {
      findPlace()
      if (agentCertificate !== endpoint.certificate) agent = undefined
      agentCertificate = endpoint.certificate
      return hasBuiltins ? agent ??= endpoint.newAgent() : undefined
    },
    newAgent: () => makeAgent(endpoint.route, () => credentials.trust),
    reloadCredentials: (since = seen) => {
      credentials.reload()
      seen = credentials.generation
      return since !== seen
    },
    reloadAfterLoss: () => credentials.reload({ keepsToken: true }),
    resolve: async () => {
      const { node: { host }, proxy } = endpoint.route
      const { resolve = hasBuiltins ? lookUp : undefined } = options
      if (resolve === undefined || proxy !== undefined || address !== undefined || isAddress(host)) return [endpoint]
      // A call at the endpoint itself reports why the name has no address.
      const addresses = new Set(await resolve(host).catch(() => []))
      if (addresses.size === 0) return [endpoint]
      return Array.from(addresses, (one) => makeEndpoint(text, options, credentials, one))
    }
  }
  return endpoint
}

/**
 * One endpoint for each address of the name, with the same `Host` and the same name for TLS and for SSH's known hosts.
 * It is the endpoint itself for an address, behind a proxy, without a resolver, or if the name has no address.
 */
export const resolveEndpoint = (endpoint: Endpoint): Promise<ReadonlyArray<Endpoint>> => endpoint.resolve()

const findFlaw = (text: string, { ssh }: Options): string | undefined => {
  const url = parseNodeUrl(text)
  if (url === undefined) {
    return `an endpoint must be a URL or HOST:PORT, such as http://127.0.0.1:11000, not ${JSON.stringify(text)}`
  }
  return url.startsWith("ssh://") && ssh === undefined
    ? `${url} needs the option ssh: use SshTunnels.make from distkv/ssh`
    : undefined
}

/** Checks the options. There must be at least one endpoint, and each must be `HOST:PORT` or a URL. */
export const endpointsOf = (
  given: Options | ReadonlyArray<string>
): Result.Result<ReadonlyArray<Endpoint>, InvalidRequest> => {
  const options: Options = "endpoints" in given ? given : { endpoints: given }
  if (options.endpoints.length === 0) return invalid("at least one endpoint is needed")
  return Result.flatMap(Credentials.load(options), (credentials) => {
    const flaw = options.endpoints.map((text) => findFlaw(text, options)).find((one) => one !== undefined)
    if (flaw !== undefined) return invalid(flaw)
    return Result.succeed(options.endpoints.map((text) => makeEndpoint(text, options, credentials)))
  })
}

/** Begins a request with the endpoint's credentials. The caller ends it, and handles its errors. */
export const requestTo = (
  endpoint: BareEndpoint,
  options: Omit<http.RequestOptions, "headers"> & DialOptions & {
    readonly headers?: http.OutgoingHttpHeaders | undefined
  },
  onReply: (reply: http.IncomingMessage) => void
): http.ClientRequest => {
  const { headers, origin } = endpoint
  return (origin.protocol === "https:" ? builtin("node:https") : builtin("node:http")).request({
    ...origin,
    ...options,
    agent: options.agent ?? endpoint.agent,
    path: `${origin.path ?? ""}${options.path ?? "/"}`,
    headers: { ...headers, ...traceHeaders(), ...options.headers }
  }, onReply)
}
