/**
 * Accepts connections: limits unauthenticated ones, runs the SSH server, and opens channels for authenticated peers.
 */
import { InvalidRequest, type StorageFailed } from "@distkv/core"
import { isLoopback, trackHandle } from "@distkv/core/internal"
import { Effect } from "effect"
import { createServer, type Server as NetServer, type Socket } from "node:net"
import type { Duplex } from "node:stream"
import ssh2, { type Connection, type Session } from "ssh2"
import { isClientKey } from "../clients/AuthorizedClients.ts"
import type { Carrier } from "../clients/Carrier.ts"
import type { ClientGateway } from "../clients/ClientGateway.ts"
import type { AuthorizedKey } from "../keys/AuthorizedKeys.ts"
import { Refusals } from "../links/Refusals.ts"
import { findListenAddress } from "../names/Names.ts"
import type { Introduction } from "../secrets/Introduction.ts"
import type { Log, SshCounters } from "../SshLog.ts"
import { filterBeforeLogin, filterMessages, isAllowedFromClient, kexInit } from "../wire/MessageFilter.ts"
import { acceptLargePackets, useFastCipher } from "../wire/PacketCipher.ts"
import { type ConnectionEvents, PeerConnection } from "../wire/PeerConnection.ts"
import {
  algorithms,
  bulkLane,
  controlSubsystem,
  type LaneName,
  meetingSubsystem,
  raftLane,
  serviceLane,
  sshIdent,
  sshUser
} from "../wire/SshWire.ts"
import { authenticate } from "./Authentication.ts"
import { replaceKeepalive } from "./KeepalivePings.ts"
import { LoginLimiter, type LoginLimiterEvents, type LoginLimits, sourceAddress } from "./LoginLimiter.ts"

export interface AcceptorSettings extends LoginLimits {
  readonly host: string
  readonly dualStack?: boolean
  readonly privateKey: string
  readonly maxAuthTries: number
}

export interface AcceptorEvents {
  readonly isMember: LoginLimiterEvents["isMember"]
  /** The trusted key with this wire form, according to the current files. */
  readonly find: (blob: Uint8Array) => AuthorizedKey | undefined
  /** Serves the keys that are not those of nodes. */
  readonly clients: ClientGateway
  /** Events of authenticated connections. */
  readonly connection: ConnectionEvents
  readonly connected: (connection: PeerConnection) => void
  /** Both are absent if this node has no secret. */
  readonly introduction?: Introduction | undefined
  readonly meeting?: ((channel: Duplex, key: AuthorizedKey) => void) | undefined
}

/** Maximum number of sessions per connection; the control lane needs one. */
const maxSessions = 4

/**
 * True for a reset, and for SSH's own goodbye, which ssh2 reports with the number of its reason. A client does that if
 * it does not know the host key, or has got its answer elsewhere. A penalty would lock out everybody at its address.
 */
const isHangUp = ({ code, level }: Error & { readonly code?: unknown; readonly level?: unknown }): boolean =>
  level === "socket" || typeof code === "number"

export class Acceptor {
  private readonly settings: AcceptorSettings
  private readonly events: AcceptorEvents
  private readonly counters: SshCounters
  private readonly log: Log
  private readonly refusals: Refusals
  private readonly limiter: LoginLimiter
  private readonly ssh: ssh2.Server
  private readonly server: NetServer
  /** Finds a connection's socket by its remote address and port, which is all that ssh2 reports. */
  private readonly sockets = new Map<string, Socket>()

  constructor(settings: AcceptorSettings, events: AcceptorEvents, counters: SshCounters, log: Log) {
    this.settings = settings
    this.events = events
    this.counters = counters
    this.log = log
    this.refusals = new Refusals(log)
    this.ssh = new ssh2.Server({ hostKeys: [settings.privateKey], algorithms, ident: sshIdent })
    this.ssh.on("connection", (connection, info) => this.begin(connection, this.sockets.get(`${info.ip}:${info.port}`)))
    this.limiter = new LoginLimiter(settings, {
      isMember: events.isMember,
      isExempt: (source) => isLoopback(source) || events.isMember(source),
      begin: (socket) => this.ssh.injectSocket(socket)
    }, counters)
    this.server = createServer({ noDelay: true }, (socket) => {
      const name = `${socket.remoteAddress}:${socket.remotePort}`
      if (this.sockets.has(name)) return void socket.destroy()
      this.sockets.set(name, trackHandle(socket))
      socket.once("close", () => this.sockets.delete(name))
      this.limiter.admit(socket)
    })
    this.server.once("listening", () => trackHandle(this.server))
  }

  get unauthenticated(): number {
    return this.limiter.unauthenticated
  }

  /** The IP address that the listener is bound to. */
  get host(): string {
    const address = this.server.address()
    return typeof address === "object" && address !== null ? address.address : this.settings.host
  }

  /** Listens on the first free one of these ports and returns it. */
  listen(ports: ReadonlyArray<number>): Effect.Effect<number, InvalidRequest | StorageFailed> {
    const [port = 0, ...others] = ports
    const bind = (host: string) =>
      Effect.callback<number, InvalidRequest>((resume) => {
        const refused = (error: NodeJS.ErrnoException) => {
          this.server.off("listening", listening)
          resume(Effect.fail(
            new InvalidRequest({
              message: error.code === "EADDRINUSE"
                ? `port ${port} on ${this.settings.host} is in use`
                : `cannot listen on ${this.settings.host}:${port}: ${error.message}`
            })
          ))
        }
        const listening = () => {
          this.server.off("error", refused)
          // A listening socket can fail later, for example without free descriptors. Existing connections continue.
          this.server.on("error", (error) => this.log("error", `accepting connections failed: ${error.message}`))
          const address = this.server.address()
          resume(Effect.succeed(typeof address === "object" && address !== null ? address.port : port))
        }
        this.server.once("error", refused)
        // Workers of `node:cluster` would share a port that is not exclusive.
        this.server.listen({ exclusive: true, port, host }, listening)
      })
    const found = Effect.promise(() => findListenAddress(this.settings.host))
    // Without IPv6, the first attempt fails. Any other obstacle stops the second too.
    const bound = this.settings.dualStack === true
      ? Effect.catch(bind("::"), () => bind("0.0.0.0"))
      : Effect.flatMap(found, bind)
    return bound.pipe(Effect.catch((error) => {
      if (others.length === 0) return Effect.fail(error)
      return Effect.suspend(() => {
        this.log("warn", `${error.message}; choosing another port`)
        return this.listen(others)
      })
    }))
  }

  /** Stops listening and closes all connections but those of peers. */
  close(): void {
    this.limiter.close()
    this.events.clients.close()
    this.server.close()
  }

  /** Waits until all accepted sockets are closed, at most this long. */
  idle(forMs: number): Effect.Effect<void> {
    return Effect.callback<void>((resume) => {
      const done = () => {
        clearTimeout(timer)
        resume(Effect.void)
      }
      const timer = setTimeout(done, forMs)
      const look = () => {
        if (this.sockets.size === 0) done()
      }
      for (const socket of this.sockets.values()) socket.once("close", () => setImmediate(look))
      look()
    })
  }

  /** Destroys all remaining sockets. */
  destroy(): void {
    for (const socket of this.sockets.values()) socket.destroy()
  }

  /**
   * Handles a connection whose first line of SSH has arrived. All listeners are attached synchronously, because an
   * unhandled error event would end the process.
   */
  private begin(connection: Connection, socket: Socket | undefined): void {
    let peer: PeerConnection | null = null
    connection.on("error", (error: Error) => {
      this.log("debug", `a connection from ${socket?.remoteAddress ?? "an unknown address"} failed: ${error.message}`)
      if (peer !== null) peer.fail(error.message)
      else if (isHangUp(error)) socket?.destroy()
      else if (socket !== undefined) this.limiter.cut(socket)
    })
    if (socket === undefined) return void connection.end()
    replaceKeepalive(connection, socket)
    const isAllowedBeforeLogin = filterBeforeLogin()
    let client: Carrier | null = null
    filterMessages(connection, (type) => {
      if (type === kexInit) client?.hold(true)
      return peer === null && client === null ? isAllowedBeforeLogin(type) : isAllowedFromClient(type)
    })
    let proved: AuthorizedKey | null = null
    const cut = () => {
      connection.end()
      this.limiter.cut(socket)
    }
    authenticate(connection, this.settings.maxAuthTries, {
      find: (blob, user) => this.find(blob, user),
      introduction: this.events.introduction,
      rejected: (why) => this.rejected(sourceAddress(socket), why === "wrong secret"),
      cut,
      proved: (key) => (proved = key)
    })
    // With an RSA host key, ssh2's server also offers a signature with SHA-1, whatever its configuration says.
    connection.on("handshake", (negotiated) => {
      if (negotiated.serverHostKey === "ssh-rsa") cut()
      useFastCipher(connection)
    })
    connection.on("rekey", () => void this.counters.rekeyed++)
    connection.on("ready", () => {
      if (proved === null || peer !== null || client !== null) return cut()
      this.limiter.authenticated(socket)
      if (isClientKey(proved)) return void (client = this.events.clients.serve(connection, socket, proved))
      const end = {
        socket,
        end: () => void connection.end(),
        rekey: (done: () => void) => connection.rekey(done),
        takesLargePackets: acceptLargePackets(connection)
      }
      peer = new PeerConnection(end, proved, null, this.events.connection)
      this.serve(connection, peer)
      this.events.connected(peer)
    })
  }

  private rejected(source: string, hasWrongSecret: boolean): void {
    this.counters.failedAuthentications++
    if (!hasWrongSecret) return this.log("info", `authentication from ${source} failed`)
    const message = `refused a node at ${source}: wrong secret, it has none of this node's. Give all replicas the same`
    this.refusals.report(source, message)
  }

  /** Nodes have one user name. Clients may use any, since the key alone distinguishes clients from nodes. */
  private find(blob: Uint8Array, user: string): AuthorizedKey | undefined {
    const node = this.events.find(blob)
    if (node !== undefined) return user === sshUser ? node : undefined
    this.events.clients.refresh()
    return this.events.clients.find(blob)
  }

  /** Lets a peer open each lane once. ssh2 itself refuses all requests without a listener here. */
  private serve(connection: Connection, peer: PeerConnection): void {
    const refuse = (reject: (() => void) | undefined, what: string) => {
      this.counters.refusedChannels++
      this.log("info", `refused ${what} to a peer with the key ${peer.key.fingerprint}`)
      reject?.()
    }
    connection.on("tcpip", (accept, reject, info) => {
      const lanes = [raftLane, bulkLane, serviceLane]
      const name = lanes.find(({ host, port }) => info.destIP === host && info.destPort === port)?.host
      if (name === undefined) return refuse(reject, "forwarding")
      if (name === "service" && this.events.connection.takeLane === undefined) return reject()
      if (peer.hasLane(name)) return refuse(reject, `a second ${name} channel`)
      this.use(peer, name, accept())
    })
    let sessions = 0
    connection.on("session", (accept, reject) => {
      if (++sessions > maxSessions) return refuse(reject, "another session")
      const session: Session = accept()
      session.on("error", (error: Error) => this.log("debug", `a session failed: ${error.message}`))
      session.on("subsystem", (open, deny, info) => {
        const { meeting } = this.events
        if (info.name === meetingSubsystem && meeting !== undefined && !peer.closed) {
          const channel: Duplex | undefined = open()
          return channel === undefined ? undefined : meeting(channel, peer.key)
        }
        if (info.name !== controlSubsystem || peer.hasLane("control")) return refuse(deny, `subsystem ${info.name}`)
        this.use(peer, "control", open())
      })
      session.on("exec", (_open, deny) => refuse(deny, "running a command"))
      session.on("shell", (_open, deny) => refuse(deny, "a shell"))
      session.on("sftp", (_open, deny) => refuse(deny, "sftp"))
    })
  }

  private use(peer: PeerConnection, name: LaneName, channel: Duplex | undefined): void {
    if (channel !== undefined) peer.attach(name, channel)
  }
}
