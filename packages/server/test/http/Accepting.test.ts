import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Layer } from "effect"
import type { Socket } from "node:net"
import { text } from "node:stream/consumers"
import { setImmediate as nextTurn } from "node:timers/promises"
import { afterEach, beforeEach, vi } from "vitest"
import { HttpListener, type HttpListenerOptions } from "../../src/http/listener/HttpListener.ts"
import { head, open, type RawConnection } from "./RawClient.ts"

const count = 50

/** A listener that answers with the body, and notes how many connections were open at each request. */
const listen = Effect.fnUntraced(function*(options: HttpListenerOptions = {}) {
  const listener = Context.get(yield* Layer.build(HttpListener.layer({ port: 0, ...options })), HttpListener)
  const openAtRequests: Array<number> = []
  yield* listener.serve((request, response) => {
    openAtRequests.push(listener.connections.size)
    text(request).then((body) => response.end(body), () => response.destroy())
  })
  return { ...listener, openAtRequests }
})

/** All connections are in the kernel's queue before the first is accepted. */
const openAll = (port: number) => Effect.all(Array.from({ length: count }, () => open(port)))

const send = (connections: ReadonlyArray<RawConnection>, bodyOf: (index: number) => string, ...more: Array<string>) =>
  Effect.forEach(connections, (connection, index) => {
    const body = bodyOf(index)
    return connection.send(head("PUT /", [`Content-Length: ${body.length}`, ...more]) + body)
  })

const readBodies = (connections: ReadonlyArray<RawConnection>) =>
  Effect.forEach(connections, (connection) => Effect.map(connection.reply(), ({ body }) => body))

describe("connections that arrive together", () => {
  beforeEach(() => void vi.useFakeTimers({ toFake: ["performance"] }))
  afterEach(() => void vi.useRealTimers())

  // fails-with: serves-between-accepts
  it.live("are all accepted before any but the first is served, and lose no bytes", () =>
    Effect.gen(function*() {
      const { openAtRequests, port } = yield* listen()
      const connections = yield* openAll(port)
      const bodyOf = (index: number): string => Array.from({ length: 20 * index ** 2 }, (_, n) => n).join()
      yield* send(connections, bodyOf)
      assert.deepStrictEqual(yield* readBodies(connections), connections.map((_, index) => bodyOf(index)))
      assert.isBelow(openAtRequests[0]!, count)
      assert.deepStrictEqual(openAtRequests.slice(1), Array(count - 1).fill(count))
    }))

  // fails-with: accepts-without-end
  it.live("wait for at most a second", () =>
    Effect.gen(function*() {
      const { openAtRequests, port, server } = yield* listen()
      server.on("connection", () => vi.advanceTimersByTime(100))
      const connections = yield* openAll(port)
      yield* send(connections, String)
      yield* readBodies(connections)
      assert.isBelow(openAtRequests[1]!, count / 2)
    }))

  // fails-with: reads-while-it-waits
  it.live("are not read while they wait", () =>
    Effect.gen(function*() {
      const { port, server } = yield* listen()
      const accepted: Array<Socket> = []
      let readers = -1
      server.on("connection", (socket: Socket) => {
        if (accepted.push(socket) === count) readers = accepted.filter(({ bytesRead }) => bytesRead > 0).length
      })
      const connections = yield* openAll(port)
      yield* send(connections, String)
      yield* readBodies(connections)
      assert.strictEqual(readers, 1)
    }))

  // fails-with: begins-all-in-one-turn
  it.live("begin a few in each turn", () =>
    Effect.gen(function*() {
      const { port, server } = yield* listen()
      const requestsByTurn: Array<number> = []
      let requests = 0
      server.on("request", () => {
        if (++requests > 1) return
        setImmediate(() => {
          requestsByTurn.push(requests)
          requests = 0
        })
      })
      const connections = yield* openAll(port)
      yield* send(connections, String)
      yield* readBodies(connections)
      yield* Effect.promise(() => nextTurn())
      assert.strictEqual(Math.max(...requestsByTurn), 16)
    }))

  // fails-with: waits-at-the-limit
  it.live.each(["maxConnections", "maxConnectionsPerClient"])(
    "are all served if they are short, and more than %s",
    (limit) =>
      Effect.gen(function*() {
        const { port } = yield* listen({ [limit]: 20 })
        const connections = yield* openAll(port)
        yield* send(connections, String, "Connection: close")
        assert.deepStrictEqual(yield* readBodies(connections), connections.map((_, index) => String(index)))
      })
  )

  it.live.each(["end", "resetAndDestroy"] as const)(
    "are closed if their clients leave by %s while they wait",
    (leave) =>
      Effect.gen(function*() {
        const { connections, port, server } = yield* listen()
        const clients = yield* openAll(port)
        yield* Effect.callback<void>((resume) => {
          let accepted = 0
          server.on("connection", () => {
            clients[accepted++]!.socket[leave]()
            if (accepted === count) resume(Effect.void)
          })
        })
        yield* connections.closed
        assert.strictEqual(connections.size, 0)
      })
  )
})
