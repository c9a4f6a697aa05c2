/** The port for Redis' clients. It is bound before the node starts, so that a node with a wrong one joins nothing. */
import { InvalidRequest } from "@distkv/core"
import { describeThrown, formatHostPort, isWildcard, trackHandle } from "@distkv/core/internal"
import { readDescriptorLimit } from "@distkv/files/internal"
import { loginTimeoutMs } from "@distkv/redis/internal"
import { findListenAddress } from "@distkv/transport-ssh/internal"
import { Effect, type Scope } from "effect"
import { once } from "node:events"
import { type AddressInfo, createServer, type Socket } from "node:net"
import { ServedCertificate } from "../http/listener/ServedCertificate.ts"
import { tlsHandshakes } from "../http/listener/TlsHandshakes.ts"
import type { Listen, TlsFiles } from "../options/ServerConfig.ts"
import { ConnectionLimit } from "./ConnectionLimit.ts"

export interface RedisListener {
  /** The IP address that it is bound to. */
  readonly host: string
  /** The URL for clients on this machine. */
  readonly url: string
  /**
   * Passes on the connections, including those that have waited, until the scope closes. Later ones wait again until
   * the node has closed, since clients report each refusal as an error.
   */
  readonly serve: (take: (socket: Socket) => void) => Effect.Effect<unknown, never, Scope.Scope>
}

/** Finds clients that have vanished while they were blocked or subscribed. */
const keepAliveInitialDelay = 60_000

export const listenForRedis = Effect.fnUntraced(function*(
  { host, port }: Listen,
  tls: TlsFiles | undefined
): Effect.fn.Return<RedisListener, InvalidRequest, Scope.Scope> {
  const fork = Effect.runForkWith(yield* Effect.context())
  const certificate = tls === undefined ? null : yield* ServedCertificate.load(tls)
  const sockets = new Set<Socket>()
  let begin: ((socket: Socket) => void) | undefined
  const server = createServer({ allowHalfOpen: true, noDelay: true, keepAlive: true, keepAliveInitialDelay })
  const limit = new ConnectionLimit(readDescriptorLimit(), (message) => void fork(Effect.logWarning(message)))
  server.maxConnections = limit.maxSockets
  server.on("drop", () => limit.noteRefusal())
  server.on("connection", (socket) => {
    sockets.add(trackHandle(socket))
    socket.on("error", () => socket.destroy()).once("close", () => sockets.delete(socket))
    begin?.(socket)
  })
  const bind = Effect.tryPromise({
    // Workers of `node:cluster` would share a port that is not exclusive.
    try: async () => once(server.listen({ host: await findListenAddress(host), port, exclusive: true }), "listening"),
    catch: (cause) =>
      new InvalidRequest({
        message: `cannot listen for Redis' clients on ${formatHostPort({ host, port })} (${describeThrown(cause)}): ` +
          "choose another address with --redis (redis in code)"
      })
  })
  const close = Effect.sync(() => {
    server.close()
    sockets.forEach((socket) => socket.destroy())
  })
  yield* Effect.acquireRelease(bind, () => close)
  trackHandle(server).on("error", (error) => void fork(Effect.logError("accepting Redis' clients failed", error)))
  const bound = server.address() as AddressInfo
  const name = isWildcard(host) ? "localhost" : certificate === null ? bound.address : host
  if (certificate !== null) yield* Effect.forkScoped(certificate.follow(name))
  const start = (take: (socket: Socket) => void): void => {
    const admit = (socket: Socket): void => void (limit.admit(socket) && take(socket))
    begin = certificate === null ? admit : tlsHandshakes(certificate, loginTimeoutMs, () => false, admit)
    sockets.forEach((socket) => begin!(socket))
  }
  return {
    host: bound.address,
    url: `${certificate === null ? "redis" : "rediss"}://${formatHostPort({ host: name, port: bound.port })}`,
    serve: (take) => Effect.acquireRelease(Effect.sync(() => start(take)), () => Effect.sync(() => begin = undefined))
  }
})
