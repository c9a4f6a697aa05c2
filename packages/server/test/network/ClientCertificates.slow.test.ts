/** A client certificate stands for the token that its common name names. */
import { DistKvClient, RemoteDistKv } from "@distkv/client"
import { DistKv } from "@distkv/core"
import { backendFor } from "@distkv/core/internal"
import { assert, describe, it, vi } from "@effect/vitest"
import { Context, Deferred, Effect, Fiber, Layer, Stream } from "effect"
import * as fs from "node:fs"
import * as https from "node:https"
import * as path from "node:path"
import * as tls from "node:tls"
import { WebSocket } from "ws"
import { HttpListener } from "../../src/http/listener/HttpListener.ts"
import { operator } from "../access/Guarded.ts"
import { runInProcess } from "../cli/InProcess.ts"
import { encodeHello } from "../frames/Clients.ts"
import { eventually, patience, temporaryDirectory } from "../process/TestNode.ts"
import { issue, writePair } from "./Certificates.ts"
import { type Certified, onCertified, type Pair } from "./Certified.ts"
import { until } from "./ReachableNode.ts"

/** A client that keeps its connection, and offers its last TLS session for a new one. */
const browse = Effect.fnUntraced(function*({ ca, url }: Certified, pair?: Pair, more: https.AgentOptions = {}) {
  const agent = yield* Effect.acquireRelease(
    Effect.sync(() => new https.Agent({ keepAlive: true, ca, cert: pair?.cert, key: pair?.key, ...more })),
    (opened) => Effect.sync(() => opened.destroy())
  )
  return (target = "/v1/whoami", headers: Record<string, string> = {}) =>
    Effect.callback<string>((resume) => {
      https.get(url + target, { agent, headers, servername: "" }, (reply) => {
        let text = `${reply.statusCode} `
        reply.on("data", (piece) => (text += piece)).on("end", () => resume(Effect.succeed(text)))
      }).on("error", (error) => resume(Effect.succeed(error.message)))
    })
})

const askOnce = (node: Certified, pair?: Pair) => Effect.flatMap(browse(node, pair), (ask) => ask())

const connect = ({ ca, port }: Certified, { cert, key }: Pair) =>
  Effect.acquireRelease(
    Effect.callback<tls.TLSSocket>((resume) => {
      const socket = tls.connect({ host: "127.0.0.1", port, ca, cert, key })
      socket.on("error", () => undefined).once("data", () => resume(Effect.succeed(socket)))
      // A watch keeps the connection open.
      socket.write("GET /v1/watch?key=shop/a HTTP/1.1\r\nHost: kv\r\n\r\n")
    }),
    (socket) => Effect.sync(() => socket.destroy())
  )

describe("a client certificate", () => {
  it.live("has the rights of its token for as long as that exists, on one connection", () =>
    onCertified(function*(node) {
      const ask = yield* browse(node, yield* node.certify("shop"))
      assert.match(yield* ask(), /^401 .*names \\"shop\\", but the cluster has no such token/)
      yield* node.create("shop", "write", "shop/")
      assert.match(yield* ask(), /^200 {"name":"shop","role":"write","prefixes":\["shop\/"],"via":"token"/)
      assert.match(yield* ask("/v1/kv/other"), /^403 /)
      assert.match(yield* ask("/v1/whoami", { authorization: `Bearer ${operator}` }), /^200 {"name":"operator"/)
      assert.match(yield* ask("/v1/whoami", { authorization: "Bearer dkv_wrong" }), /^401 /)
      yield* node.tokens.revoke("shop")
      assert.match(yield* ask(), /^401 /)
      yield* node.create("shop", "read")
      assert.match(yield* ask(), /^200 {"name":"shop","role":"read"/)
      assert.match(yield* askOnce(node), /^401 .*needs a token/)
      assert.match(yield* (yield* browse(node))("/livez"), /^200 /)
    }))

  it.live("is judged anew once a node in doubt has caught up", () =>
    onCertified(function*(node) {
      const ask = yield* browse(node, yield* node.certify("shop"))
      const known = backendFor(node.kv, Effect.runFork).access!.known
      vi.spyOn(known, "isCurrent", "get").mockReturnValue(false)
      const confirm = vi.spyOn(known, "confirm")
      confirm.mockReturnValueOnce(Effect.orDie(Effect.asVoid(node.create("shop", "read"))))
      assert.match(yield* ask(), /^200 /)
      confirm.mockReturnValueOnce(Effect.orDie(Effect.asVoid(node.tokens.revoke("shop"))))
      assert.match(yield* ask(), /^401 /)
    }))

  // fails-with: unverified-certificate-counts
  it.live("gives nothing unless it is valid, also not in a resumed session", () =>
    onCertified(function*(node) {
      yield* node.create("shop", "admin")
      const subject = "CN=shop"
      const by = node.authority
      const namesake = yield* issue({ isAuthority: true, subject: by.subject })
      const leaf = yield* node.certify("other")
      const underLeaf = yield* issue({ subject, by: leaf })
      const cases: ReadonlyArray<readonly [RegExp, Pair | undefined]> = [
        [/^200 /, yield* issue({ subject, by, usage: "clientAuth" })],
        [/^401 .*needs a token/, undefined],
        [/^401 .*not from an authority/, yield* issue({ subject })],
        [/^401 .*not from an authority|ECONNRESET|hang up/, yield* issue({ subject, by: namesake })],
        [/^401 /, { ...underLeaf, cert: underLeaf.cert + leaf.cert }],
        [/^401 .*has expired/, yield* issue({ subject, by, days: [-2, -1] })],
        [/^401 .*not valid yet/, yield* issue({ subject, by, days: [1, 2] })],
        [/^401 .*not for clients/, yield* issue({ subject, by, usage: "serverAuth" })],
        [/^401 .*exactly one common name/, yield* issue({ subject: "CN=shop, CN=shop", by })],
        [/^401 .*exactly one common name/, yield* issue({ subject: "O=shop", by })]
      ]
      for (const [expected, pair] of cases) {
        for (const maxVersion of ["TLSv1.2", "TLSv1.3"] as const) {
          const ask = yield* browse(node, pair, { keepAlive: false, maxVersion })
          for (let i = 0; i < 2; i++) assert.match(yield* ask(), expected)
        }
      }
    }))

  // fails-with: certificate-outlives-its-authority
  it.live("ends with its authority, which may be an intermediate one, and at its own end", () =>
    onCertified(function*(node) {
      yield* node.create("shop", "read")
      const pair = yield* node.certify("shop")
      const old = yield* connect(node, pair)
      const resuming = yield* browse(node, pair, { keepAlive: false })
      assert.match(yield* resuming(), /^200 /)
      const root = yield* issue({ isAuthority: true })
      const team = yield* issue({ isAuthority: true, by: root })
      const next = yield* issue({ subject: "CN=shop", by: team })
      fs.appendFileSync(node.clientCaFile, team.cert)
      yield* eventually(
        "the new authority",
        patience,
        Effect.map(askOnce(node, next), (text) => /^200/.exec(text) ?? undefined)
      )
      assert.isFalse(old.destroyed)
      assert.match(yield* askOnce(node, yield* issue({ subject: "CN=shop", by: root })), /^401 /)
      fs.writeFileSync(node.clientCaFile, team.cert)
      yield* until("the end of the old connection", () => old.destroyed)
      assert.match(yield* resuming(), /^401 /)
      const brief = yield* connect(node, yield* issue({ subject: "CN=shop", by: team, days: [-1, 2 / 86_400] }))
      yield* until("the end of the certificate", () => brief.destroyed)
    }))

  // fails-with: pages-use-certificates
  it.live("gives nothing to foreign web pages, whose browser sends it by itself", () =>
    onCertified(function*(node) {
      yield* node.create("shop", "write")
      const pair = yield* node.certify("shop")
      const ask = yield* browse(node, pair)
      const own = { host: "kv.example:1", origin: "https://kv.example:1", "sec-fetch-site": "same-origin" }
      assert.match(yield* ask("/v1/whoami", own), /^200 /)
      for (
        const headers of [
          { origin: "https://other.example" },
          { origin: "https://other.example", authorization: "Bearer dkv_operator_guessed" },
          { "sec-fetch-site": "cross-site" },
          { "sec-fetch-site": "same-site" }
        ]
      ) assert.match(yield* ask("/v1/whoami", headers), /^403 /)
      const socket = new WebSocket(`${node.url}/v1/frames`, { ca: node.ca, ...pair, origin: "https://other.example" })
      const answer = yield* Effect.callback<string>((resume) => {
        socket.on("open", () => socket.send(encodeHello())).once("message", (data: Buffer) =>
          resume(Effect.succeed(data.toString())))
      })
      socket.terminate()
      assert.include(answer, "requests from another origin are refused")
    }))

  for (const webSocket of [true, false]) {
    it.live(`is sent by the client, which follows its files (WebSocket: ${webSocket})`, () =>
      onCertified(function*(node) {
        const secret = yield* node.create("shop", "write")
        const files = writePair(yield* temporaryDirectory, yield* node.certify("shop"))
        const options = { endpoints: [node.url], ca: node.ca, webSocket }
        const kv = Context.get(yield* Layer.build(RemoteDistKv.layer({ ...options, ...files })), DistKv)
        const withToken = yield* DistKvClient.make({ ...options, token: secret })
        yield* kv.leases.revoke((yield* withToken.leases.grant({ ttl: "1 hour" })).id)
        const started = yield* Deferred.make<void>()
        const watch = yield* Effect.forkChild(Effect.flip(
          Stream.runForEach(kv.watch({ key: "a" }), () => Deferred.succeed(started, undefined))
        ))
        yield* Deferred.await(started)
        yield* node.tokens.revoke("shop")
        assert.match((yield* Fiber.join(watch)).message, /was revoked|no such token/)
        assert.include((yield* Effect.flip(kv.set("a", "1"))).message, "no such token")
        writePair(path.dirname(files.certFile), yield* node.certify("first"))
        assert.isNull(yield* Effect.map(kv.list({ prefix: "" }), ({ entries }) => entries[0] ?? null))
      }))
  }

  it.live("is sent by commands, which name mistakes in its files", () =>
    onCertified(function*(node) {
      const { certFile, keyFile } = writePair(yield* temporaryDirectory, yield* node.certify("first"))
      const other = writePair(yield* temporaryDirectory, yield* issue())
      const env = { DISTKV_ENDPOINT: node.url, DISTKV_CA_FILE: node.caFile, DISTKV_TIMEOUT: "60s" }
      const list = (...args: Array<string>) =>
        Effect.map(runInProcess(["list", ...args], { env }), ({ status, stderr }) => `${status} ${stderr}`)
      assert.match(yield* list("--cert-file", certFile, "--key-file", keyFile), /^0 /)
      assert.match(yield* list("--cert-file", other.certFile, "--key-file", other.keyFile), /^7 .*--tls-client-ca/)
      assert.match(yield* list("--cert-file", certFile), /^2 .*must be used together/)
      assert.match(yield* list("--cert-file", certFile, "--key-file", other.keyFile), /^2 .*does not match the key/)
      const tls = { certFile, keyFile, clientCaFile: keyFile }
      const refused = yield* Effect.flip(Layer.build(HttpListener.layer({ port: 0, tls })))
      assert.include(refused.message, `the TLS client CA ${keyFile} contains no certificate`)
    }))
})

describe("with a role for all certificates", () => {
  const options = { clientRole: "write" } as const

  it.live("any name of the authority has it, and nobody else", () =>
    onCertified(function*(node) {
      const ask = yield* browse(node, yield* node.certify("system:node:a"))
      assert.match(yield* ask(), /^200 .*"system:node:a".*"write"/)
      assert.match(yield* ask("/v1/tokens"), /^403 /)
      assert.match(yield* askOnce(node, yield* issue({ subject: "CN=system:node:a" })), /^401 /)
      assert.match(yield* askOnce(node), /^401 /)
    }, options))

  it.live("each name has leases of its own", () =>
    onCertified(function*(node) {
      const connectAs = Effect.fnUntraced(function*(name: string) {
        const { cert, key } = yield* node.certify(name)
        const layer = RemoteDistKv.layer({ endpoints: [node.url], ca: node.ca, cert, key })
        return Context.get(yield* Layer.build(layer), DistKv)
      })
      const { id } = yield* (yield* connectAs("system:a")).leases.grant({ ttl: "1 hour" })
      assert.strictEqual((yield* Effect.flip((yield* connectAs("system:b")).leases.revoke(id)))._tag, "LeaseNotFound")
      yield* (yield* connectAs("system:a")).leases.revoke(id)
    }, options))

  it.live("a token of that name wins, also for a watch that is open", () =>
    onCertified(function*(node) {
      const pair = yield* node.certify("shop")
      let text = ""
      const watching = yield* connect(node, pair)
      watching.on("data", (piece) => text += piece)
      yield* node.create("shop", "read", "other/")
      assert.match(yield* askOnce(node, pair), /^200 .*"read"/)
      yield* Effect.promise(() => vi.waitFor(() => assert.include(text, "the rights of the token shop"), 60_000))
    }, options))
})
