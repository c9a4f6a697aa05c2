/**
 * The local socket of a node that `open` has started. Only the node's user can reach it, so every connection has the
 * operator's rights. The code that serves a protocol is loaded when a connection first asks for it.
 */
import { DistKv } from "@distkv/core"
import { Effect, Redacted, Scope } from "effect"
import type { Socket } from "node:net"
import type { LocalOptions } from "../options/LocalOptions.ts"
import { readRedisUrl } from "../redis/RedisPlan.ts"
import { type Greeting, Purpose } from "./Protocol.ts"
import { publish } from "./Publishing.ts"

interface Facts extends LocalOptions {
  readonly dataDir: string
  readonly maxValueBytes: number | undefined
  readonly http: NonNullable<Greeting["http"]> | undefined
}

type Accept = (socket: Socket) => void

/** The node must hold the directory. Closing the scope answers the calls in progress, and then ends all connections. */
export const listenLocally = Effect.fnUntraced(function*(
  { dataDir, http, maxValueBytes, redisPassword, terms }: Facts
): Effect.fn.Return<void, never, DistKv | Scope.Scope> {
  const kv = yield* DistKv
  const redisUrl = yield* readRedisUrl(kv, redisPassword)
  const run = Effect.runForkWith(yield* Effect.context())
  const sockets = new Set<Socket>()
  yield* Effect.addFinalizer(() => Effect.sync(() => sockets.forEach((socket) => socket.destroy())))
  const serving = yield* Scope.fork(yield* Effect.scope)
  const once = (start: Effect.Effect<Accept, never, Scope.Scope>) => Effect.cached(Scope.provide(start, serving))
  const frames = yield* once(
    Effect.flatMap(Effect.promise(() => import("./serveFrames.ts")), ({ serveFrames }) => serveFrames(kv))
  )
  const commands = yield* once(
    Effect.flatMap(Effect.promise(() => import("./serveHttp.ts")), ({ serveHttp }) => serveHttp(kv, maxValueBytes))
  )
  const pass = (socket: Socket, unread: Buffer, server: Effect.Effect<Accept>): void => {
    socket.pause()
    if (unread.length > 0) socket.unshift(unread)
    const served = Effect.catchDefect(
      Effect.map(server, (accept) => socket.destroyed ? undefined : accept(socket)),
      (defect) =>
        Effect.andThen(Effect.sync(() => socket.destroy()), Effect.logError("the local socket failed", defect))
    )
    run(Effect.forkIn(served, serving))
  }
  const route = (socket: Socket, first: Buffer): void => {
    if (first[0] !== Purpose.visit && first[0] !== Purpose.frames) return pass(socket, first, commands)
    if (terms === null) return void socket.destroy()
    if (first[0] === Purpose.frames) return pass(socket, first.subarray(1), frames)
    const greeting: Greeting = {
      terms: Redacted.value(terms),
      http: http ? { url: http.url, port: http.port } : null,
      redisUrl
    }
    socket.resume().write(`${JSON.stringify(greeting)}\n`)
  }
  yield* publish(dataDir, { shared: terms !== null, http: http !== undefined }, {
    accept: (socket) => {
      sockets.add(socket)
      socket.on("error", () => socket.destroy()).once("close", () => sockets.delete(socket))
      socket.once("data", (first: Buffer) => route(socket, first))
    },
    fail: (error) => void run(Effect.logWarning("the local socket failed", error))
  })
})
