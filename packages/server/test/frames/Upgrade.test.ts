/** The frames on the HTTP port. */
import { endpointsOf, framesPath, openChannel } from "@distkv/client/internal"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Option, Stream, Tracer } from "effect"
import { randomBytes } from "node:crypto"
import { readdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { inspect } from "node:util"
import { onGuarded, operator } from "../access/Guarded.ts"
import { assertProblem, serving, untilMetric } from "../http/Harness.ts"
import { head, open } from "../http/RawClient.ts"
import { reachableNode } from "../network/ReachableNode.ts"
import { connect, findOutcome, linkOver, openSocket, until } from "./Clients.ts"

const timeout = "1 minute"
const upgrade = ["Connection: Upgrade", "Upgrade: websocket", "Sec-WebSocket-Version: 13"]

it.live.each(["TLS", "SSH"] as const)("frames pass over %s, and a drain closes them", (way) =>
  Effect.gen(function*() {
    const { client, drain, listener } = yield* reachableNode(way)
    const [endpoint] = yield* Effect.fromResult(endpointsOf(client))
    const { kv, losses, roles } = yield* linkOver(yield* Effect.promise((signal) => openChannel(endpoint!, signal)))
    const value = randomBytes(1024 * 1024)
    yield* kv.set("large", value, { timeout })
    assert.isTrue(value.equals((yield* kv.get("large", { timeout })).value))
    assert.strictEqual(listener.connections.size, 1)
    yield* drain
    yield* until(() => losses.length > 0)
    assert.deepStrictEqual([roles, losses[0]?._tag], [["leader", "leaderless"], "Shutdown"])
  }))

// fails-with: frames-serve-any-origin
it.live("rights of the connection are refused to web pages, and a token works from anywhere", () =>
  onGuarded(function*({ url }) {
    const foreign = [{ origin: "http://example.test" }, { origin: "null" }, { headers: { host: "rebound.test" } }]
    for (const options of [...foreign, { origin: url }]) {
      const outcomes = yield* Effect.forEach(
        [null, operator],
        (token) => Effect.flatMap(connect(url, token, options), ({ kv }) => findOutcome(kv.set("k", "v", { timeout })))
      )
      assert.deepStrictEqual(outcomes, [foreign.includes(options) ? "Forbidden" : "ok", "ok"])
    }
  }))

it.live("the first token ends the connections that had none", () =>
  onGuarded(function*({ create, url }) {
    const { link } = yield* connect(url)
    const { messages } = yield* link.watch({ all: true }, {})
    yield* create("first", "read")
    assert.strictEqual(yield* findOutcome(Stream.runDrain(messages)), "Unauthorized")
  }))

describe("the port", () => {
  it.live("explains a request that is no valid upgrade, and serves other upgrades as plain requests", () =>
    serving(({ ask }) =>
      Effect.gen(function*() {
        const plain = yield* ask(`GET ${framesPath}`)
        assertProblem(plain, 426, "InvalidRequest")
        assert.include(plain.body, "WebSocket")
        assertProblem(yield* ask(`GET ${framesPath}`, ["Connection: Upgrade", "Upgrade: h2c"]), 426, "InvalidRequest")
        assertProblem(yield* ask(`GET ${framesPath}`, upgrade), 400, "InvalidRequest")
        assert.strictEqual((yield* ask("PUT /v1/kv/k", upgrade, "v")).status, 200)
        assert.strictEqual((yield* ask("GET /v1/kv/k", upgrade)).body, "v")
      })
    ))

  it.live("closes a connection that asks for frames behind another request", () =>
    serving(({ port }) =>
      Effect.gen(function*() {
        const { send, socket } = yield* open(port)
        const key = `Sec-WebSocket-Key: ${randomBytes(16).toString("base64")}`
        yield* send(head("GET /v1/kv/k", []) + head(`GET ${framesPath}`, [...upgrade, key]))
        yield* until(() => socket.readableEnded || socket.destroyed)
        assert.strictEqual(socket.bytesRead, 0)
        yield* untilMetric(port, "distkv_http_requests_in_flight", 1)
      }), { replaced: { get: () => Effect.never } }))

  // fails-with: hello-of-any-size
  it.live("takes few bytes before the hello, and no text", () =>
    serving(({ url }) =>
      Effect.gen(function*() {
        const [large, text] = [yield* openSocket(url), yield* openSocket(url)]
        large.webSocket.send(new Uint8Array(20_000), { fin: false })
        text.webSocket.send("hello")
        yield* until(() => large.socket.destroyed && text.socket.destroyed)
      }), { headersTimeoutMs: 600_000 }))

  it.live("counts frames among its connections", () =>
    serving(({ url }) =>
      Effect.gen(function*() {
        const { kv } = yield* connect(url)
        yield* kv.set("k", "v")
        yield* Effect.flip(openSocket(url))
        yield* kv.get("k")
      }), { maxConnections: 1 }))
})

it.live("calls are counted and traced, without their keys", () => {
  const spans: Array<Tracer.Span> = []
  const tracer = Tracer.make({ span: (options) => spans[spans.push(new Tracer.NativeSpan(options)) - 1]! })
  const findPath = (span: Tracer.Span): string => {
    const above = spans.find(({ spanId }) => spanId === Option.getOrUndefined(span.parent)?.spanId)
    return above === undefined ? span.name : `${findPath(above)} > ${span.name}`
  }
  return onGuarded(function*({ ask, url }) {
    const { kv } = yield* connect(url)
    const calls = [kv.set("secret", "v", { timeout }), kv.get("secret-absent"), Stream.runDrain(kv.entries())]
    yield* Effect.withSpan(Effect.forEach(calls, findOutcome), "app")
    assert.includeMembers(spans.map(findPath), [
      "app > frames set > distkv.write > distkv.commit",
      "app > frames get > distkv.read",
      "app > frames entries > distkv.read"
    ])
    assert.notMatch(inspect(spans.filter(({ name }) => name !== "app"), { depth: 4 }), /secret|error\.type/)
    const { text } = yield* ask(null, "GET /metrics")
    for (const labels of [/"set".*"ok"/, /"get".*"KeyNotFound"/, /"list".*"ok"/]) {
      assert.match(text, new RegExp(`^distkv_kv_requests_total.*${labels.source}} 1$`, "m"))
    }
  }).pipe(Effect.withTracer(tracer))
})

it("the frames import nothing of HTTP", () => {
  const folder = join(import.meta.dirname, "../../src/frames")
  for (const file of readdirSync(folder)) assert.notMatch(readFileSync(join(folder, file), "utf8"), /from "[^"]*\bhttp/)
})
