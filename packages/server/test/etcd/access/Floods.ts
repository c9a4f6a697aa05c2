/** Clients that misbehave, on raw connections. Each stays until the scope closes. */
import { Effect, type Scope } from "effect"
import * as http2 from "node:http2"
import * as net from "node:net"
import type { Method } from "../../../src/etcd/calls/Method.ts"
import { frame } from "../../../src/etcd/wire/Framing.ts"
import type { Message } from "../Etcd.ts"
import { type Transport, writeJson } from "./Transports.ts"

export interface Burst {
  readonly method: Method
  readonly token: string | null
  readonly request: Message
  /** The number of calls on the connection. */
  readonly count: number
  /** `deaf` sends whole requests and reads nothing; `slow` never sends the last byte of a request. */
  readonly manner: "deaf" | "slow"
}

const ignore = (): void => undefined

/** A stream of requests gets this many. */
const repeats = 20

/** Without a window, the node can send nothing but headers. */
const deaf = { settings: { initialWindowSize: 0 }, peerMaxConcurrentStreams: 65_536, maxSessionMemory: 1024 }

export const openDeafSession = (port: number): Effect.Effect<http2.ClientHttp2Session, never, Scope.Scope> =>
  Effect.acquireRelease(
    Effect.sync(() => http2.connect(`http://127.0.0.1:${port}`, deaf).on("error", ignore)),
    (open) => Effect.sync(() => open.destroy())
  )

const floodGrpc = Effect.fnUntraced(function*(port: number, bursts: ReadonlyArray<Burst>) {
  const session = yield* openDeafSession(port)
  const sent: Array<Promise<unknown>> = []
  for (const { count, manner, method, request, token } of bursts) {
    const headers = {
      ":method": "POST",
      ":path": method.path,
      "content-type": "application/grpc",
      ...token !== null && { token }
    }
    const bytes = frame(method.request, request)
    const all = method.kind === "duplex" ? Buffer.concat(Array.from({ length: repeats }, () => bytes)) : bytes
    for (let i = 0; i < count; i++) {
      const stream = session.request(headers).on("error", ignore)
      sent.push(
        new Promise((done) => stream.on("close", done).write(manner === "slow" ? bytes.subarray(0, -1) : all, done))
      )
      if (manner === "deaf" && method.kind !== "duplex") stream.end()
    }
  }
  yield* Effect.promise(() => Promise.all(sent))
})

const floodJson = Effect.fnUntraced(function*(port: number, bursts: ReadonlyArray<Burst>) {
  for (const { count, manner, method, request, token } of bursts) {
    const body = writeJson(method, request).repeat(method.kind === "duplex" && manner === "deaf" ? repeats : 1)
    const text = `POST /v3${method.json[0]} HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: ${body.length}\r\n` +
      `${token === null ? "" : `Authorization: ${token}\r\n`}\r\n${body}`
    const socket = yield* Effect.acquireRelease(
      Effect.sync(() => net.connect(port, "127.0.0.1").on("error", ignore).pause()),
      (open) => Effect.sync(() => open.destroy())
    )
    yield* Effect.callback<void>((resume) => {
      socket.write(manner === "slow" ? text.slice(0, -1) : text.repeat(count), () => resume(Effect.void))
    })
  }
})

export const flood = (
  transport: Transport,
  port: number,
  bursts: ReadonlyArray<Burst>
): Effect.Effect<void, never, Scope.Scope> => transport === "gRPC" ? floodGrpc(port, bursts) : floodJson(port, bursts)
