/** Serves the dashboard's views of keys with the node's own HTTP routes, on a server that has no port. */
import { type DistKv, InvalidRequest } from "@distkv/core"
import { Effect, type Scope } from "effect"
import { type IncomingMessage, request } from "node:http"
import type { Socket } from "node:net"
import { duplexPair, type Readable } from "node:stream"
import { serveHttp } from "../local/serveHttp.ts"
import { type Incoming, privateHeaders, type Reply } from "./Messages.ts"

export type ServeKeys = (method: string, target: string, incoming: Incoming) => Effect.Effect<Reply, InvalidRequest>

/** The application's cookies and credentials are not passed on. */
const passedHeaders = ["accept", "if-match", "if-none-match"]

/** That of the page's editor. The store's own limit applies too. */
const maxValueBytes = 4 * 1024 * 1024

const readValue = (body: Readable | null): Effect.Effect<Buffer, InvalidRequest> =>
  Effect.tryPromise({
    try: async () => {
      if (body === null) throw new Error("the application has parsed it, so mount the dashboard before that parser")
      const chunks: Array<Uint8Array> = []
      let bytes = 0
      for await (const chunk of body) if ((bytes += chunk.length) <= maxValueBytes) chunks.push(chunk)
      if (bytes > maxValueBytes) throw new Error(`it has over ${maxValueBytes} bytes`)
      return Buffer.concat(chunks)
    },
    catch: (error) => new InvalidRequest({ message: `the value cannot be read: ${(error as Error).message}` })
  })

const toReply = (answer: IncomingMessage): Reply => ({
  status: answer.statusCode!,
  headers: { "Content-Type": answer.headers["content-type"] ?? "application/octet-stream", ...privateHeaders },
  body: answer.statusCode === 204 || answer.statusCode === 304 ? (answer.resume(), null) : answer
})

const connect = (accept: (socket: Socket) => void): Socket => {
  const [near, far] = duplexPair()
  near.on("close", () => far.destroy())
  far.on("close", () => near.push(null))
  accept(
    Object.assign(far as Socket, { ref: () => far, unref: () => far, setTimeout: () => far, setKeepAlive: () => far })
  )
  return near as Socket
}

/** A spread would also copy the present node's tokens, which these routes do not need. */
const copyCalls = (kv: DistKv["Service"]): DistKv["Service"] =>
  Object.fromEntries(Object.entries(kv)) as DistKv["Service"]

export const startKeyRoutes = (kv: DistKv["Service"]): Effect.Effect<ServeKeys, never, Scope.Scope> =>
  // A server binds to the node behind a service, which may be replaced. With a copy, it calls the service instead.
  Effect.map(serveHttp(copyCalls(kv), maxValueBytes), (accept) =>
    Effect.fnUntraced(function*(method: string, path: string, { header, openBody }: Incoming) {
      const value = method === "PUT" ? yield* readValue(openBody()) : undefined
      const headers = Object.fromEntries(
        passedHeaders.map((name) => [name, header(name)]).filter(([, text]) =>
          text
        )
      )
      return yield* Effect.callback<Reply>((resume) => {
        request({ method, path, headers, createConnection: () => connect(accept) })
          .on("response", (answer) => resume(Effect.succeed(toReply(answer))))
          .on("error", (error) => resume(Effect.die(error)))
          .end(value)
      })
    }))
