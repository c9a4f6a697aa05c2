/** Pools of Node's sockets to one node: direct, through a proxy, through an SSH tunnel, or to a local socket. */
import { type HostPort, trackHandle } from "@distkv/core/internal/contract"
import type * as http from "node:http"
import type { LookupFunction } from "node:net"
import type { Socket } from "node:net"
import type { Duplex } from "node:stream"
import { builtin } from "./Builtins.ts"
import type { Tunnels } from "./ClientOptions.ts"
import type { Trust } from "./Credentials.ts"
import { openProxyTunnel } from "./Proxy.ts"

/** How a node is reached. */
export interface Route {
  readonly protocol: "http:" | "https:" | "ssh:" | "local:"
  readonly node: HostPort
  /** The address of the host to connect to. Default: the first one that accepts. */
  readonly address: string | undefined
  /** The URL of the proxy, with its credentials. */
  readonly proxy: string | undefined
  readonly tunnels: Tunnels | undefined
}

/** An option of a request that Node passes on to the pool. Destroying a request does not end a tunnel's handshake. */
export interface DialOptions {
  readonly makeDialSignal?: (() => AbortSignal) | undefined
}

/** Idle connections are closed before a node would close them, which could cross with a request. */
const pooling = { keepAlive: true, timeout: 5000 } as const

const pin = (address: string): LookupFunction => (_host, { all }, done) => {
  const family = address.includes(":") ? 6 : 4
  // An error of `connect` must not come before the socket has its listeners.
  setImmediate(() => all === true ? done(null, [{ address, family }]) : done(null, address, family))
}

const secure = (socket: Duplex, { host }: HostPort, trust: Trust | undefined, signal: AbortSignal | undefined) =>
  new Promise<Duplex>((resolve, reject) => {
    const servername = builtin("node:net").isIP(host) === 0 ? host : ""
    const secured = builtin("node:tls").connect({ socket, host, servername, ...trust }, () => resolve(secured))
    secured.on("error", reject)
    signal?.addEventListener("abort", () => secured.destroy(signal.reason))
  })

/** `readTrust` is called for each connection, because the authorities may have been read again. */
export const makeAgent = (route: Route, readTrust: () => Trust | undefined): http.Agent => {
  const { address, node, protocol, proxy, tunnels } = route
  const { Agent } = protocol === "https:" ? builtin("node:https") : builtin("node:http")
  const agent = new Agent({ ...pooling, ...(address !== undefined && { lookup: pin(address) }) })
  const connect = agent.createConnection.bind(agent)
  const dial = async (signal: AbortSignal | undefined): Promise<Duplex> => {
    if (tunnels !== undefined) return await tunnels.open(node, { address, signal }) as Duplex
    const socket = await openProxyTunnel(proxy!, node, signal)
    return trackHandle((protocol === "https:" ? await secure(socket, node, readTrust(), signal) : socket) as Socket)
  }
  agent.createConnection = (options: http.ClientRequestArgs & DialOptions, done) => {
    if (tunnels === undefined && proxy === undefined) {
      return trackHandle(connect({ ...options, ...readTrust() }, done) as Socket)
    }
    dial(options.makeDialSignal?.()).then((socket) => done?.(null, socket), (cause) => done?.(cause, undefined!))
    return undefined
  }
  return agent
}
