/** A program of the second release that runs a server, and reaches it by each kind of client and connection. */
import * as Client from "@distkv/client"
import * as Connections from "@distkv/client/connections"
import * as StoreCopy from "@distkv/client/store-copy"
import * as Core from "@distkv/core"
import { HttpServer, ServerLayer, type ServerOptions } from "@distkv/server"
import { LmdbStorage } from "@distkv/storage-lmdb"
import { Keys, SshTunnels } from "@distkv/transport-ssh"
import { assert, it } from "@effect/vitest"
import { ConfigProvider, Context, Duration, Effect, Layer, Logger, Redacted, Result, Stream } from "effect"
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { buffer } from "node:stream/consumers"
import { issue, writePair } from "../network/Certificates.ts"
import { assertMatches } from "./assertMatches.ts"

const directory = Effect.acquireRelease(
  Effect.sync(() => mkdtempSync(join(tmpdir(), "distkv-second-"))),
  (path) => Effect.sync(() => rmSync(path, { recursive: true, force: true }))
)

const quiet = Effect.provide(Logger.layer([]))
const local = { host: "127.0.0.1", port: 0 }
const timeout = "30 seconds"

it.live("a server is reached over TLS and SSH, with a token or a key", () =>
  Effect.gen(function*() {
    const [dataDir, home] = [yield* directory, yield* directory]
    const pair = yield* issue()
    const { key } = yield* Keys.init(home)
    writeFileSync(join(dataDir, "authorized.clients"), `role="read" ${key.line}\n`, { mode: 0o600 })
    assert.isTrue((yield* Keys.prepare(dataDir, { comment: "node" })).created)
    const options: ServerOptions = {
      ...{ dataDir, raft: local, http: local, bootstrap: true, tls: writePair(home, pair), insecureHttp: false },
      ...{ httpLimits: { maxConnections: 100, idleTimeout: "1 minute" }, trustLoopback: true, rateLimit: 10_000 },
      ...{ transport: { maxClients: 4 }, storage: { segmentBytes: 1_000_000 }, diskReserveBytes: 0 }
    }
    assertMatches(ServerLayer.settingsOf(options, "http://a:1"), { start: "bootstrap", http: "http://a:1" })
    const server = yield* Layer.build(ServerLayer.layer(options))
    const { url } = Context.get(server, HttpServer)
    const admin = yield* Client.DistKvClient.make({ endpoints: [url], ca: pair.cert })
    yield* admin.tokens.create({ name: "root", role: "admin" }, { timeout })
    const { token } = yield* admin.tokens.create({ name: "shop", role: "write", prefixes: ["shop/"] }, { timeout })
    assert.isTrue(Redacted.isRedacted(token))
    const shop: Client.ClientOptions = { endpoints: [url], token, caFile: join(home, "tls.crt") }

    const client = yield* Client.DistKvClient.make(shop)
    assertMatches(yield* client.tokens.whoami(), { name: "shop", via: "token" })
    const { id, ttl } = yield* client.leases.grant({ ttl: "1 hour" })
    const { revision } = yield* client.txn({ then: [Core.Op.set("shop/a", "1", { lease: id })] })
    assert.deepStrictEqual([yield* client.leases.keepAlive([id]), (yield* client.leases.get(id)).keys], [[ttl], [
      "shop/a"
    ]])
    const remote = yield* Layer.build(Client.RemoteDistKv.layer(shop))
    assert.strictEqual((yield* Context.get(remote, Core.DistKv).get("shop/a")).leaseId, id)
    assert.lengthOf(yield* Stream.runCollect(Client.readRange(shop, { prefix: "shop/" })), 1)
    const watched = Client.watchRange(shop, { prefix: "shop/" }, { initial: true })
    assertMatches(yield* Stream.runCollect(Stream.take(watched, 1)), [{ _tag: "Present", revision }])

    const hostKeys = [(yield* Keys.show(dataDir)).fingerprint]
    const ssh = yield* SshTunnels.make({ keyFile: key.file, hostKeys })
    const { address } = yield* Context.get(server, Core.DistKv).status
    const tunnelled = yield* Client.DistKvClient.make({ endpoints: [`ssh://${address}`], ssh })
    assertMatches(yield* tunnelled.tokens.whoami({ timeout }), { role: "read", via: "ssh" })

    assert.lengthOf(yield* admin.leases.list(), 1)
    assert.strictEqual((yield* admin.leases.revoke(id)).deleted, 1)
    assert.strictEqual((yield* admin.compact(revision)).compactRevision, revision)
    yield* admin.tokens.revoke("shop")
    assertMatches(yield* admin.tokens.list(), [{ name: "root" }])
    const pem = new TextEncoder().encode(pair.cert.replaceAll("\n", "\r\n"))
    assert.strictEqual(Connections.pemText(pem), pair.cert.trim())
    assert.lengthOf(Result.getOrThrow(Connections.certificatesIn(pem)), 1)
  }).pipe(Effect.scoped, quiet))

it.live("the parts of the client are used on their own", () =>
  Effect.gen(function*() {
    const served = yield* Layer.build(Layer.provideMerge(HttpServer.layerBound(local), Core.DistKvLayer.memory))
    const all = Result.getOrThrow(Connections.endpointsOf([Context.get(served, HttpServer).url]))
    const status = yield* Effect.callback<number | undefined>((resume) => {
      Connections.requestTo(all[0]!, { path: "/livez" }, (reply) => resume(Effect.succeed(reply.resume().statusCode)))
        .on("error", (error) => resume(Effect.die(error))).end()
    })
    assert.strictEqual(status, 200)
    const long = Duration.seconds(30)
    const probing: StoreCopy.Probing = { every: long, patience: long, silence: long }
    const copy = yield* StoreCopy.askForCopy(all, long, probing)
    assert.isTrue(Core.beginsAsSnapshot(yield* Effect.promise(() => buffer(copy.body))))
    const stream = yield* StoreCopy.askForStream(all, "/livez", {}, probing)
    assert.strictEqual((yield* Effect.promise(() => buffer(stream.body))).toString(), "ok\n")
    assert.strictEqual(StoreCopy.reasonOf(new Error("outer", { cause: new Error("inner") })), "inner")
    const reply = { status: 200, headers: new Headers(), body: new TextEncoder().encode(`{"session":"12"}`) }
    const own = Client.overHttp({ all, ask: () => Effect.succeed(reply) })
    assert.deepStrictEqual(yield* own.openSession(), { session: "12" })
  }).pipe(Effect.scoped, quiet))

it.live("the stores are configured by variables, and their directory is locked", () =>
  Effect.gen(function*() {
    const [dataDir, marks] = [yield* directory, yield* directory]
    const env = { DISTKV_DATA_DIR: dataDir, DISTKV_MARK_FILE: join(marks, "mark"), DISTKV_DISK_RESERVE: "64MiB" }
    const stores = Layer.provide(LmdbStorage.config, ConfigProvider.layer(ConfigProvider.fromEnv({ env })))
    const node = Layer.provide(Core.DistKvLayer({ start: "bootstrap" }), [stores, Core.MemoryTransport.layerAlone])
    yield* Effect.provide(Effect.flatMap(Core.DistKv, (kv) => kv.set("a", "1", { timeout })), node)
    assert.isTrue(existsSync(env.DISTKV_MARK_FILE))
    yield* LmdbStorage.lockDirectory(dataDir)
    assert.strictEqual((yield* Effect.flip(Layer.build(stores)))._tag, "AlreadyOpened")
  }).pipe(Effect.scoped, quiet))
