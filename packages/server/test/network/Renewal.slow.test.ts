/** Credentials that come from files are read again. */
import { DistKvClient, RemoteDistKv } from "@distkv/client"
import { type Endpoint, endpointsOf, requestTo } from "@distkv/client/internal"
import { DistKv } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { ConfigProvider, Context, Effect, Layer, Queue, Redacted, Result, Stream } from "effect"
import * as fs from "node:fs"
import type { Socket } from "node:net"
import * as path from "node:path"
import { writeOperatorFiles } from "../../src/access/OperatorFiles.ts"
import { clientOptions } from "../../src/cli/Connection.ts"
import { defaultUrls, type EndpointFlags } from "../../src/cli/Flags.ts"
import { HttpServer } from "../../src/HttpServer.ts"
import { onNode } from "../http/Harness.ts"
import { temporaryDirectory } from "../process/TestNode.ts"
import { issue, writePair } from "./Certificates.ts"
import { reachableNode } from "./ReachableNode.ts"

const endpointFor = (flags: EndpointFlags, env: Readonly<Record<string, string>> = {}) =>
  clientOptions(flags).pipe(
    Effect.map((options) => Result.getOrThrow(endpointsOf(options))[0]!),
    Effect.provideService(ConfigProvider.ConfigProvider, ConfigProvider.fromEnv({ env }))
  )

const connects = (endpoint: Endpoint) =>
  Effect.callback<boolean>((resume) => {
    requestTo(endpoint, { path: "/livez", headers: { connection: "close" } }, () => resume(Effect.succeed(true)))
      .on("error", () => resume(Effect.succeed(false))).end()
  })

describe("credentials", () => {
  it.live("follow a token file, and outlast one that is being replaced", () =>
    Effect.gen(function*() {
      const tokenFile = path.join(yield* temporaryDirectory, "token")
      const make = () => endpointsOf({ endpoints: defaultUrls, tokenFile })
      assert.include(Result.getOrThrow(Result.flip(make())).message, `the token file ${tokenFile} cannot be read`)
      fs.writeFileSync(tokenFile, "dkv_one\n")
      const all = [Result.getOrThrow(make())[0]!, yield* endpointFor({ urls: defaultUrls, tokenFile })]
      const reload = () => all.map((endpoint) => [endpoint.reloadCredentials(), endpoint.token])
      for (const change of [() => undefined, () => fs.rmSync(tokenFile), () => fs.writeFileSync(tokenFile, "")]) {
        change()
        assert.deepStrictEqual(reload(), [[false, "dkv_one"], [false, "dkv_one"]])
      }
      fs.writeFileSync(tokenFile, "\ufeffdkv_two\r\n", "utf16le")
      assert.deepStrictEqual(reload(), [[true, "dkv_two"], [true, "dkv_two"]])
      // Another call that began with the first token is repeated too.
      assert.deepStrictEqual(all.map((one) => [one.reloadCredentials(), one.reloadCredentials(0)])[0], [false, true])
    }))

  // fails-with: renewed-token-to-the-old-address
  it.live("follow the node of a data directory, and not its old address", () =>
    Effect.gen(function*() {
      const dataDir = yield* temporaryDirectory
      const start = (port: number) =>
        writeOperatorFiles(
          dataDir,
          { url: `http://127.0.0.1:${port}`, host: "127.0.0.1", port },
          Redacted.make(`dkv_${port}`)
        )
      yield* start(1)
      const urls = ["http://127.0.0.1:1"]
      const all = [
        yield* endpointFor({ urls: defaultUrls, dataDir }),
        yield* endpointFor({ urls, dataDir }),
        yield* endpointFor({ urls }, { DISTKV_DATA_DIR: dataDir })
      ]
      const reload = () => all.map((one) => `${one.reloadCredentials()} ${one.origin.port} ${one.token}`)
      assert.deepStrictEqual(reload(), ["false 1 dkv_1", "false 1 dkv_1", "false 1 dkv_1"])
      yield* start(2)
      assert.deepStrictEqual(reload(), ["true 2 dkv_2", "true 1 dkv_2", "true 1 undefined"])
    }))

  // fails-with: intermediate-is-not-trusted
  it.live("follow a CA file, which may have an intermediate authority", () =>
    Effect.gen(function*() {
      const dir = yield* temporaryDirectory
      const root = yield* issue({ isAuthority: true })
      const [team, other] = [
        yield* issue({ by: root, isAuthority: true }),
        yield* issue({ by: root, isAuthority: true })
      ]
      const { cert, key } = yield* issue({ by: team })
      const { listener } = yield* reachableNode("TLS", { tls: writePair(dir, { cert: cert + team.cert, key }) })
      const caFile = path.join(dir, "ca.crt")
      fs.writeFileSync(caFile, other.cert)
      const endpoint = yield* endpointFor({ urls: [listener.url], caFile })
      assert.deepStrictEqual([yield* connects(endpoint), endpoint.reloadCredentials()], [false, false])
      fs.writeFileSync(caFile, team.cert)
      assert.deepStrictEqual([endpoint.reloadCredentials(), yield* connects(endpoint)], [true, true])
    }))
})

it.live("an address of a name is checked under that name, over TLS and SSH", () =>
  Effect.gen(function*() {
    const pair = yield* issue({ name: "kv.test" })
    const { client: { ssh }, listener, raft } = yield* reachableNode("TLS", {
      tls: writePair(yield* temporaryDirectory, pair)
    })
    const endpoints = [
      `https://kv.test:${listener.port}`,
      `https://other.test:${listener.port}`,
      `ssh://kv.test:${raft.port}`
    ]
    const resolve = () => Promise.resolve(["127.0.0.1"])
    const all = Result.getOrThrow(endpointsOf({ endpoints, ca: pair.cert, ssh, resolve }))
    const results = yield* Effect.forEach(all, (named) =>
      Effect.flatMap(Effect.promise(() => named.resolve()), (pinned) => Effect.forEach(pinned, connects)))
    assert.deepStrictEqual(results, [[true], [false], [true]])
  }))

it.live.each([true, false])(
  "calls and a watch outlast the rotation of a token file (webSocket: %s)",
  (webSocket) =>
    onNode((_, open) =>
      Effect.scoped(Effect.gen(function*() {
        const endpoints = [(yield* HttpServer).url]
        const tokenFile = path.join(yield* temporaryDirectory, "token")
        const { token } = yield* open.tokens.create({ name: "root", role: "admin" })
        const { tokens } = yield* DistKvClient.make({ endpoints, token })
        const rotate = (name: string) =>
          Effect.map(
            tokens.create({ name, role: "write" }),
            (made) => fs.writeFileSync(tokenFile, Redacted.value(made.token))
          )
        yield* rotate("first")
        const kv = Context.get(yield* Layer.build(RemoteDistKv.layer({ endpoints, tokenFile, webSocket })), DistKv)
        const messages = yield* Stream.toQueue(kv.watch({ key: "a" }), { capacity: 8 })
        assert.strictEqual((yield* Queue.take(messages))._tag, "Started")
        yield* kv.set("before", "1", { timeout: "1 minute" })
        yield* rotate("second")
        yield* tokens.revoke("first")
        yield* Effect.forEach("abc", (key) => kv.set(key, "1", { timeout: "1 minute" }), { concurrency: 3 })
        assert.strictEqual((yield* Queue.take(messages))._tag, "Changes")
      }))
    )
)

// fails-with: lost-connection-changes-the-token
it.live("a lease outlasts a new token file and a lost connection, while its token is valid", () =>
  Effect.gen(function*() {
    const { dataDir, listener } = yield* reachableNode("plain")
    const sockets: Array<Socket> = []
    listener.server.on("upgrade", ({ socket }) => sockets.push(socket))
    const endpoints = [listener.url]
    const { tokens } = yield* DistKvClient.make({ endpoints, tokenFile: path.join(dataDir, "operator.token") })
    const tokenFile = path.join(yield* temporaryDirectory, "token")
    const options = { timeout: "1 minute" } as const
    const rotate = (name: string) =>
      Effect.map(
        tokens.create({ name, role: "write" }, options),
        ({ token }) => fs.writeFileSync(tokenFile, Redacted.value(token))
      )
    yield* rotate("first")
    const kv = Context.get(yield* Layer.build(RemoteDistKv.layer({ endpoints, tokenFile })), DistKv)
    const { id, ttl } = yield* kv.leases.grant({ ttl: "1 hour" }, options)
    yield* rotate("second")
    assert.isNotEmpty(sockets)
    for (const socket of sockets) socket.destroy()
    assert.deepStrictEqual(yield* kv.leases.keepAlive(id, options), { ttl })
  }))
