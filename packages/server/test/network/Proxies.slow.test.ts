/** Clients behind a proxy that does what nginx does by default. */
import { DistKvClient, RemoteDistKv } from "@distkv/client"
import { DistKv } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import * as http from "node:http"
import * as net from "node:net"
import { posix } from "node:path"
import { buffer } from "node:stream/consumers"
import { urlOf } from "../../src/http/listener/Exposure.ts"
import { HttpServer } from "../../src/HttpServer.ts"
import { runInProcess } from "../cli/InProcess.ts"
import { assertProblem, fetchText, onNode } from "../http/Harness.ts"
import { runProgram } from "../process/TestNode.ts"
import { reachableNode } from "./ReachableNode.ts"

const timeout = "1 minute"

const listen = Effect.fnUntraced(function*(server: http.Server) {
  yield* Effect.callback<void>((resume) => void server.listen(0, "127.0.0.1", () => resume(Effect.void)))
  yield* Effect.addFinalizer(() => Effect.sync(() => server.close().closeAllConnections()))
  return `127.0.0.1:${(server.address() as net.AddressInfo).port}`
})

/** Serves the node below `/kv`. It normalizes paths, sends each PUT and DELETE twice, and makes no upgrades. */
const reverseProxy = Effect.gen(function*() {
  const node = yield* HttpServer
  const relay = async (request: http.IncomingMessage, response: http.ServerResponse) => {
    const [path = "", ...query] = request.url!.split("?")
    const normal = posix.normalize(decodeURIComponent(path)).split("/").map(encodeURIComponent).join("/")
    if (!normal.startsWith("/kv/")) return void response.writeHead(404).end()
    const { headers: { connection: _, upgrade: __, ...headers }, method } = request
    const body = await buffer(request)
    const target = node.url + [normal.slice("/kv".length), ...query].join("?")
    const pass = () =>
      new Promise<http.IncomingMessage>((resolve, reject) => {
        const passed = http.request(target, { method, headers, agent: false }, resolve).on("error", reject).end(body)
        response.on("close", () => passed.destroy())
      })
    if (method === "PUT" || method === "DELETE") await buffer(await pass())
    const reply = await pass()
    reply.pipe(response.writeHead(reply.statusCode!, reply.headers))
  }
  const server = http.createServer((request, response) => void relay(request, response).catch(() => response.destroy()))
  return `http://${yield* listen(server)}/kv`
})

describe("behind a proxy", () => {
  // fails-with: proxies-repeat-writes
  it.live("each write is executed once, with its own key", () =>
    onNode(() =>
      Effect.scoped(Effect.gen(function*() {
        const [node, endpoints] = [yield* DistKv, [yield* reverseProxy]]
        const client = yield* DistKvClient.make({ endpoints })
        for (const key of ["/lead", "a//b", "a/../b", "a/./", "%2F", "..", "a&method=DELETE"]) {
          yield* client.set(key, key, { ifRevision: 0 })
          assert.deepStrictEqual((yield* node.list()).entries.map((entry) => [entry.key, entry.version]), [[key, 1]])
          assert.strictEqual(Buffer.from((yield* client.get(key)).value).toString(), key)
          assert.isTrue((yield* client.delete(key)).deleted)
        }
        yield* Effect.gen(function*() {
          const kv = yield* DistKv
          yield* kv.setMany([["a", "1"], ["b", "2"]])
          const entries = yield* Stream.runCollect(kv.entries())
          assert.deepStrictEqual(entries.map(({ version }) => version), [1, 1])
        }).pipe(Effect.provide(RemoteDistKv.layer({ endpoints })))
        assert.strictEqual((yield* client.deleteRange({ all: true })).deleted, 2)
        yield* client.leases.revoke((yield* client.leases.grant({ ttl: timeout })).id)
        const { nodeId } = yield* node.status
        assert.strictEqual((yield* Effect.flip(client.demoteMember(`other/../${nodeId}`)))._tag, "NotFound")
        const { token } = yield* client.tokens.create({ name: "root", role: "admin" })
        const admin = yield* DistKvClient.make({ endpoints, token })
        assert.strictEqual((yield* Effect.flip(admin.tokens.revoke("absent")))._tag, "NotFound")
        assert.isTrue((yield* admin.tokens.revoke("root")).last)
      }))
    ))

  it.live("calls over HTTP leave a balancer's connection whose node hangs", () =>
    onNode(() =>
      Effect.scoped(Effect.gen(function*() {
        const { port } = new URL((yield* HttpServer).url)
        const sockets: Array<net.Socket> = []
        const balancer = net.createServer((socket) => {
          socket.on("error", () => socket.destroy())
          if (sockets.push(socket) === 1) return
          const node = net.connect(Number(port), "127.0.0.1").on("error", () => socket.destroy())
          socket.on("close", () => node.destroy()).pipe(node).pipe(socket)
        })
        yield* Effect.callback<void>((resume) => void balancer.listen(0, "127.0.0.1", () => resume(Effect.void)))
        yield* Effect.addFinalizer(() =>
          Effect.sync(() => {
            balancer.close()
            for (const socket of sockets) socket.destroy()
          })
        )
        yield* (yield* DistKv).set("a", "1")
        const endpoints = [`127.0.0.1:${(balancer.address() as net.AddressInfo).port}`]
        const client = yield* DistKvClient.make({ endpoints, webSocket: false })
        assert.strictEqual((yield* client.get("a", { timeout: "15 seconds" })).version, 1)
      }))
    ))

  it.live("commands and the OpenAPI document stay below the path", () =>
    onNode(() =>
      Effect.scoped(Effect.gen(function*() {
        const url = yield* reverseProxy
        for (const command of ["set k v", "get k", "list", "status"]) {
          const { status, stderr } = yield* runInProcess([...command.split(" "), "--endpoint", `${url}/`])
          assert.strictEqual(status, 0, stderr)
        }
        const { servers } = JSON.parse(yield* fetchText(`${url}/openapi.json`)) as { servers: [{ url: string }] }
        assert.strictEqual(new URL(servers[0].url, `${url}/openapi.json`).href, `${url}/`)
        assert.strictEqual(urlOf({ advertise: `${url}/` }, { host: "127.0.0.1", port: 1 }), url)
      }))
    ))
})

it.live("only POST stands for another method, and only for PUT or DELETE", () =>
  onNode((ask) =>
    Effect.gen(function*() {
      assert.strictEqual((yield* ask("POST /v1/kv/k?method=PUT", [], "v")).status, 200)
      assertProblem(yield* ask("GET /v1/kv/k?method=DELETE"), 400, "InvalidRequest")
      assertProblem(yield* ask("POST /v1/kv/k?method=GET"), 405, "NotFound")
      assertProblem(yield* ask("POST /v1/kv/k?method=DELETE&method=PUT"), 400, "InvalidRequest")
      assertProblem(yield* ask("POST /v1/kv/k?method=DELETE", ["Origin: http://evil.test"]), 403, "Forbidden")
      assert.strictEqual((yield* ask("GET /v1/kv/k")).body, "v")
    })
  ))

it.live("the environment's proxy carries TLS, and gets its password", () =>
  Effect.gen(function*() {
    const { dataDir, listener } = yield* reachableNode("TLS")
    const asked = new Set<string>()
    const proxy = http.createServer().on("connect", ({ headers, url }, socket: net.Socket) => {
      asked.add(`${url} ${atob(headers["proxy-authorization"]?.slice("Basic ".length) ?? "")}`)
      socket.write("HTTP/1.1 200 OK\r\n\r\n")
      const node = net.connect(listener.port, "127.0.0.1").on("error", () => socket.destroy())
      socket.on("error", () => node.destroy()).pipe(node).pipe(socket)
    })
    const env = { NODE_USE_ENV_PROXY: "1", https_proxy: `http://ann:p%40ss@${yield* listen(proxy)}`, no_proxy: "" }
    const args = ["get", "app/a", "--timeout", "60s", "--endpoint", listener.url, "--ca-file", "tls.crt"]
    const { status, stderr } = yield* runProgram(args, { cwd: dataDir, env })
    assert.deepStrictEqual([status, [...asked]], [0, [`127.0.0.1:${listener.port} ann:p@ss`]], stderr)
  }))
