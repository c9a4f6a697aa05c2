/** Opening the WebSocket for frames, against servers in place of a node. */
import { Shutdown } from "@distkv/core"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import type { RequestListener } from "node:http"
import { setImmediate } from "node:timers/promises"
import { WebSocketServer } from "ws"
import { NoChannel, openChannel } from "../src/connections/WebSockets.ts"
import { problemOf, problemType } from "../src/contract/Problem.ts"
import { makeEndpoint } from "./linking.ts"
import { listening, serve } from "./listening.ts"

const judge = (url: string, signal = new AbortController().signal) =>
  Effect.promise(() =>
    openChannel(makeEndpoint(url), signal).then(
      () => "open",
      (cause: unknown) => cause instanceof NoChannel && cause.isRefused ? "refused" : "unreachable"
    )
  )

it.live("a channel is below the endpoint's path, has no token, and carries messages until it is closed", () =>
  Effect.gen(function*() {
    const seen: Array<string> = []
    const server = new WebSocketServer({ noServer: true })
    const node = yield* listening(seen, (request) => {
      seen.push(String(request.headers.authorization))
      server.handleUpgrade(request, request.socket, Buffer.alloc(0), (ws) => {
        ws.send(Uint8Array.of(1))
        ws.close(1001, "going away")
      })
    })
    const channel = yield* Effect.promise((signal) => openChannel(makeEndpoint(`${node}/kv/`, { token: "t" }), signal))
    const received: Array<number> = []
    const detail = yield* Effect.callback<string>((resume) =>
      channel.listen((message) => received.push(...message), (text) => resume(Effect.succeed(text)))
    )
    assert.deepStrictEqual([seen, received], [["/kv/v1/frames", "undefined"], [1]])
    assert.include(detail, "going away")
  }))

it.live("what came with the upgrade is delivered only after listen has returned, when the link is complete", () =>
  Effect.gen(function*() {
    const server = new WebSocketServer({ noServer: true })
    const node = yield* serve((request) => {
      request.socket.cork()
      server.handleUpgrade(request, request.socket, Buffer.alloc(0), (ws) => ws.send(Uint8Array.of(1)))
      request.socket.uncork()
    })
    const channel = yield* Effect.promise((signal) => openChannel(makeEndpoint(node), signal))
    yield* Effect.promise(() => setImmediate())
    let hasReturned = false
    const wasComplete = yield* Effect.callback<boolean>((resume) => {
      channel.listen(() => resume(Effect.succeed(hasReturned)), () => undefined)
      hasReturned = true
    })
    channel.close()
    assert.isTrue(wasComplete)
  }))

it.live("an upgrade counts as refused only if HTTP can serve instead", () =>
  Effect.gen(function*() {
    const lives = (otherwise: RequestListener): RequestListener => (request, response) =>
      request.url === "/livez" ? response.end("ok\n") : otherwise(request, response)
    const closing = problemOf(new Shutdown())
    const cases: ReadonlyArray<readonly [string, RequestListener, string]> = [
      ["a proxy without the route", (_, response) => response.writeHead(404).end(), "refused"],
      ["a proxy that asks for a login", (_, response) => response.writeHead(401).end(), "refused"],
      ["a proxy that fails at upgrades", lives((_, response) => response.writeHead(502).end()), "refused"],
      ["a proxy that cuts upgrades", lives((_, response) => response.destroy()), "refused"],
      ["a proxy whose node is down", (_, response) => response.writeHead(502).end(), "unreachable"],
      [
        "a node that closes",
        lives((_, response) => response.writeHead(503, { "content-type": problemType }).end(closing.body)),
        "unreachable"
      ]
    ]
    for (const [name, handler, expected] of cases) {
      assert.strictEqual(yield* judge(yield* serve(handler)), expected, name)
    }
    assert.strictEqual(yield* judge(yield* Effect.scoped(serve(() => undefined))), "unreachable")
    const waiting = new AbortController()
    assert.strictEqual(yield* judge(yield* serve(() => waiting.abort()), waiting.signal), "unreachable")
  }))
