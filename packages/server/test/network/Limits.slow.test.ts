import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { maxPipelined } from "../../src/access/admission/Limits.ts"
import { assertProblem } from "../http/Harness.ts"
import { head } from "../http/RawClient.ts"
import { reachableNode, until, ways } from "./ReachableNode.ts"

const MiB = 1024 * 1024
const put = (bytes: number): string => head("PUT /v1/kv/k", [`Content-Length: ${bytes}`])
const livez = head("GET /livez", [])

/** Node counts the target, and the names and values of headers. */
const headOf = (bytes: number): string =>
  head("GET /livez", [`X: ${"x".repeat(bytes - "/livezHostlocalhostX".length)}`])

describe.each(ways)("the limits of %s connections", (way) => {
  it.live("headers and bodies pass at their size, and not one byte above it", () =>
    Effect.gen(function*() {
      const node = yield* reachableNode(way, { httpLimits: { maxHeaderBytes: 2000, bodyMemory: 100_000 } })
      const { end, reply, send } = yield* node.open
      for (const [bytes, status] of [[100_000, 200], [100_001, 429], [MiB, 429], [MiB + 1, 413]] as const) {
        yield* send(put(bytes) + "x".repeat(bytes))
        assert.strictEqual((yield* reply()).status, status)
      }
      yield* send(headOf(1999))
      assert.strictEqual((yield* reply()).status, 200)
      yield* send(headOf(2000))
      assertProblem(yield* reply(), 431, "InvalidRequest")
      yield* end
    }))

  it.live.each(["maxConnections", "maxConnectionsPerClient"])(
    "one more than %s is closed",
    (limit) =>
      Effect.gen(function*() {
        const node = yield* reachableNode(way, { httpLimits: { [limit]: 2 } })
        const served = Effect.tap(node.open, ({ reply, send }) => Effect.andThen(send(livez), reply()))
        const [first] = yield* Effect.all([served, served])
        const third = yield* node.open
        yield* Effect.andThen(third.send(livez), third.end)
        assert.strictEqual(third.text, "")
        assert.include(node.logged.join(), "--http-max-connections")
        first.socket.destroy()
        yield* until("a place is free", () => node.listener.connections.size === 1)
        yield* served
      })
  )

  it.live("pipelined requests with large replies are all answered, and a drain waits for a call", () =>
    Effect.gen(function*() {
      const node = yield* reachableNode(way)
      yield* node.kv.set("large", new Uint8Array(MiB))
      const { end, reply, send } = yield* node.open
      yield* send((head("GET /v1/kv/large?consistency=stale", []) + put(70_000) + "x".repeat(70_000)).repeat(6))
      for (let i = 0; i < 12; i++) assert.strictEqual((yield* reply()).status, 200)
      yield* send(head("PUT /v1/kv/k", ["Content-Length: 1", "Expect: 100-continue"]))
      assert.strictEqual((yield* reply()).status, 100)
      const draining = yield* Effect.forkChild(node.drain)
      yield* until("it drains", () => !node.listener.server.listening)
      assert.isUndefined(draining.pollUnsafe())
      yield* send("x")
      assert.strictEqual((yield* reply()).status, 200)
      yield* Effect.andThen(end, Fiber.join(draining))
    }))
})

// A busy machine can only make these times longer. `npm run chaos -- limits` also stays just below each of them.
it.live("slow headers, slow bodies, idle connections and unread replies are cut off, and not early", () =>
  Effect.forEach(ways, (way) =>
    Effect.gen(function*() {
      const httpLimits = { headersTimeout: 2000, requestTimeout: 2500, idleTimeout: 1000, writeTimeout: 1000 }
      const node = yield* reachableNode(way, { httpLimits })
      yield* node.kv.set("large", new Uint8Array(MiB))
      const deaf = yield* node.open
      deaf.socket.pause().write(head("GET /v1/kv/large", []).repeat(20))
      const cases = [["GET / HT", 2000, 408], [`${put(2)}x`, 2500, 408], [livez, 1000, 200]] as const
      yield* Effect.forEach(cases, ([text, limitMs, status]) =>
        Effect.gen(function*() {
          const began = performance.now()
          const { end, reply, send } = yield* node.open
          yield* Effect.andThen(send(text), end)
          assert.isAtLeast(performance.now() - began, limitMs - 10, way)
          assert.strictEqual((yield* reply()).status, status, way)
        }), { concurrency: "unbounded" })
      yield* node.listener.connections.closed
    }), { concurrency: "unbounded" }))

it.live("one pipelined request too many closes its connection, which frees the places", () =>
  Effect.gen(function*() {
    const { listener, open } = yield* reachableNode("plain")
    const waiting = head("GET /v1/watch?key=a", [])
    const read = head("GET /v1/kv/a?minRevision=99&timeout=60s", [])
    // An admin may hold three times as many as stay free. The first request does not wait.
    const share = maxPipelined * 3 / 4
    for (let round = 0; round < 2; round++) {
      let parsed = 0
      listener.server.on("request", () => parsed++)
      const { end, send } = yield* open
      yield* Effect.andThen(send(waiting + read.repeat(share + 100)), end)
      assert.strictEqual(parsed, share + 2)
      // A request that still waits for its time slice keeps its place until then. This one gets its slice after them.
      const next = yield* open
      yield* next.send(head("GET /v1/kv/app/a", ["Connection: close"]))
      assert.strictEqual((yield* next.reply()).status, 200)
      yield* listener.connections.closed
    }
  }))
