/** The link to one node over HTTP, against servers in place of a node. */
import { Forbidden, InvalidRequest, NoLeader, Overloaded, type ServiceError } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Queue, Stream } from "effect"
import type { ServerResponse } from "node:http"
import * as net from "node:net"
import { setImmediate } from "node:timers/promises"
import type { Call } from "../src/calls/Call.ts"
import { resolveEndpoint } from "../src/connections/Endpoint.ts"
import { problemOf } from "../src/contract/Problem.ts"
import { linkTo, makeEndpoint } from "./linking.ts"
import { listening, serve } from "./listening.ts"

const set: Call = { name: "set", args: ["k", "v"], options: undefined }
const written = '{"revision":"2","created":true}'

const refuse = (response: ServerResponse, error: ServiceError, status?: number) => {
  const problem = problemOf(error, status)
  response.writeHead(problem.status).end(problem.body)
}

describe("a write counts as sent", () => {
  it.live("unless no connection was made, or a proxy has refused it", () =>
    Effect.gen(function*() {
      const closed = yield* Effect.scoped(serve(() => undefined))
      assert.strictEqual(yield* (yield* linkTo(closed)).send(set), "unsent")
      const odd: Call = { name: "deleteRange", args: [], options: { "no\nname": true } as never }
      assert.strictEqual(yield* (yield* linkTo(closed)).send(odd), "unsent")
      const outcomes = { 200: "lost", 303: "lost", 403: "unsent", 408: "unsent", 502: "lost" }
      for (const [status, outcome] of Object.entries(outcomes)) {
        const proxy = yield* serve((_, response) => response.writeHead(Number(status)).end("<html>"))
        assert.strictEqual(yield* (yield* linkTo(proxy)).send(set), outcome, status)
      }
      const cut = yield* serve((_, response) => response.writeHead(200).write("{", () => response.destroy()))
      assert.strictEqual(yield* (yield* linkTo(cut)).send(set), "lost")
    }))

  it.live("only after the TLS handshake, which closing the link ends", () =>
    Effect.gen(function*() {
      const sockets = yield* Queue.unbounded<net.Socket>()
      const server = net.createServer((socket) => socket.once("data", () => Queue.offerUnsafe(sockets, socket)))
      yield* Effect.callback<void>((resume) => void server.listen(0, "127.0.0.1", () => resume(Effect.void)))
      yield* Effect.addFinalizer(() => Effect.sync(() => server.close()))
      const { begin, link } = yield* linkTo(`https://127.0.0.1:${(server.address() as net.AddressInfo).port}`)
      const { outcome } = begin(set)
      const socket = yield* Queue.take(sockets)
      yield* Effect.callback<void>((resume) => {
        socket.on("error", () => undefined).on("close", () => resume(Effect.void))
        link.close()
      })
      assert.strictEqual(yield* outcome, "unsent")
    }))

  it.live("never after it was abandoned, on a new connection or an idle one", () =>
    Effect.gen(function*() {
      const seen: Array<string> = []
      const { begin, send } = yield* linkTo(yield* listening(seen, (_, response) => response.end(written)))
      for (const round of [1, 2]) {
        const { attempt } = begin(set)
        attempt.abandon?.()
        assert.strictEqual(yield* send(set), "done")
        assert.deepStrictEqual([attempt.isSent, seen.length], [false, round])
      }
    }))

  // fails-with: writes-to-a-closed-connection
  it.live("not on an idle connection that the node has just closed", () =>
    Effect.gen(function*() {
      const sockets: Array<net.Socket> = []
      const { send } = yield* linkTo(
        yield* serve(({ socket }, response) => {
          sockets.push(socket)
          response.end(written)
        })
      )
      yield* send(set)
      yield* send(set)
      assert.strictEqual(sockets[0], sockets[1])
      sockets[0]!.destroy()
      assert.strictEqual(yield* send(set), "done")
      assert.lengthOf(sockets, 3)
    }))
})

it.live("a write goes as POST, and a refusal does not make it a PUT", () =>
  Effect.gen(function*() {
    const requests: Array<string> = []
    const { send } = yield* linkTo(
      yield* serve(({ method, url }, response) => {
        requests.push(`${method} ${new URL(url!, "http://node").searchParams.get("method")}`)
        refuse(response, new InvalidRequest({ message: "too large", tooLarge: true }), 413)
      })
    )
    assert.deepStrictEqual([yield* send(set), requests], ["InvalidRequest", ["POST PUT"]])
  }))

it.live("a probe tells the role of a node, also of one that hides it", () =>
  Effect.gen(function*() {
    const own = { "distkv-served-by": "n1", "distkv-cluster": "c" }
    const cases = [
      [200, { ...own, "distkv-leader": "n1" }, "ok\n", "leader c"],
      [200, { ...own, "distkv-leader": "n2" }, "ok\n", "follower c"],
      [503, { ...own, "distkv-leader": "n1" }, "not ready: open\n", "leaderless c"],
      [503, { ...own, "distkv-leader": "n1" }, "not ready: storage, voters\n", "leader c"],
      [200, {}, "ok\n", "follower undefined"],
      [503, {}, "not ready: leader, member\n", "leaderless undefined"],
      [403, {}, problemOf(new Forbidden({ message: "a foreign host" })).body, "follower undefined"],
      [503, {}, "<html>", "Unreachable"]
    ] as const
    for (const [status, headers, body, expected] of cases) {
      const node = yield* serve((_, response) => response.writeHead(status, headers).end(body))
      assert.strictEqual(yield* (yield* linkTo(node)).probe, expected, body)
    }
  }))

it.live("a watch shows the progress that it was not asked for only before it fails", () =>
  Effect.gen(function*() {
    const lines = [["started", 4], ["progress", 5], ["changes", 6], ["progress", 7], ["progress", 8]]
      .map(([type, revision]) => `{"type":"${type}","revision":"${revision}","events":[]}\n`)
    const { link } = yield* linkTo(yield* serve((_, response) => response.end(lines.join(""))))
    const seen: Array<string> = []
    const { messages } = yield* link.watch({ prefix: "a" }, {})
    const failure = yield* Effect.flip(
      Stream.runForEach(messages, ({ _tag, revision }) => Effect.sync(() => seen.push(`${_tag} ${revision}`)))
    )
    assert.deepStrictEqual([...seen, failure._tag], ["Started 4", "Changes 6", "Progress 8", "Unreachable"])
  }))

it.live("a name has an endpoint for each address, with the same Host", () =>
  Effect.gen(function*() {
    const hosts: Array<string | undefined> = []
    const { port } = new URL(
      yield* serve(({ headers }, response) => {
        hosts.push(headers.host)
        response.end(written)
      })
    )
    const resolve = (host: string) =>
      host === "kv.test" ? Promise.resolve(["127.0.0.2", "127.0.0.1", "127.0.0.2"]) : Promise.reject(new Error(host))
    const find = (url: string) => Effect.promise(() => resolveEndpoint(makeEndpoint(url, { resolve })))
    const found = yield* find(`kv.test:${port}`)
    assert.deepStrictEqual(found.map(({ route }) => route.address), ["127.0.0.2", "127.0.0.1"])
    assert.deepStrictEqual([yield* (yield* linkTo(found[1]!)).send(set), hosts], ["done", [`kv.test:${port}`]])
    assert.notStrictEqual(found[0]?.id, found[1]?.id)
    assert.strictEqual((yield* find(`kv.test:${port}`))[1]?.id, found[1]?.id)
    for (const url of ["http://gone.test", "http://127.0.0.1", "http://[::1]"]) {
      assert.deepStrictEqual((yield* find(url)).map(({ id }) => id), [url])
    }
  }))

it.live("a refused stream leaves its connection usable, and a stream of a closed link is not complete", () =>
  Effect.gen(function*() {
    const sockets = new Set<net.Socket>()
    const { link } = yield* linkTo(
      yield* serve(({ socket, url }, response) => {
        sockets.add(socket)
        if (url?.startsWith("/v1/snapshot") === true) response.end("copy")
        else refuse(response, new Forbidden({ message: "no" }))
      })
    )
    for (let i = 0; i < 5; i++) {
      assert.strictEqual((yield* Effect.flip(Effect.scoped(link.watch({ key: "a" }, {}))))._tag, "Forbidden")
      yield* Effect.promise(() => setImmediate())
    }
    assert.strictEqual(sockets.size, 1)
    const copy = yield* link.snapshot(5000)
    link.close()
    assert.strictEqual((yield* Effect.flip(Stream.runDrain(copy)))._tag, "Unreachable")
  }))

// fails-with: client-keeps-a-connection-without-a-leader
it.live("a connection is closed after its node had no leader, but not after it was overloaded", () =>
  Effect.gen(function*() {
    const cases = [
      [new NoLeader({ message: "no leader" }), 4],
      [new Overloaded({ message: "too many calls", retryAfterMs: 1 }), 1]
    ] as const
    for (const [error, connections] of cases) {
      const sockets = new Set<net.Socket>()
      const { link, send } = yield* linkTo(
        yield* serve(({ socket }, response) => {
          sockets.add(socket)
          refuse(response, error)
        })
      )
      const watch = Effect.map(Effect.flip(Effect.scoped(link.watch({ key: "a" }, {}))), ({ _tag }) => _tag)
      for (const request of [send(set), watch, send(set), watch]) {
        assert.strictEqual(yield* request, error._tag)
        yield* Effect.promise(() => setImmediate())
      }
      assert.strictEqual(sockets.size, connections, error._tag)
    }
  }))

it.live("a link is transferring while large requests are open, or a reply is incomplete", () =>
  Effect.gen(function*() {
    const responses = yield* Queue.unbounded<ServerResponse>()
    const { begin, link } = yield* linkTo(yield* serve((_, response) => Queue.offerUnsafe(responses, response)))
    for (const sizes of [[5000], [4000, 4000, 4000, 4000, 4000]]) {
      const outcomes = sizes.map((size) => {
        assert.isFalse(link.isTransferring)
        return begin({ name: "set", args: ["k", new Uint8Array(size)], options: undefined }).outcome
      })
      assert.isTrue(link.isTransferring)
      for (const response of yield* Queue.takeN(responses, sizes.length)) response.end(written)
      yield* Effect.all(outcomes)
      assert.isFalse(link.isTransferring)
    }

    const { outcome } = begin(set)
    const response = yield* Queue.take(responses)
    response.write(written.slice(0, 1))
    while (!link.isTransferring) yield* Effect.sleep(1)
    response.destroy()
    assert.deepStrictEqual([yield* outcome, link.isTransferring], ["lost", false])
  }))
