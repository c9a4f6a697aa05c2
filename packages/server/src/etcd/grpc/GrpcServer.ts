/** Serves gRPC on the connections that the HTTP listener passes on. */
import * as http2 from "node:http2"
import type { Duplex } from "node:stream"
import type { EtcdNode } from "../calls/EtcdNode.ts"
import { Exchange, windowBytes } from "../calls/Exchange.ts"
import type { Method } from "../calls/Method.ts"
import { unimplemented } from "../calls/Status.ts"
import { Arrivals } from "./Arrivals.ts"
import { greet } from "./Greeting.ts"
import { readArrival } from "./Metadata.ts"
import { StreamWire } from "./StreamWire.ts"
import { Turns } from "./Turns.ts"

const sessionOptions: http2.ServerOptions = {
  // The admission limits the calls of a credential, on however many connections.
  settings: { maxConcurrentStreams: 65_536, initialWindowSize: windowBytes, maxHeaderListSize: 16 * 1024 },
  // In MiB. Above it, Node refuses new calls; the admission has refused them long before.
  maxSessionMemory: 1024,
  // Each cancelled call is a reset. Beyond this rate, 33 a second by default, Node ends the connection with all its
  // calls.
  streamResetBurst: 65_536,
  streamResetRate: 65_536
}

const connectionWindowBytes = 4 * 1024 * 1024

/** Idle connections stay open, since gRPC's clients expect that. One that answers no ping in this time is closed. */
const pingMs = 60_000

const ignore = (): void => undefined

const isGrpc = (type: string | undefined): boolean =>
  type === "application/grpc" || /^application\/grpc(\+proto)?(;|$)/.test(type ?? "")

interface Connection {
  readonly socket: Duplex
  readonly turns: Turns
  readonly arrivals: Arrivals
}

export class GrpcServer {
  readonly #node: EtcdNode
  readonly #methods: ReadonlyMap<string, Method>
  /** With true while a ping is unanswered. */
  readonly #sessions = new Map<http2.ServerHttp2Session, boolean>()
  readonly #timer = setInterval(() => this.#ping(), pingMs).unref()

  constructor(node: EtcdNode, methods: ReadonlyArray<Method>) {
    this.#node = node
    this.#methods = new Map(methods.map((method) => [method.path, method]))
  }

  readonly accept = (socket: Duplex): void => greet(socket, (frames) => this.#open(socket, frames))

  #open(socket: Duplex, frames: Duplex): void {
    const session = http2.performServerHandshake(frames, sessionOptions)
    this.#sessions.set(session, false)
    // After an error of the protocol or the socket, Node closes the connection and each of its streams.
    session.on("error", ignore).once("close", () => {
      this.#sessions.delete(session)
      socket.destroy()
    })
    // The HTTP server's sockets stay half open, and Node would wait for streams that can never end.
    socket.once("end", () => session.destroy())
    session.once("connect", () => {
      if (!session.destroyed) session.setLocalWindowSize(connectionWindowBytes)
      if (this.#node.state.draining) session.close()
    })
    const connection = { socket, turns: new Turns(session), arrivals: new Arrivals() }
    session.on("stream", (stream, headers) => {
      // A reset by the client is an error, and is followed by `close`.
      connection.arrivals.add(stream.on("error", ignore), () => this.#serve(connection, stream, headers))
    })
  }

  /** Sends `GOAWAY`, so that clients make their next calls elsewhere. A connection closes after its last call. */
  drain(): void {
    for (const session of this.#sessions.keys()) session.close()
  }

  destroy(): void {
    clearInterval(this.#timer)
    for (const session of this.#sessions.keys()) session.destroy()
  }

  #serve(
    { arrivals, socket, turns }: Connection,
    stream: http2.ServerHttp2Stream,
    headers: http2.IncomingHttpHeaders
  ): void {
    if (headers[":method"] !== "POST" || !isGrpc(headers["content-type"])) return refuseOther(stream)
    const wire = new StreamWire(stream, turns)
    const path = headers[":path"] ?? ""
    const method = this.#methods.get(path)
    if (method === undefined) return wire.end(unimplemented(`unknown method ${path}`), null)
    const exchange = new Exchange(this.#node, method, wire, readArrival(socket, headers))
    stream.on("close", () => exchange.close()).on("aborted", () => {
      arrivals.noteCancellation()
      // After a reset without an error code, Node keeps a stream that is paused or has unsent bytes.
      setImmediate(() => stream.destroy())
    })
    stream.on("data", (chunk: Buffer) => exchange.push(chunk)).on("end", () => stream.aborted || exchange.finish())
    exchange.begin()
  }

  #ping(): void {
    for (const [session, isUnanswered] of this.#sessions) {
      if (isUnanswered) session.destroy()
      if (session.destroyed || session.closed) continue
      this.#sessions.set(session, true)
      session.ping((error) => {
        if (error === null && this.#sessions.has(session)) this.#sessions.set(session, false)
      })
    }
  }
}

/** Has no body, so that a client that reads nothing holds nothing. */
const refuseOther = (stream: http2.ServerHttp2Stream): void => {
  const reason = "this port serves only gRPC over HTTP/2; use HTTP/1.1 for everything else"
  stream.respond({ ":status": 415, "grpc-status": "3", "grpc-message": reason }, { endStream: true })
}
