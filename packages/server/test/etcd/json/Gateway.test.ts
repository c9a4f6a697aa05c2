import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as http from "node:http"
import * as net from "node:net"
import { send } from "../../access/Guarded.ts"
import { until } from "../../network/ReachableNode.ts"
import { administer } from "../access/Admin.ts"
import { findMethod, openOver } from "../access/Transports.ts"
import { aloneWith } from "../cluster/Nodes.ts"
import { type Etcd, onEtcd } from "../Etcd.ts"

/** Like `curl -d`. The result has the status, and the body without headers of responses. */
const post = ({ port }: Etcd, path: string, body: string, headers: http.OutgoingHttpHeaders = {}) =>
  Effect.callback<string>((resume) => {
    const all = { "content-type": "application/x-www-form-urlencoded", ...headers }
    const request = http.request({ host: "127.0.0.1", port, path, method: "POST", headers: all }, (reply) => {
      let text = `${reply.statusCode} `
      reply.on("data", (piece) => (text += piece))
        .on("end", () => resume(Effect.succeed(text.replace(/"header":{[^}]*},?/g, ""))))
    }).on("error", (error) => resume(Effect.die(error)))
    if (headers["expect"] === undefined) request.end(body)
    else request.on("continue", () => request.end(body))
  })

const failure = (status: number, code: number, message: string): string =>
  `${status} ${JSON.stringify({ error: message, message, code, details: [] })}`

/** Returns the chunks of a stream's response, once it ends with a line and has this text. */
const readChunks = ({ port }: Etcd, path: string, body: string, last: string) =>
  Effect.promise(async () => {
    const socket = net.connect(port, "127.0.0.1")
    socket.write(`POST ${path} HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: ${body.length}\r\n\r\n${body}`)
    let text = ""
    for await (const piece of socket) if ((text += piece).includes(last) && text.endsWith("\n\r\n")) break
    return text.slice(text.indexOf("\r\n\r\n") + 4).split("\r\n").filter((chunk, i) => i % 2 === 1 && chunk !== "")
  })

describe("etcd's protocol in JSON", () => {
  it.live("sends each message of a stream as one chunk, whether it is small or large", () =>
    onEtcd(function*(etcd) {
      yield* etcd.kv.setMany([["a", "x".repeat(700_000)], ["the-last!", ""]])
      const watch = JSON.stringify({ create_request: { key: btoa("a"), range_end: btoa("z"), start_revision: 1 } })
      const events = yield* readChunks(etcd, "/v3/watch", watch, btoa("the-last!"))
      assert.deepStrictEqual(events.map((chunk) => JSON.parse(chunk).result.events?.length), [undefined, 2])
      const renewals = yield* readChunks(etcd, "/v3/lease/keepalive", '{"ID":7}{"ID":8}', '"ID":"8"')
      assert.deepStrictEqual(renewals.map((chunk) => JSON.parse(chunk).result.ID), ["7", "8"])
    }))

  it.live("has etcd's paths, answers and errors", () =>
    onEtcd(function*(etcd) {
      const entry = '{"key":"YQ==","create_revision":"2","mod_revision":"2","version":"1","value":"MQ=="}'
      const cases = [
        ["/v3/kv/put", '{"key":"YQ==","value":"MQ=="}', "200 {}"],
        ["/v3beta/kv/range?x=1", '{"key":"YQ=="} and more', `200 {"kvs":[${entry}],"count":"1"}`],
        ["/v3/kv/range", "", failure(400, 3, "etcdserver: key is not provided")],
        ["/v3/kv/range", '{"key":', failure(400, 3, "invalid JSON: the request ends within an object")],
        ["/v3/kv/range", "no json", failure(400, 3, "invalid JSON: a request must be an object")],
        ["/v3/kv/put", " ".repeat(4_200_000), failure(400, 3, "etcdserver: request is too large")],
        ["/v3/lease/grant", '{"TTL":30,"ID":7}', '200 {"ID":"7","TTL":"30"}'],
        ["/v3/lease/grant", '{"TTL":"30","ID":"7"}', failure(412, 9, "etcdserver: lease already exists")],
        ["/v3/lease/keepalive", '{"ID":7}\n{"ID":8}', '200 {"result":{"ID":"7","TTL":"30"}}\n{"result":{"ID":"8"}}\n'],
        ["/v3/lease/keepalive", "", "200 "],
        ["/v3/kv/lease/revoke", '{"ID":8}', failure(404, 5, "etcdserver: requested lease not found")],
        ["/v3/kv/nothing", "{}", "404 Not Found\n"],
        ["/health", "", "405 Method Not Allowed\n"]
      ] as const
      for (const [path, body, expected] of cases) assert.strictEqual(yield* post(etcd, path, body), expected)
      assert.match(yield* post(etcd, "/v3/lease/keepalive", "{"), /^400 {"error":{"grpc_code":3,"http_code":400,.*}\n$/)
      assert.match(yield* post(etcd, "/v3/auth/user/add", "{}"), /^501 .*distkv token/)
      assert.match(yield* post(etcd, "/v3/kv/range", '{"key":"YQ=="}', { expect: "100-continue" }), /^200 /)
      assert.match(yield* post(etcd, "/v3/kv/range", "{}", { "content-encoding": "gzip" }), /^400 .*Content-Encoding/)
      assert.strictEqual((yield* send(etcd.url, null, "GET /v3/kv/range")).headers.get("allow"), "POST")
      assert.include((yield* send(etcd.url, null, "GET /metrics")).text, 'op="etcd.KV.Put"')
      yield* (yield* administer(etcd)).untilIdle
    }))

  it.live("tells version, health and URLs without a token, but only if it is switched on", () =>
    Effect.all([
      onEtcd(function*(etcd) {
        yield* (yield* administer(etcd)).create("first", "read")
        assert.match(
          (yield* send(etcd.url, null, "GET /version")).text,
          /^{"etcdserver":"3\.5\.\d+","etcdcluster":"3\.5\.0"}$/
        )
        const members = yield* post(etcd, "/v3/cluster/member/list", "{}")
        assert.match(members, /^200 {"members":\[{"clientURLs":\["http:\/\/kv:1"]}]}$/)
        assert.deepInclude(yield* send(etcd.url, null, "GET /health"), {
          status: 200,
          text: '{"health":"true","reason":""}'
        })
      }, { node: aloneWith({ http: "http://kv:1" }) }),
      onEtcd(function*({ url }) {
        for (const line of ["GET /version", "GET /health", "POST /v3/kv/range"]) {
          assert.include((yield* send(url, null, line)).text, "there is no such route")
        }
      }, { etcd: false })
    ]))

  // fails-with: pages-write-through-etcd
  it.live("is refused to foreign web pages, which can send it without asking", () =>
    onEtcd(function*(etcd) {
      for (const headers of [{ origin: "http://other.example" }, { origin: "null" }, { host: "other.example" }]) {
        assert.match(yield* post(etcd, "/v3/kv/put", '{"key":"YQ=="}', headers), /^403 .*"code":7/)
      }
      assert.isEmpty((yield* etcd.kv.list({ prefix: "" })).entries)
      assert.strictEqual(yield* post(etcd, "/v3/kv/put", '{"key":"YQ=="}', { origin: etcd.url }), "200 {}")
    }))

  it.live("streams in both directions, beyond the time limits of a request, until the server closes", () =>
    onEtcd(function*(etcd) {
      const stream = yield* openOver("JSON", etcd)(findMethod("Lease.LeaseKeepAlive"), null, { ID: 1 })
      assert.strictEqual((yield* stream.next)["ID"], 1)
      yield* Effect.sleep(900)
      yield* stream.send({ ID: 2n ** 62n + 1n })
      assert.strictEqual((yield* stream.next)["ID"], 2n ** 62n + 1n)
      yield* Effect.forkScoped(etcd.server.drain)
      assert.deepStrictEqual(yield* Effect.flip(stream.next), { code: 14, details: "etcdserver: server stopped" })
    }, { headersTimeoutMs: 400, requestTimeoutMs: 400, silenceTimeoutMs: 400, drainTimeout: 30_000 }))

  it.live("sends a large range as fast as the client reads", () =>
    onEtcd(function*(etcd) {
      const { gate } = yield* administer(etcd)
      for (let i = 0; i < 24; i++) yield* etcd.kv.set(`k${i}`, new Uint8Array(1_000_000).fill(i))
      const reply = yield* Effect.callback<http.IncomingMessage>((resume) => {
        http.request(`${etcd.url}/v3/kv/range`, { method: "POST" }, (begun) => resume(Effect.succeed(begun)))
          .on("error", (error) => resume(Effect.die(error)))
          .end('{"key":"AA==","range_end":"AA=="}')
      })
      yield* until("the client is behind", () => gate.pools.replyBytes.used > 0)
      let most = 0
      const pieces = yield* Effect.promise(() =>
        reply.on("data", () => (most = Math.max(most, gate.pools.replyBytes.used))).toArray()
      )
      assert.isBelow(most, 24_000_000)
      const { count, kvs } = JSON.parse(Buffer.concat(pieces).toString())
      assert.deepStrictEqual([count, kvs.length], ["24", 24])
      assert.isTrue(Buffer.from(kvs[23].value, "base64").equals(Buffer.alloc(1_000_000, 9)))
    }))
})
