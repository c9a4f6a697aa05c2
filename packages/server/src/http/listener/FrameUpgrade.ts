/** Turns requests for `/v1/frames` into WebSockets, and finds their callers as the dispatcher does for HTTP. */
import { framesPath, maxCurrentValueBytes, maxMessageBytes, problemOf } from "@distkv/client/internal"
import { InvalidRequest, Overloaded, type ServiceError, Shutdown } from "@distkv/core"
import type { Backend, Spans } from "@distkv/core/internal"
import { Effect } from "effect"
import type { IncomingMessage, Server } from "node:http"
import type { Socket } from "node:net"
import { type WebSocket, WebSocketServer } from "ws"
import { Ticket } from "../../access/admission/Ticket.ts"
import { Caller } from "../../access/Caller.ts"
import { findSecret } from "../../access/Secrets.ts"
import { FrameServer } from "../../frames/FrameServer.ts"
import { maxHelloBytes } from "../../frames/Greeting.ts"
import type { FrameLimits } from "../../frames/Serving.ts"
import { channelOverSocket } from "../../frames/SocketChannel.ts"
import { problemAnswer, writeAnswer } from "../protocol/Answer.ts"
import { answerAndClose } from "../protocol/BrokenRequest.ts"
import type { Shared } from "../serving/Serving.ts"
import type { Handler, Upgrader } from "./HttpListener.ts"
import { cutOff } from "./Pipelines.ts"

/** The time in which a node in doubt must learn if it knows a token, in milliseconds. Clients wait five seconds. */
const catchUpMs = 2000

/** Node takes 0 for no limit. */
const orNever = (ms: number): number => ms === 0 ? Infinity : ms

const findLimits = ({ maxValueBytes, writeTimeoutMs }: Shared, server: Server): FrameLimits => ({
  maxValueBytes,
  maxCallBytes: 4 * 1024 * 1024,
  maxValues: 8192,
  maxCurrentBytes: maxCurrentValueBytes,
  helloMs: orNever(server.headersTimeout),
  idleMs: orNever(server.keepAliveTimeout),
  silenceMs: orNever(server.timeout),
  stallMs: writeTimeoutMs,
  pauseMs: 600_000
})

const noRoom = new Overloaded({
  message: "this node has too many connections; try another node",
  reason: "quota",
  retryAfterMs: 1000
})

const admit = Effect.fnUntraced(function*(
  { browserGuard, connections, gate }: Shared,
  backend: Backend,
  request: IncomingMessage,
  token: string
): Effect.fn.Return<Caller, ServiceError> {
  const secret = findSecret(`Bearer ${token}`)
  let identified = gate.identify(request.socket, secret)
  // The doubt about a known caller is settled for each of its calls, some of which need no leader.
  if (!(identified instanceof Caller) && gate.isInDoubt(identified)) {
    const ticket = new Ticket(gate.anonymous)
    const busy = ticket.take("otherCalls", 1)
    if (busy !== null) return yield* busy
    yield* Effect.ensuring(gate.catchUp("leader", catchUpMs), Effect.sync(() => ticket.close()))
    // The node ends the wait in the middle of its turn.
    yield* Effect.yieldNow
    identified = gate.identify(request.socket, secret)
  }
  if (!(identified instanceof Caller)) return yield* identified
  const foreign = browserGuard.refusal(request, null, "call", identified.via)
  if (foreign !== undefined) return yield* foreign
  if (connections.claim(request.socket, identified.account)) return identified
  backend.countRefusal("quota")
  return yield* noRoom
})

/** `ws` keeps a message until it is complete, and would answer pings even if the client reads nothing. */
const limitSocket = (webSocket: WebSocket, socket: Socket): () => void => {
  let bytes = 0
  const count = (chunk: Buffer): void => {
    bytes += chunk.length
    if (bytes > 2 * maxHelloBytes) socket.destroy()
  }
  socket.prependListener("data", count)
  webSocket.on("ping", (data) => {
    if (webSocket.bufferedAmount === 0) webSocket.pong(data)
  })
  return () => void socket.off("data", count)
}

export interface Frames {
  readonly server: FrameServer
  readonly upgrade: Upgrader
}

export const makeFrames = (shared: Shared, http: Server, backend: Backend, spans: Spans | null): Frames => {
  const { gate, metrics, run, state } = shared
  const limits = findLimits(shared, http)
  const server = new FrameServer({ backend, gate, run, limits, metrics, spans, isTrusted: false })
  const sockets = new WebSocketServer({
    noServer: true,
    clientTracking: false,
    perMessageDeflate: false,
    autoPong: false,
    maxPayload: maxMessageBytes
  })
  sockets.on("wsClientError", ({ message }, socket) => {
    answerAndClose(
      problemOf(new InvalidRequest({ message: `invalid WebSocket request: ${message}` })),
      socket as Socket
    )
  })
  const upgrade: Upgrader = (request, socket, head) => {
    if (state.draining) return answerAndClose(problemOf(new Shutdown()), socket)
    sockets.handleUpgrade(request, socket, head, (webSocket) => {
      const lift = limitSocket(webSocket, socket)
      server.accept(
        channelOverSocket(webSocket),
        (token) => Effect.tap(admit(shared, backend, request, token), () => Effect.sync(lift))
      )
    })
  }
  return { server, upgrade }
}

const notUpgraded = problemAnswer(
  problemOf(
    new InvalidRequest({
      message: `${framesPath} is a WebSocket for distkv's own client; a proxy must pass on the headers Upgrade and ` +
        "Connection. GET /docs lists the routes for other clients"
    }),
    426
  ),
  "Upgrade: websocket\r\nConnection: Upgrade\r\n"
)

/** Answers requests for the frames' path that are no upgrade, with or without a token. */
export const refusePlainRequests = (handler: Handler): Handler => (request, response, expectsContinue) => {
  if (request.url !== framesPath) return handler(request, response, expectsContinue)
  // The first answer has closed the connection.
  if (response.socket === null) return cutOff(request.socket)
  writeAnswer(response.on("error", () => request.socket.destroy()), notUpgraded, true)
}
