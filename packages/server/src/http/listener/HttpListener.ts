/**
 * The listening socket. It exists before the node, so that the node knows its HTTP address even if the system chose the
 * port. Until a server takes over, every request is answered with 503.
 */
import { framesPath, problemOf } from "@distkv/client/internal"
import { InvalidRequest, NoLeader } from "@distkv/core"
import { trackHandle } from "@distkv/core/internal"
import { findListenAddress } from "@distkv/transport-ssh/internal"
import { Context, Effect, Layer, type Scope } from "effect"
import { createServer, IncomingMessage, type Server, type ServerResponse } from "node:http"
import type { Socket } from "node:net"
import type { Duplex } from "node:stream"
import { grantRights } from "../../access/ConnectionRights.ts"
import { noCache, problemAnswer, writeAnswer } from "../protocol/Answer.ts"
import { answerAndClose, answerBroken, closeIfSilent } from "../protocol/BrokenRequest.ts"
import { Accepting } from "./Accepting.ts"
import { Connections } from "./Connections.ts"
import { type Exposure, flawOfExposure, hostOf, urlOf } from "./Exposure.ts"
import { cutOff, isAnswering } from "./Pipelines.ts"
import { ServedCertificate } from "./ServedCertificate.ts"
import { sniff } from "./Sniffing.ts"
import { checkMillis } from "./Times.ts"
import { tlsHandshakes } from "./TlsHandshakes.ts"

/** Handles a request. `expectsContinue` is true if the client waits for `100 Continue` before it sends the body. */
export type Handler = (request: IncomingMessage, response: ServerResponse, expectsContinue: boolean) => void

/** Takes over the connection of a request that asks for the frames. */
export type Upgrader = (request: IncomingMessage, socket: Socket, head: Buffer) => void

/** Takes over a connection that speaks HTTP/2. */
export type Http2Acceptor = (socket: Duplex) => void

export interface HttpListenerOptions extends Exposure {
  /** The port, or 0 to choose a free one. Default: 11000. */
  readonly port?: number | undefined
  /** The time in which the head of a request must arrive, in milliseconds. Default: 10,000. */
  readonly headersTimeoutMs?: number | undefined
  /** The time in which a whole request must arrive, in milliseconds. Default: 30,000. */
  readonly requestTimeoutMs?: number | undefined
  /** The time after which an idle connection is closed, in milliseconds. Default: 15,000. */
  readonly idleTimeoutMs?: number | undefined
  /**
   * The time after which a connection without any traffic is closed, in milliseconds. It does not apply while a copy of
   * the store is built. Default: 75,000, because no other call lasts longer than 60 s.
   */
  readonly silenceTimeoutMs?: number | undefined
  /** The maximum number of connections. Further ones are closed immediately. Default: 8,192. */
  readonly maxConnections?: number | undefined
  /** The same for one IP address, or for one SSH key. Default: 0, which means no separate limit. */
  readonly maxConnectionsPerClient?: number | undefined
  /** The target and the headers of a request must be smaller than this, in bytes. Default: 16 KiB. */
  readonly maxHeaderBytes?: number | undefined
}

export class HttpListener extends Context.Service<HttpListener, {
  readonly host: string
  readonly port: number
  /** The URL for clients, like `http://127.0.0.1:11000`. */
  readonly url: string
  readonly server: Server
  readonly connections: Connections
  /** The state of TLS; null for plain HTTP. */
  readonly tls: Readonly<Pick<ServedCertificate, "expiresAtMs" | "failedReloads" | "failedHandshakes">> | null
  /** Reads the certificate again, as on SIGHUP. */
  readonly reload: Effect.Effect<void>
  /** Serves a connection through SSH, with the rights of its key and the limits of all connections. */
  readonly tunnel: (socket: Duplex, client: Parameters<typeof grantRights>[1]) => void
  /**
   * Passes all requests to `handler` until the scope closes. With an `upgrader`, it gets those for the frames; with
   * `http2`, it gets the connections of gRPC.
   */
  readonly serve: (
    handler: Handler,
    upgrader?: Upgrader,
    http2?: Http2Acceptor
  ) => Effect.Effect<void, never, Scope.Scope>
}>()("@distkv/server/HttpListener") {
  /** Listens. Fails if the address is in use or needs TLS, or if the certificate cannot be used. */
  static readonly layer = (options: HttpListenerOptions = {}): Layer.Layer<HttpListener, InvalidRequest> =>
    Layer.effect(HttpListener, listen(options))
}

const plainText = `Content-Type: text/plain; charset=utf-8\r\n${noCache}`

const isStarting = problemOf(new NoLeader({ message: "the node is starting" }))

const starting: Handler = ({ socket, url }, response) => {
  // The first answer has closed the connection.
  if (response.socket === null) return cutOff(socket)
  // The process is alive even if its node takes long to recover, and must not be restarted for that.
  if (url === "/livez") return writeAnswer(response, { status: 200, headers: plainText, body: "ok\n" }, true)
  writeAnswer(response, problemAnswer(isStarting), true)
}

const notYet: Upgrader = (_request, socket) => answerAndClose(isStarting, socket)

/** Any other request with an `Upgrade` header, such as an offer of h2c, is served like one without. */
const asksForFrames = ({ headers, url }: IncomingMessage): boolean =>
  url === framesPath && headers.upgrade?.toLowerCase() === "websocket"

/** Stands in for `shouldUpgradeCallback` before Node 24.9. */
class Request extends IncomingMessage {
  declare private asksForUpgrade: boolean | null

  get upgrade(): boolean {
    return this.asksForUpgrade === true && (this.method === "CONNECT" || asksForFrames(this))
  }

  set upgrade(asks: boolean | null) {
    this.asksForUpgrade = asks
  }
}

const newServer = (options: HttpListenerOptions): Server => {
  const headersTimeout = options.headersTimeoutMs ?? 10_000
  const requestTimeout = Math.max(options.requestTimeoutMs ?? 30_000, headersTimeout)
  const server: Server = createServer({
    IncomingMessage: Request,
    shouldUpgradeCallback: asksForFrames,
    headersTimeout,
    requestTimeout,
    keepAliveTimeout: options.idleTimeoutMs ?? 15_000,
    connectionsCheckingInterval: Math.max(50, Math.min(1000, headersTimeout / 4)),
    maxHeaderSize: options.maxHeaderBytes,
    noDelay: true,
    // `BrowserGuard` checks it, and answers with a failure as the contract defines it.
    requireHostHeader: false
  })
  server.timeout = options.silenceTimeoutMs ?? 75_000
  // The HTTP server does not pass this option on to the TCP server that it extends.
  return Object.assign(server, { pauseOnConnect: true })
}

/** Refused connections are logged at most this often, in milliseconds. */
const dropLogMs = 10_000

/** Puts the limits and TLS between the listening socket and the HTTP parser. Tunnels reach the same parser. */
const admitting = (
  server: Server,
  options: HttpListenerOptions,
  tls: ServedCertificate | null,
  findHttp2: () => Http2Acceptor | undefined,
  warn: (message: string) => void
): Pick<HttpListener["Service"], "connections" | "tunnel"> => {
  let quietUntilMs = 0
  const connections = new Connections(options.maxConnections ?? 8192, options.maxConnectionsPerClient ?? 0, (why) => {
    server.emit("drop")
    if (performance.now() < quietUntilMs) return
    quietUntilMs = performance.now() + dropLogMs
    warn(`refusing HTTP connections: ${why}`)
  })
  const parsers = server.listeners("connection")
  const parseHttp1 = (socket: Duplex) => parsers.forEach((parser) => void parser.call(server, socket))
  const parse = (socket: Duplex): void => {
    if (findHttp2() === undefined) return parseHttp1(socket)
    sniff(socket, server.headersTimeout, (isHttp2) => {
      const accept = isHttp2 ? findHttp2() : undefined
      if (accept !== undefined) return accept(socket)
      parseHttp1(socket)
      socket.resume()
    })
  }
  const servesHttp2 = (): boolean => findHttp2() !== undefined
  const begin = tls === null ? parse : tlsHandshakes(tls, server.headersTimeout, servesHttp2, (secure, plain) => {
    connections.layer(secure, plain)
    parse(secure)
  })
  const accepting = new Accepting(begin)
  server.removeAllListeners("connection").on("connection", (socket: Socket) => {
    const client = socket.remoteAddress ?? ""
    if (connections.admit(socket, client)) accepting.add(trackHandle(socket), connections.isFarFromLimits(client))
  })
  server.once("listening", () => trackHandle(server))
  return {
    connections,
    tunnel: (socket, client) => {
      if (!server.listening) return void socket.destroy()
      grantRights(socket, client)
      if (connections.admit(socket, client.id)) parse(socket)
    }
  }
}

/** A listener that does not listen yet, and the function that logs its errors. */
const prepare = Effect.fnUntraced(function*(options: HttpListenerOptions, tls: ServedCertificate | null) {
  const server = newServer(options)
  const run = Effect.runForkWith(yield* Effect.context())
  const warn = (error: Error) => void run(Effect.logWarning("the HTTP listener failed", error))
  let handler = starting
  let upgrader = notYet
  let http2: Http2Acceptor | undefined
  const warnOfDrops = (message: string) => void run(Effect.logWarning(message))
  const { connections, tunnel } = admitting(server, options, tls, () => http2, warnOfDrops)
  server.on("upgrade", (request, socket: Socket, head) => {
    // Node has taken its own listeners off the socket.
    socket.on("error", () => socket.destroy())
    // The answer to an earlier request would be written between the frames.
    if (isAnswering(socket)) socket.destroy()
    else upgrader(request, socket, head)
  })
  server.on("request", (request, response) => handler(request, response, false))
  server.on("checkContinue", (request, response) => handler(request, response, true))
  server.on("checkExpectation", (request, response) => handler(request, response, false))
  server.on("clientError", (error: NodeJS.ErrnoException, socket: Socket) => answerBroken(error, socket))
  server.on("timeout", closeIfSilent)
  const serve: HttpListener["Service"]["serve"] = (next, nextUpgrader = notYet, nextHttp2) =>
    Effect.acquireRelease(
      Effect.sync(() => {
        handler = next
        upgrader = nextUpgrader
        http2 = nextHttp2
      }),
      () =>
        Effect.sync(() => {
          handler = starting
          upgrader = notYet
          http2 = undefined
        })
    )
  return [{ connections, serve, server, tls, tunnel }, warn] as const
})

const listen = Effect.fnUntraced(function*(options: HttpListenerOptions) {
  const host = options.host ?? "127.0.0.1"
  const flaw = flawOfExposure(options)
  if (flaw !== undefined) return yield* new InvalidRequest({ message: flaw })
  const port = options.port ?? 11_000
  if (!Number.isInteger(port) || port < 0 || port > 65_535) {
    return yield* new InvalidRequest({ message: `an HTTP port must be from 0 to 65535, not ${port}` })
  }
  const { headersTimeoutMs, idleTimeoutMs, requestTimeoutMs } = options
  yield* checkMillis({ headersTimeoutMs, idleTimeoutMs, requestTimeoutMs })
  const tls = options.tls === undefined ? null : yield* ServedCertificate.load(options.tls)
  const [parts, warn] = yield* prepare(options, tls)
  const { connections, server } = parts
  yield* Effect.acquireRelease(
    bind(server, host.replace(/^\[(.*)\]$/, "$1"), port, warn),
    () => close(server, connections)
  )
  const address = server.address()
  const bound = typeof address === "object" && address !== null
    ? { host: address.address, port: address.port }
    : { host, port }
  const url = urlOf(options, bound)
  if (tls !== null) yield* Effect.forkScoped(tls.follow(hostOf(url)))
  return HttpListener.of({ ...parts, ...bound, url, reload: tls?.reload(hostOf(url)) ?? Effect.void })
})

/** A listener without a port. It serves the paused sockets that its server is given as the event `connection`. */
export const listenWithoutPort: Effect.Effect<HttpListener["Service"], never, Scope.Scope> = Effect.gen(function*() {
  const [parts] = yield* prepare({}, null)
  // Node begins to track idle connections and time limits at this event.
  yield* Effect.acquireRelease(
    Effect.sync(() => parts.server.emit("listening")),
    () => close(parts.server, parts.connections)
  )
  return HttpListener.of({ ...parts, host: "localhost", port: 0, url: "http://localhost", reload: Effect.void })
})

const bind = (
  server: Server,
  host: string,
  port: number,
  onLater: (error: Error) => void
): Effect.Effect<void, InvalidRequest> =>
  Effect.flatMap(Effect.promise(() => findListenAddress(host)), (address) =>
    Effect.callback((resume) => {
      const onError = (error: NodeJS.ErrnoException) =>
        resume(Effect.fail(
          new InvalidRequest({
            message: error.code === "EADDRINUSE"
              ? `cannot serve HTTP on ${host}:${port}: the port is in use by another program. Stop that, or choose another port`
              : `cannot serve HTTP on ${host}:${port}: ${error.message}`
          })
        ))
      server.once("error", onError)
      // Workers of `node:cluster` would share a port that is not exclusive.
      // The kernel lowers the backlog to its own limit. A connection beyond it is reset, or retried for minutes.
      server.listen({ host: address, port, backlog: 65_535, exclusive: true }, () => {
        server.off("error", onError)
        // Accepting can fail later, for example without free descriptors. This loses only the connection.
        server.on("error", onLater)
        resume(Effect.void)
      })
    }))

const close = (server: Server, connections: Connections): Effect.Effect<void> =>
  Effect.callback((resume) => {
    server.close(() => resume(Effect.void))
    connections.destroy()
  })
