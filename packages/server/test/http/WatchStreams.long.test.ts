/** Tests the watches of a real node after their beginning, when they are served without fibers. */
import { DistKv, DistKvLayer } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { queryObjects } from "node:v8"
import { HttpServer } from "../../src/HttpServer.ts"
import { onNode, untilMetric } from "./Harness.ts"
import { head } from "./RawClient.ts"
import { begin, lines, messages } from "./WatchClient.ts"

const many = (watches: ReadonlyArray<object>) => begin("POST /v1/watch", [lines], JSON.stringify({ watches }))

const times = <A>(length: number, make: (id: string) => A) => Array.from({ length }, (_, i) => make(String(i)))

const fibers = Effect.withFiber((fiber) => Effect.succeed(queryObjects(fiber.constructor, { format: "count" })))

describe("a stream of watches", () => {
  it.live("takes no fibers while it waits, and frees its watches when the client has gone", () =>
    onNode(() =>
      Effect.scoped(Effect.gen(function*() {
        const { port } = yield* HttpServer
        const before = yield* fibers
        const shared = yield* many(times(500, (id) => ({ id, key: id, initial: true, progress: "1m" })))
        const own = yield* Effect.all(times(100, (key) => begin(`GET /v1/watch?key=${key}`)))
        yield* messages(shared, 1000)
        for (const connection of own) yield* messages(connection, 1)
        yield* untilMetric(port, "distkv_watches", 600)
        assert.isBelow((yield* fibers) - before, 50)
        for (const { socket } of [shared, ...own]) socket.destroy()
        yield* untilMetric(port, "distkv_watches", 0)
      }))
    ))

  it.live("begins only some of its watches while its client does not read, and then all others", () =>
    onNode((ask) =>
      Effect.scoped(Effect.gen(function*() {
        const [kv, { port }] = [yield* DistKv, yield* HttpServer]
        yield* kv.set("large", "x".repeat(500_000))
        const before = yield* fibers
        // The first values fill the socket, so that no later watch gets through its beginning.
        const connection = yield* many(
          times(10_000, (id) => ({ id, key: Number(id) < 40 ? "large" : id, initial: true }))
        )
        connection.socket.pause()
        // Each turn of the node begins 64 watches.
        for (let turn = 0; turn < 200; turn++) yield* ask("GET /livez")
        const waiting = (yield* fibers) - before
        assert.isAbove(waiting, 1000)
        assert.isBelow(waiting, 2200)
        connection.socket.resume()
        yield* untilMetric(port, "distkv_watches", 10_000)
        const all = yield* messages(connection, 20_000)
        assert.strictEqual(new Set(all.filter(({ type }) => type === "started").map(({ id }) => id)).size, 10_000)
      }))
    ))

  it.live("begins after the answers before it on its connection, as a streamed list does", () =>
    onNode((ask) =>
      Effect.scoped(Effect.gen(function*() {
        const [kv, { port }] = [yield* DistKv, yield* HttpServer]
        const { revision } = yield* kv.set("a", "old")
        const connection = yield* begin(`GET /v1/kv/a?minRevision=${revision + 1}&timeout=60s`)
        const streams = ["GET /v1/kv?prefix=a", "GET /v1/watch?key=a&initial=true", "GET /v1/watch?key=never"]
        yield* connection.send(streams.map((line) => head(line, [lines])).join(""))
        // The request for the metrics is in flight itself.
        yield* untilMetric(port, "distkv_http_requests_in_flight", 5)
        for (let turn = 0; turn < 10; turn++) yield* ask("GET /v1/kv/a")
        yield* kv.set("a", "new")
        const [listed, , present] = yield* messages(connection, 4)
        assert.deepStrictEqual([listed.value, present.entries[0].value].map(atob), ["new", "new"])
        yield* untilMetric(port, "distkv_watches", 1)
        connection.socket.destroy()
        yield* untilMetric(port, "distkv_http_requests_in_flight", 1)
        yield* untilMetric(port, "distkv_watches", 0)
      }))
    ))

  it.live("frees its watches if it ends while they begin", () =>
    onNode((ask) =>
      Effect.scoped(Effect.gen(function*() {
        const { port } = yield* HttpServer
        const connection = yield* many(times(5000, (id) => ({ id, key: id, initial: id.endsWith("0") })))
        yield* messages(connection, 1)
        connection.socket.destroy()
        assert.strictEqual((yield* ask("HEAD /v1/watch?all=true&initial=true")).status, 200)
        yield* untilMetric(port, "distkv_watches", 0)
      }))
    ))

  it.live("gives each watch each change once and in order, after its client has paused", () =>
    onNode(() =>
      Effect.scoped(Effect.gen(function*() {
        const kv = yield* DistKv
        const connection = yield* many(times(10, (id) => ({ id, key: "a", progress: "1ms" })))
        yield* messages(connection, 10)
        connection.socket.pause()
        const written: Array<string> = []
        while (written.length < 16) written.push(String((yield* kv.set("a", "x".repeat(60_000))).revision))
        connection.socket.resume()
        const last = (id: string) => `{"type":"progress","id":"${id}","revision":"${written.at(-1)}"}`
        yield* connection.until(() => times(10, last).every((line) => connection.text.includes(line)) || undefined)
        const all = yield* messages(connection, 0)
        for (const id of times(10, String)) {
          const own = all.filter((message) => message.id === id)
          const revisions = own.map(({ revision }) => Number(revision))
          assert.deepStrictEqual(revisions, revisions.toSorted((a, b) => a - b))
          assert.deepStrictEqual(own.filter(({ type }) => type === "changes").map(({ revision }) => revision), written)
        }
      }))
    ))

  it.live("goes on after one watch has failed, and ends with the last", () =>
    onNode(() =>
      Effect.scoped(Effect.gen(function*() {
        const kv = yield* DistKv
        const { revision } = yield* kv.set("a", "")
        yield* kv.compact(revision)
        const old = (id: string) => ({ id, key: "a", sinceRevision: String(revision) })
        const connection = yield* many([old("x"), { id: "y", key: "a" }])
        yield* messages(connection, 2)
        yield* kv.set("a", "")
        const shown = (yield* messages(connection, 3)).map(({ id, problem, type }) => `${id} ${problem?.code ?? type}`)
        assert.deepStrictEqual(shown, ["x Compacted", "y started", "y changes"])
        const failed = yield* many([old("x"), old("y")])
        yield* failed.until(() => failed.text.endsWith("0\r\n\r\n") || undefined)
        assert.deepStrictEqual((yield* messages(failed, 2)).map(({ type }) => type), ["failed", "failed"])
      }))
    ))

  it.live("ends with Compacted if its client pauses until the history is cut", () =>
    onNode(() =>
      Effect.scoped(Effect.gen(function*() {
        const kv = yield* DistKv
        const connection = yield* begin("GET /v1/watch?key=a", [lines])
        yield* messages(connection, 1)
        connection.socket.pause()
        // More than the buffers of a connection hold.
        for (let i = 0; i < 40; i++) yield* kv.set("a", "x".repeat(1_000_000))
        yield* kv.compact((yield* kv.status).revision)
        connection.socket.resume()
        yield* connection.until(() => connection.text.endsWith("\r\n0\r\n\r\n") || undefined)
        assert.deepInclude((yield* messages(connection, 1)).at(-1).problem, { code: "Compacted" })
        yield* untilMetric((yield* HttpServer).port, "distkv_watches", 0)
      }))
    ))

  it.live("ends with Overloaded if there is no room for a large change", () =>
    onNode(
      () =>
        Effect.scoped(Effect.gen(function*() {
          const kv = yield* DistKv
          const both = [yield* begin("GET /v1/watch?key=a", [lines]), yield* begin("GET /v1/watch?key=a", [lines])]
          for (const connection of both) yield* messages(connection, 1)
          yield* kv.set("a", "x".repeat(200_000))
          const second = yield* Effect.forEach(both, (connection) => Effect.map(messages(connection, 2), ([, m]) => m))
          assert.sameMembers(second.map(({ problem, type }) => problem?.code ?? type), ["changes", "Overloaded"])
          yield* untilMetric((yield* HttpServer).port, "distkv_watches", 1)
        })),
      DistKvLayer.memory,
      { maxReplyBytes: 100_000 }
    ))
})
