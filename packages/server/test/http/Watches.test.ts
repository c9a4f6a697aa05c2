/** Tests `/v1/watch`: its two forms, resumed and shared streams, refusals, and how a stream ends. */
import { DistKv } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Cause, Deferred, Effect, Logger, Stream } from "effect"
import { HttpServer } from "../../src/HttpServer.ts"
import { assertProblem, fetchText, onNode, serving } from "./Harness.ts"
import { head, open, type RawConnection } from "./RawClient.ts"
import { begin, json, lines, messages } from "./WatchClient.ts"

/** The fields of the events of a stream. */
const fieldsOf = ({ text }: RawConnection) => text.split("\n").filter((line) => /^(event|id):/.test(line))

describe("/v1/watch", () => {
  it.live("is an event stream that a browser can resume", () =>
    onNode(() =>
      Effect.scoped(Effect.gen(function*() {
        const kv = yield* DistKv
        const { revision } = yield* kv.set("a", "1")
        const first = yield* begin("GET /v1/watch?prefix=a&initial=true")
        yield* messages(first, 2)
        yield* kv.set("a", "2")
        yield* kv.delete("a")
        const [present, started, put, deletion] = yield* messages(first, 4)
        assert.include(first.text.toLowerCase(), "\r\ncontent-type: text/event-stream\r\n")
        const [one, two, three] = [revision, revision + 1, revision + 2].map(String)
        assert.deepStrictEqual(fieldsOf(first), [
          "event: present",
          "event: started",
          `id: ${one}`,
          "event: changes",
          `id: ${two}`,
          "event: changes",
          `id: ${three}`
        ])
        const entry = { key: "a", createRevision: one, lease: null, ttl: null }
        assert.deepStrictEqual(present, {
          type: "present",
          revision: one,
          entries: [{ ...entry, value: "MQ==", modRevision: one, version: 1 }]
        })
        assert.deepStrictEqual(started, { type: "started", revision: one })
        assert.deepStrictEqual(put, {
          type: "changes",
          revision: two,
          events: [{ type: "put", entry: { ...entry, value: "Mg==", modRevision: two, version: 2 } }]
        })
        assert.deepStrictEqual(deletion, { type: "changes", revision: three, events: [{ type: "delete", key: "a" }] })
        // The options of the first request mean nothing when a browser connects again.
        const again = yield* begin("GET /v1/watch?prefix=a&initial=true", [`Last-Event-ID: ${one}`])
        const [resumed, ...rest] = yield* messages(again, 3)
        assert.deepStrictEqual(resumed, { type: "started", revision: three })
        assert.deepStrictEqual(rest, [put, deletion])
        assert.include(fieldsOf(again), `id: ${one}`, "nothing after it was delivered yet")
      }))
    ))

  it.live("carries many watches on one stream", () =>
    onNode(() =>
      Effect.scoped(Effect.gen(function*() {
        const kv = yield* DistKv
        const watches = [{ id: "x", key: "a" }, { id: "y", prefix: "", previous: true, progress: "1m" }]
        const connection = yield* begin("POST /v1/watch", [lines], JSON.stringify({ watches }))
        yield* messages(connection, 2)
        const { revision } = yield* kv.set("b", "")
        yield* messages(connection, 3)
        yield* kv.set("a", "")
        const all = yield* messages(connection, 5)
        const shown = all.map(({ events, id, revision, type }) =>
          `${id} ${type} ${revision} ${events?.map((event: { entry: { key: string } }) => event.entry.key) ?? ""}`
        )
        assert.sameMembers(shown, [
          `x started ${revision - 1} `,
          `y started ${revision - 1} `,
          `y changes ${revision} b`,
          `y changes ${revision + 1} a`,
          `x changes ${revision + 1} a`
        ])
        assert.deepStrictEqual(all[2].events[0].previous, null)
      }))
    ))

  it.live("refuses a part of the history that is gone with 410, and malformed requests with 400", () =>
    onNode((ask) =>
      Effect.gen(function*() {
        const kv = yield* DistKv
        const { revision } = yield* kv.set("a", "1")
        yield* kv.compact(revision)
        const gone = yield* ask(`GET /v1/watch?all=true&sinceRevision=${revision}`)
        assertProblem(gone, 410, "Compacted", null)
        assert.strictEqual(JSON.parse(gone.body).compactRevision, String(revision))
        for (
          const query of [
            "",
            "?all=false",
            "?key=a&prefix=a",
            "?key=a&timeout=61s",
            "?from=b&to=a",
            "?all=true&progress=1",
            "?all=true&initial=true&sinceRevision=1"
          ]
        ) {
          assertProblem(yield* ask(`GET /v1/watch${query}`), 400, "InvalidRequest")
        }
        assertProblem(yield* ask("GET /v1/watch?all=true", ["Last-Event-ID: x"]), 400, "InvalidRequest")
        for (
          const body of [
            "{}",
            '{"watches":[]}',
            '{"watches":[{"id":"a"}]}',
            '{"watches":[{"id":"a","key":"a","more":1}]}',
            '{"watches":[{"id":"a","key":"a"},{"id":"a","key":"b"}]}'
          ]
        ) {
          assertProblem(yield* ask("POST /v1/watch", [json], body), 400, "InvalidRequest")
        }
        const good = '{"watches":[{"id":"a","key":"a"}]}'
        assertProblem(yield* ask("POST /v1/watch", [json, "Last-Event-ID: 1"], good), 400, "InvalidRequest")
      })
    ))

  it.live("logs a defect, and closes the connection", () => {
    const logged: Array<unknown> = []
    const logger = Logger.make(({ cause, message }) => void logged.push([message, Cause.squash(cause)].flat()))
    return serving(({ port }) =>
      Effect.gen(function*() {
        const connection = yield* open(port)
        yield* connection.send(head("GET /v1/watch?all=true", []))
        yield* connection.end
        assert.deepInclude(logged, ["unexpected error while sending a stream", "broken"])
      }), { replaced: { watch: () => Stream.die("broken") } }).pipe(Effect.provide(Logger.layer([logger])))
  })

  it.live("ends with the reason when the server closes, and frees the watch of a client that has gone", () =>
    Effect.gen(function*() {
      let opened = 0
      const freed = yield* Deferred.make<void>()
      const watch = () => {
        opened++
        return Stream.concat(Stream.make({ _tag: "Started", revision: 1 as never } as const), Stream.never).pipe(
          Stream.ensuring(Deferred.succeed(freed, undefined))
        )
      }
      yield* serving(({ port, server }) =>
        Effect.gen(function*() {
          const gone = yield* open(port)
          yield* gone.send(head("GET /v1/watch?all=true", []))
          yield* messages(gone, 1)
          gone.socket.destroy()
          yield* Deferred.await(freed)
          const left = yield* open(port)
          yield* left.send(head("GET /v1/watch?all=true", [lines]))
          yield* messages(left, 1)
          yield* server.drain
          yield* left.end
          const [, last] = yield* messages(left, 2)
          assert.deepInclude(last, { type: "failed" })
          assert.deepInclude(last.problem, { code: "Shutdown", status: 503 })
          assert.isTrue(left.text.endsWith("0\r\n\r\n"), "the stream is whole")
          assert.strictEqual(opened, 2)
        }), { replaced: { watch } })
    }))
})

describe("the limits of /v1/watch", () => {
  const started = Stream.make({ _tag: "Started", revision: 1 as never } as const)

  it.live("allow the ids of a cluster that was restored many times", () =>
    onNode((ask) =>
      Effect.gen(function*() {
        assertProblem(yield* ask("GET /v1/watch?all=true", [`Last-Event-ID: ${2 ** 51}`]), 410, "Compacted", null)
        assertProblem(yield* ask("GET /v1/watch?all=true", [`Last-Event-ID: ${2 ** 53}`]), 400, "InvalidRequest")
      })
    ))

  it.live("refuse to resume after a revision that does not exist, and give no such id", () =>
    onNode((ask) =>
      Effect.scoped(Effect.gen(function*() {
        const { revision } = yield* (yield* DistKv).set("a", "")
        assert.strictEqual((yield* ask("HEAD /v1/watch?all=true", [`Last-Event-ID: ${revision}`])).status, 200)
        assertProblem(yield* ask("GET /v1/watch?all=true", [`Last-Event-ID: ${revision + 1}`]), 410, "Compacted", null)
        const ahead = yield* begin("GET /v1/watch?all=true&sinceRevision=1000&progress=1ms")
        assert.strictEqual((yield* messages(ahead, 2))[1].type, "progress")
        assert.notInclude(ahead.text, "\nid: ")
      }))
    ))

  it.live("include a timeout, which does not end a watch that has begun", () =>
    onNode((ask) =>
      Effect.scoped(Effect.gen(function*() {
        const body = '{"watches":[{"id":"a","key":"a","progress":"10ms"}]}'
        const one = yield* begin("GET /v1/watch?key=a&progress=10ms&timeout=1ms")
        for (const connection of [one, yield* begin("POST /v1/watch?timeout=1ms", [], body)]) {
          assert.strictEqual((yield* messages(connection, 1))[0].type, "started")
          assert.strictEqual((yield* messages(connection, 2))[1].type, "progress")
        }
        assertProblem(yield* ask("POST /v1/watch?key=a", [json], body), 400, "InvalidRequest")
      }))
    ))

  it.live("let only a few watches of a stream read their entries at once", () => {
    let reading = 0
    let most = 0
    const read = Effect.gen(function*() {
      most = Math.max(most, ++reading)
      yield* Effect.sleep(1)
      reading--
      return Stream.concat(started, Stream.never)
    })
    const body = JSON.stringify({
      watches: Array.from({ length: 50 }, (_, i) => ({ id: `${i}`, all: true, initial: true }))
    })
    return serving(({ server }) =>
      Effect.gen(function*() {
        yield* messages(yield* Effect.provideService(begin("POST /v1/watch", [], body), HttpServer, server), 50)
        assert.isAtMost(most, 8)
      }), { replaced: { watch: () => Stream.unwrap(read) } })
  })

  it.live("refuse a large message while others are unread", () =>
    Effect.gen(function*() {
      const events = [{ _tag: "Delete", key: "k".repeat(2 ** 23) as never }] as const
      const sent = yield* Deferred.make<void>()
      const large = Stream.make({ _tag: "Changes", revision: 2 as never, events } as const)
      const watch = () => Stream.concat(started, Stream.tap(large, () => Deferred.succeed(sent, undefined)))
      yield* serving(({ port }) =>
        Effect.gen(function*() {
          const slow = yield* open(port)
          slow.socket.pause()
          yield* slow.send(head("GET /v1/watch?all=true", []))
          yield* Deferred.await(sent)
          const isRefused = Effect.map(
            fetchText(`http://127.0.0.1:${port}/v1/watch?all=true`),
            (text) => text.includes("Overloaded")
          )
          assert.isTrue(yield* isRefused)
          slow.socket.destroy()
          yield* Effect.repeat(isRefused, { while: (refused) => refused })
        }), { replaced: { watch }, maxReplyBytes: 2 ** 20 })
    }))
})
