/** A program's servers, which open no port, and connections to them in memory. */
import type { Undo } from "@distkv/simulator/internal/explore"
import { Predicate } from "effect"
import { AsyncResource } from "node:async_hooks"
import { ServerResponse } from "node:http"
import { Server } from "node:net"
import { Duplex } from "node:stream"
import { Server as TlsServer } from "node:tls"
import { type Program, replaceCall, runOutside } from "./Current.ts"

/** The private members by which `close` waits for connections. */
interface CountingServer extends Server {
  _connections: number
  readonly _emitCloseIfDrained: () => void
}

const address = "127.0.0.1"
const firstFreePort = 49_152

/** True for a server of `node:http` or `node:https`. */
export const speaksHttp = (server: Server): boolean => "closeAllConnections" in server

const listen = ({ listening, servers }: Program, args: ReadonlyArray<unknown>, server: Server): Server => {
  const port = Number(Predicate.hasProperty(args[0], "port") ? args[0].port : args[0]) || firstFreePort + servers.size
  const getsockname = (into: object): void => void Object.assign(into, { address, family: "IPv4", port })
  Object.assign(server, { _handle: { getsockname, close: () => {}, ref: () => {}, unref: () => {} } })
  servers.set(server.once("close", () => servers.delete(server)), port)
  for (const callback of args.filter(Predicate.isFunction)) server.once("listening", callback as () => void)
  setImmediate(() => {
    if (server.listening) server.emit("listening")
    if (speaksHttp(server)) listening.resolve()
  })
  return server
}

export const replaceServers = (): ReadonlyArray<Undo> => [
  replaceCall(Server.prototype, "listen", (program, args, _, server) => listen(program, args, server)),
  // Node caches the real date for all servers, and clears it by a timer, which would end with the run.
  replaceCall(ServerResponse.prototype, "writeHead", (_, _args, writeHead, response) => {
    response.sendDate = false
    return writeHead()
  })
]

/** One end of a connection. Its events have the async context in which it was made. */
class MemorySocket extends Duplex {
  readonly remoteAddress: string = address
  readonly remoteFamily: string = "IPv4"
  readonly remotePort: number = firstFreePort - 1
  readonly localAddress: string = address
  readonly localPort: number
  peer: MemorySocket | undefined
  /** Node sets it, and keeps it alive until the socket closes. */
  parser: { readonly remove: () => void; readonly close: () => void } | null = null
  readonly #owner: Program["owner"]
  readonly #context = new AsyncResource("distkv")

  constructor(owner: Program["owner"], port: number) {
    super()
    this.#owner = owner
    this.localPort = port
    // Closing the socket would run the listeners of a process that has crashed.
    owner.parts.loop.defer(() => {
      this.parser?.remove()
      this.parser?.close()
    })
  }

  /** A request's handler runs within this, and may throw. */
  receive(chunk: Buffer | null): void {
    const push = (): void => {
      try {
        if (!this.#owner.isOver && !this.destroyed) this.push(chunk)
      } catch (error) {
        this.#owner.onUncaught(error)
      }
    }
    this.#context.runInAsyncScope(() => process.nextTick(push))
  }

  override _read(): void {}

  override _write(chunk: Buffer, _: BufferEncoding, done: () => void): void {
    this.peer?.receive(chunk)
    done()
  }

  override _final(done: () => void): void {
    this.peer?.receive(null)
    done()
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.peer?.receive(null)
    done(error)
  }

  address(): object {
    return { address, family: "IPv4", port: this.localPort }
  }

  destroySoon(): void {
    this.end(() => this.destroy())
  }

  // A connection in memory has nothing to tune, and does not time out.
  readonly setTimeout = (): this => this
  readonly setNoDelay = (): this => this
  readonly setKeepAlive = (): this => this
  readonly ref = (): this => this
  readonly unref = (): this => this
}

/** Returns the client's end. A server for HTTPS gets the connection as if its handshake were over. */
export const connectTo = ({ owner, servers }: Program, server: Server): Duplex => {
  const counting = server as CountingServer
  const encrypted = server instanceof TlsServer
  const accepted = new MemorySocket(owner, servers.get(server)!)
  const client = runOutside(() => new MemorySocket(owner, accepted.remotePort))
  client.peer = Object.assign(accepted, { peer: client }, encrypted && { encrypted })
  counting._connections++
  accepted.once("close", () => {
    counting._connections--
    counting._emitCloseIfDrained()
  })
  server.emit(encrypted ? "secureConnection" : "connection", accepted)
  return client
}
