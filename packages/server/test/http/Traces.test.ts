import { RemoteDistKv } from "@distkv/client"
import { DistKv } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Option, Stream, Tracer } from "effect"
import { inspect } from "node:util"
import { HttpServer } from "../../src/HttpServer.ts"
import { eventually, patience } from "../process/TestNode.ts"
import { type Ask, onNode } from "./Harness.ts"

const traceId = "4bf92f3577b34da6a3ce929d0e0e4736"
const parent = `00-${traceId}-00f067aa0ba902b7`

interface Recorded {
  readonly spans: ReadonlyArray<Tracer.Span>
  /** The path to each span, such as `GET /v1/kv > distkv.read`, once all have ended. */
  readonly paths: Effect.Effect<ReadonlyArray<string>, unknown>
}

/** Serves a node with a tracer that samples all that it may. */
const tracing = <E>(body: (ask: Ask, recorded: Recorded) => Effect.Effect<void, E, DistKv | HttpServer>) => {
  const spans: Array<Tracer.Span> = []
  const tracer = Tracer.make({
    span: (options) => {
      const span = new Tracer.NativeSpan(options)
      if (span.sampled) spans.push(span)
      return span
    }
  })
  const pathOf = (span: Tracer.Span): string => {
    const above = spans.find(({ spanId }) => spanId === Option.getOrUndefined(span.parent)?.spanId)
    return above === undefined ? span.name : `${pathOf(above)} > ${span.name}`
  }
  const ended = Effect.sync(() => spans.every(({ status }) => status._tag === "Ended") ? spans.map(pathOf) : undefined)
  return Effect.withTracer(
    onNode((ask) => body(ask, { spans, paths: eventually("all spans end", patience, ended) })),
    tracer
  )
}

describe("traces over HTTP", () => {
  const overHttp = [
    "app > distkv.request > PUT /v1/kv/:key > distkv.write > distkv.commit",
    "app > distkv.request > GET /v1/kv/:key > distkv.read",
    "app > distkv.request > GET /v1/kv > distkv.read",
    "app > GET /v1/kv > distkv.read",
    "app > GET /v1/watch"
  ]
  const overFrames = [
    "app > distkv.request > frames set > distkv.write > distkv.commit",
    "app > distkv.request > frames get > distkv.read",
    "app > distkv.request > frames list > distkv.read",
    "app > frames entries > distkv.read",
    "app > frames watch"
  ]

  it.live.each([[false, overHttp], [true, overFrames]] as const)(
    "lead from the remote client to the commit, for calls and streams: %#",
    ([webSocket, expected]) =>
      tracing((_ask, { paths, spans }) =>
        Effect.gen(function*() {
          const calls = Effect.gen(function*() {
            const kv = yield* DistKv
            yield* kv.set("secret-key", "secret-value")
            yield* kv.get("secret-key")
            yield* Effect.flip(kv.get("secret-absent"))
            yield* kv.list({ prefix: "secret" })
            yield* Stream.runDrain(kv.entries({ prefix: "secret" }))
            yield* Stream.runHead(kv.watch({ prefix: "secret" }, { initial: true }))
          })
          const remote = RemoteDistKv.layer({ endpoints: [(yield* HttpServer).url], webSocket })
          yield* Effect.withSpan(Effect.provide(calls, remote), "app")
          assert.includeMembers([...yield* paths], expected)
          assert.strictEqual(new Set(spans.map((span) => span.traceId)).size, 1)
          assert.notMatch(inspect(spans, { depth: null }), /secret|Uint8Array|error\.type/)
        })
      )
  )

  it.live("include transactions", () =>
    tracing((ask, { paths }) =>
      Effect.gen(function*() {
        yield* ask("POST /v1/txn", ["Content-Type: application/json"], '{"then":[{"delete":{"key":"k"}}]}')
        assert.include(yield* paths, "POST /v1/txn > distkv.write > distkv.log")
      })
    ))

  it.live("leave out health checks, metrics, and requests that their caller does not sample", () =>
    tracing((ask, { spans }) =>
      Effect.gen(function*() {
        for (const line of ["GET /livez", "GET /metrics", "GET /docs", "GET /none"]) yield* ask(line)
        for (const line of ["PUT /v1/kv/k", "PUT /v1/kv/k?ttl=1m", "GET /v1/kv"]) {
          assert.strictEqual((yield* ask(line, [`traceparent: ${parent}-00`], "")).status, 200)
        }
        assert.isEmpty(spans)
      })
    ))

  it.live("keep the caller's rights, and leave out its token", () =>
    tracing((ask, { paths, spans }) =>
      Effect.gen(function*() {
        const rights = '{"name":"shop","role":"write","prefixes":["shop/"]}'
        const { body } = yield* ask("POST /v1/tokens", ["Content-Type: application/json"], rights)
        const headers = [`Authorization: Bearer ${/dkv_[\w-]+/.exec(body)?.[0]}`, "Content-Type: application/json"]
        assert.strictEqual((yield* ask("PUT /v1/kv/shop/k", headers, "v")).status, 200)
        for (const method of ["GET", "PUT", "DELETE"]) {
          assert.strictEqual((yield* ask(`${method} /v1/kv/k`, headers, "")).status, 403)
        }
        assert.strictEqual((yield* ask("POST /v1/txn", headers, '{"then":[{"delete":{"key":"k"}}]}')).status, 403)
        assert.strictEqual((yield* ask("GET /v1/kv/k")).status, 401)
        assert.include(yield* paths, "PUT /v1/kv/:key > distkv.write")
        assert.notInclude(inspect(spans, { depth: null }), "dkv_")
        assert.includeMembers((yield* ask("GET /metrics", headers)).body.split("\n"), [
          'distkv_kv_requests_total{op="get",outcome="Forbidden"} 1',
          'distkv_kv_requests_total{op="get",outcome="Unauthorized"} 1'
        ])
      })
    ))

  it.live("continue a traceparent of a later version, and name the scheme", () =>
    tracing((ask, { paths, spans }) =>
      Effect.gen(function*() {
        const ids = parent.slice(3)
        for (
          const text of [`01-${ids}-01`, `cc-${ids}-01-more`, `ff-${ids}-01`, `00-${ids}-01-more`, `01-${ids}-01x`]
        ) {
          yield* ask("GET /v1/kv/k", [`traceparent: ${text}`])
        }
        yield* paths
        const requests = spans.filter(({ kind }) => kind === "server")
        assert.deepStrictEqual(requests.map((span) => span.traceId === traceId), [true, true, false, false, false])
        assert.strictEqual(requests[0]?.attributes.get("url.scheme"), "http")
      })
    ))

  it.live("begin anew if traceparent is invalid", () =>
    tracing((ask, { spans }) =>
      Effect.gen(function*() {
        const invalid = ["x", parent, `${parent.toUpperCase()}-01`, `00-${traceId}-${"0".repeat(16)}-01`]
        for (const text of [`${parent}-01`, ...invalid]) {
          assert.strictEqual((yield* ask("GET /v1/kv/k", [`traceparent: ${text}`])).status, 404)
        }
        const requests = spans.filter(({ kind }) => kind === "server")
        assert.deepStrictEqual(requests.map((span) => Option.isSome(span.parent)), [true, false, false, false, false])
      })
    ))
})
