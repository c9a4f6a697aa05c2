/** gRPC by hand, for what a real client would hide or never do. */
import { Effect, type Scope } from "effect"
import * as http2 from "node:http2"
import * as net from "node:net"
import type { Duplex } from "node:stream"

/** `to` is a socket, or a port on loopback. */
export const openSession = (to: Duplex | number): Effect.Effect<http2.ClientHttp2Session, never, Scope.Scope> =>
  Effect.acquireRelease(
    Effect.sync(() => {
      const socket = typeof to === "number" ? net.connect(to, "127.0.0.1") : to
      return http2.connect("http://127.0.0.1", { createConnection: () => socket, maxSessionMemory: 1000 })
        .on("error", () => socket.destroy())
    }),
    (session) => Effect.sync(() => session.destroy())
  )

export interface RawEnd {
  /** Undefined if the call was cut off. */
  readonly status: string | undefined
  readonly message: string | undefined
  readonly httpStatus: number | undefined
  readonly body: Buffer
}

export interface RawCall {
  readonly stream: http2.ClientHttp2Stream
  /** Reads the response to its end. Nothing is read before. */
  readonly ended: Effect.Effect<RawEnd>
}

/** `method` is like `KV/Put`. */
export const beginRaw = (
  session: http2.ClientHttp2Session,
  method: string,
  headers: http2.OutgoingHttpHeaders = {}
): RawCall => {
  const stream = session.request({
    ":method": "POST",
    ":path": `/etcdserverpb.${method}`,
    "content-type": "application/grpc",
    ...headers
  })
  const seen: Record<string, unknown> = {}
  const note = (more: object): void => void Object.assign(seen, more)
  stream.on("response", note).on("trailers", note).on("error", () => stream.destroy())
  const ended = Effect.callback<RawEnd>((resume) => {
    const chunks: Array<Buffer> = []
    const finish = (): void =>
      resume(Effect.succeed({
        status: seen["grpc-status"] as string | undefined,
        message: seen["grpc-message"] as string | undefined,
        httpStatus: seen[":status"] as number | undefined,
        body: Buffer.concat(chunks)
      }))
    if (stream.destroyed) finish()
    else stream.on("data", (chunk: Buffer) => chunks.push(chunk)).on("close", finish).on("end", finish)
  })
  return { stream, ended }
}

export const callRaw = (
  session: http2.ClientHttp2Session,
  method: string,
  bytes: Uint8Array,
  headers?: http2.OutgoingHttpHeaders
): Effect.Effect<RawEnd> =>
  Effect.suspend(() => {
    const { ended, stream } = beginRaw(session, method, headers)
    stream.end(bytes)
    return ended
  })
