import { assert, describe, it } from "@effect/vitest"
import { Effect, Latch } from "effect"
import { fakeService, FakeStore } from "./FakeDistKv.ts"
import { assertProblem, serving, untilMetric } from "./Harness.ts"
import { head, open } from "./RawClient.ts"

describe("slow and idle clients (H02)", () => {
  const limits = { headersTimeoutMs: 200, requestTimeoutMs: 400, idleTimeoutMs: 200 }

  it.live("a connection that sends nothing, or its head too slowly, is answered 408 and closed (H02)", () =>
    serving(({ ask, port }) =>
      Effect.gen(function*() {
        for (const bytes of ["", "GET /livez HTT", head("GET /livez", []).slice(0, -2)]) {
          const connection = yield* open(port)
          yield* connection.send(bytes)
          assertProblem(yield* connection.reply(), 408, "DeadlineExceeded")
          yield* connection.end
        }
        assert.strictEqual((yield* ask("GET /livez")).status, 200)
      }), limits))

  // scenario: H02
  // fails-with: keeps-abandoned-bodies
  it.live("a body that does not arrive in time is 408, its bytes are let go and its request is counted out", () =>
    serving(({ port, store }) =>
      Effect.gen(function*() {
        for (
          const [line, headers] of [
            ["PUT /v1/kv/k", ["Content-Length: 10"]],
            ["PUT /v1/kv/k", ["Transfer-Encoding: chunked"]],
            ["POST /key", ["Content-Length: 10"]],
            ["POST /v1/cluster/transfer", ["Content-Length: 10", "Content-Type: application/json"]]
          ] as const
        ) {
          const connection = yield* open(port)
          yield* connection.send(head(line, headers) + "1\r\nx")
          assertProblem(yield* connection.reply(), 408, "DeadlineExceeded")
          yield* connection.end
        }
        yield* untilMetric(port, "distkv_http_body_bytes", 0)
        yield* untilMetric(port, "distkv_http_requests_in_flight", 1)
        assert.strictEqual(store.commands, 0)
      }), limits))

  it.live("a connection without a further request is closed", () =>
    serving(({ port }) =>
      Effect.gen(function*() {
        const connection = yield* open(port)
        yield* connection.send(head("GET /livez", []))
        assert.strictEqual((yield* connection.reply()).status, 200)
        yield* connection.end
      }), limits))

  it.live("a reply that its client does not read is given up", () => {
    const store = new FakeStore()
    for (let i = 0; i < 8; i++) store.put(`k${i}`, new Uint8Array(512 * 1024), store.next())
    return serving(
      ({ port }) =>
        Effect.gen(function*() {
          const lazy = yield* open(port)
          lazy.socket.pause()
          // More than the 36 MiB that the buffers of both sockets can grow to.
          for (let i = 0; i < 100; i++) yield* lazy.send(head("GET /v1/kv/k1", []))
          yield* Effect.callback<void>((resume) => {
            lazy.socket.once("close", () => resume(Effect.void))
            const noticed = setInterval(() => {
              lazy.socket.write("\r\n")
            }, 50)
            lazy.socket.once("close", () => clearInterval(noticed))
          })
        }),
      { replaced: fakeService(store), writeTimeout: "300 millis" }
    )
  })

  // scenario: H02
  // fails-with: makes-every-reply
  it.live("replies that nobody reads have a limit, beyond which reads are 429 and writes go on", () => {
    const store = new FakeStore()
    store.put("large", new Uint8Array(256 * 1024), store.next())
    const ended = Latch.makeUnsafe(false)
    return serving(
      ({ ask, port }) =>
        Effect.gen(function*() {
          const lazy = yield* open(port)
          lazy.socket.pause()
          // Behind a call that waits, no reply reaches the socket.
          yield* lazy.send(head("POST /v1/sessions", []) + head("GET /v1/kv/large", []).repeat(100))
          yield* Effect.eventually(Effect.filterOrFail(
            Effect.map(ask("GET /v1/kv/large"), (reply) => reply),
            (reply) => reply.status === 429,
            () => "not yet"
          ))
          assertProblem(yield* ask("GET /v1/kv?prefix=large"), 429, "Overloaded")
          assert.strictEqual((yield* ask("PUT /v1/kv/k", [], "v")).status, 200)
          assert.strictEqual((yield* ask("GET /v1/kv/k")).body, "v")
          assert.strictEqual((yield* ask("HEAD /v1/kv/large")).status, 200)
          lazy.socket.destroy()
          yield* ended.open
          yield* untilMetric(port, "distkv_http_reply_bytes", 0)
          assert.strictEqual((yield* ask("GET /v1/kv/large")).body.length, 256 * 1024)
        }),
      {
        replaced: { ...fakeService(store), openSession: () => Effect.andThen(ended.await, Effect.interrupt) },
        maxReplyBytes: 8 * 1024 * 1024
      }
    )
  })

  it.live("an answer that waits for a slower one before it has its time only once it is its turn", () => {
    const store = new FakeStore()
    const fake = fakeService(store)
    const get: typeof fake.get = (key, options) =>
      key === "slow" ? Effect.delay(fake.get("k", options), "600 millis") : fake.get(key, options)
    store.put("k", "v", store.next())
    return serving(({ port }) =>
      Effect.gen(function*() {
        const connection = yield* open(port)
        yield* connection.send(head("GET /v1/kv/slow", []) + head("GET /v1/kv/k", []))
        assert.strictEqual((yield* connection.reply()).status, 200)
        assert.strictEqual((yield* connection.reply()).status, 200)
      }), { replaced: { ...fake, get }, writeTimeout: "200 millis" })
  })

  it.live("calls that wait for the cluster leave room for those that look at this node", () => {
    const list = () => Effect.never
    return serving(({ ask, port }) =>
      Effect.gen(function*() {
        const waiting = yield* open(port)
        yield* waiting.send(head("GET /v1/kv?prefix=a", []).repeat(1024))
        yield* untilMetric(port, "distkv_http_requests_in_flight", 1025)
        assertProblem(yield* ask("GET /v1/kv?prefix=a"), 429, "Overloaded")
        assert.strictEqual((yield* ask("GET /v1/cluster")).status, 200)
      }), { replaced: { list } })
  })

  it.live("short replies that nobody reads are made until there is no room at all; then their connection ends", () => {
    const store = new FakeStore()
    store.put("short", new Uint8Array(60 * 1024), store.next())
    return serving(
      ({ ask, port }) =>
        Effect.gen(function*() {
          const lazy = yield* open(port)
          lazy.socket.pause()
          yield* lazy.send(head("GET /v1/kv/short", []).repeat(500))
          // By now the server has read the requests, and answered as many as it can.
          for (let i = 0; i < 3; i++) assert.strictEqual((yield* ask("GET /livez")).status, 200)
          yield* untilMetric(port, "distkv_http_reply_bytes", 0)
          lazy.socket.resume()
          yield* lazy.end
          assert.isBelow(lazy.text.length, 400 * 60 * 1024)
        }),
      { replaced: fakeService(store), maxReplyBytes: 8 * 1024 * 1024 }
    )
  })

  // scenario: H02
  // fails-with: heads-at-leisure
  it.live(
    "a thousand connections that send nothing keep nobody from being served, and are all gone in time",
    () =>
      serving(({ ask, port }) =>
        Effect.gen(function*() {
          const idle = yield* Effect.forEach(Array.from({ length: 1000 }), () => open(port), { concurrency: 50 })
          assert.strictEqual((yield* ask("GET /livez")).status, 200)
          assert.isAtLeast(idle.filter((connection) => !connection.closed).length, 900)
          for (let i = 0; i < 100; i++) {
            assert.strictEqual((yield* ask(`PUT /v1/kv/k${i}`, [], "v")).status, 200)
            assert.strictEqual((yield* ask(`GET /v1/kv/k${i}`)).body, "v")
          }
          yield* Effect.forEach(idle, (connection) => connection.end)
        }), { headersTimeoutMs: 8000, idleTimeoutMs: 8000 }),
    40_000
  )

  // fails-with: no-cap-on-connections
  it.live("connections beyond the cap are dropped and counted, and served again when others end (H02)", () =>
    serving(({ ask, port }) =>
      Effect.gen(function*() {
        const idle = [yield* open(port), yield* open(port)]
        for (const connection of idle) {
          yield* connection.send(head("GET /livez", []))
          yield* connection.reply()
        }
        const third = yield* open(port)
        yield* third.end
        assert.strictEqual(third.text, "")
        idle[0]?.socket.destroy()
        idle[1]?.socket.destroy()
        yield* Effect.forEach(idle, (connection) => connection.end)
        yield* Effect.eventually(Effect.filterOrFail(
          Effect.catchDefect(Effect.map(ask("GET /metrics"), (reply) => reply.body), () => Effect.succeed("")),
          (page) => page.includes("distkv_http_connections_dropped_total"),
          () => "not yet"
        ))
      }), { maxConnections: 2 }))
})
