/** A program of the third release that composes replicas and their clients, and calls the parameters new to routes. */
import { awaitReady, Discovery, DistKv, DistKvLayer, MemberChange } from "@distkv/core"
import { drawPort, makeIdentity } from "@distkv/harness"
import { HttpServer, ServerLayer } from "@distkv/server"
import { RemoteDistKv } from "@distkv/server/client"
import { LmdbStorage } from "@distkv/storage-lmdb"
import { SshTransport } from "@distkv/transport-ssh"
import { afterAll, assert, it } from "@effect/vitest"
import { Context, Effect, Layer, Logger, Redacted, Schema } from "effect"
import { randomUUID } from "node:crypto"
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { assertMatches } from "../secondRelease/assertMatches.ts"

const host = "127.0.0.1"
const patiently = { timeout: "60s" } as const
const folder = mkdtempSync(join(tmpdir(), "distkv-third-"))
afterAll(() => rmSync(folder, { recursive: true }))

it.live("three replicas that are composed in three ways form one cluster", () =>
  Effect.gen(function*() {
    const [a, b, c] = yield* Effect.promise(() => Promise.all([drawPort(), drawPort(), drawPort()]))
    const peers = [a, b, c].map((port) => `${host}:${port}`)
    const [secret, secretFile, tokenFile] = [randomUUID(), join(folder, "secret"), join(folder, "token")]
    writeFileSync(secretFile, secret, { mode: 0o600 })
    writeFileSync(tokenFile, `dkv_${randomUUID().replaceAll("-", "")}`, { mode: 0o600 })
    const { cert: certFile, key: keyFile } = makeIdentity(folder, "node", { names: `IP:${host}` })
    const times = { electionTimeout: "2s", replaceAfter: "1m", forgetAfter: "1h" } as const
    const place = (port: number) => ({
      ...times,
      peers,
      expect: 3,
      dataDir: join(folder, `${port}`),
      raft: { host, port }
    })
    const server = yield* Layer.build(ServerLayer.layer({
      ...{ ...place(a), secretFile, operatorTokenFile: tokenFile, etcd: true, etcdProgressInterval: "5s" },
      ...{ http: { host, port: 0 }, tls: { certFile, keyFile, clientCaFile: certFile } }
    }))
    yield* Layer.build(ServerLayer.layerWithoutHttp({ ...place(b), secret: Redacted.make(secret), thread: true }))
    const directory = place(c).dataDir
    const own = yield* Layer.build(Layer.provide(DistKvLayer({ ...times, start: { peers: [peers[2]!], expect: 3 } }), [
      SshTransport.layer({ dataDir: directory, host, port: c, secret }),
      LmdbStorage.layer({ directory }),
      Layer.succeed(Discovery, { resolve: () => Effect.succeed(peers) })
    ]))
    for (const node of [own, server]) yield* Effect.provide(awaitReady(patiently), node)

    const client = { endpoints: [Context.get(server, HttpServer).url], caFile: certFile, tokenFile }
    const pems = { cert: readFileSync(certFile), key: readFileSync(keyFile) }
    for (const more of [{ certFile, keyFile, webSocket: false }, pems]) {
      yield* Effect.provide(DistKv.use((kv) => kv.set("k", "1", patiently)), RemoteDistKv.layer({ ...client, ...more }))
    }
    const kv = Context.get(own, DistKv)
    assertMatches(yield* kv.get("k", patiently), { version: 2 })
    assertMatches(yield* kv.status, { replica: { expect: 3, otherClusters: [] } })
    assert.isNumber((yield* kv.metrics).stateBytes)
    assert.isTrue(Schema.is(MemberChange)({ at: 0, member: "a", action: "promoted", reason: "" }))
  }).pipe(Effect.provide(Logger.layer([]))))

const callRoutes = async (url: string): Promise<void> => {
  const ask = async (path: string, body?: object): Promise<unknown> => {
    const post = { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(body) }
    return (await fetch(url + path, body === undefined ? {} : post)).json()
  }
  for (const id of ["7", "8", "9"]) {
    const then = [{ set: { key: id, value: "", lease: id } }]
    assertMatches(await ask("/v1/txn", { grant: { id, ttl: "1h" }, then }), { succeeded: true })
  }
  assertMatches(await ask("/v1/leases?after=7&limit=1"), { leases: [{ id: "8" }], more: true })
  const holder = { host: "shop", pid: 7 }
  await ask("/v1/locks/job", { lease: "7", holder })
  assertMatches(await ask("/v1/locks/job"), { holders: [{ holder }] })
  assertMatches(await ask("/v1/kv/a?method=PUT", {}), { created: true })
  assertMatches(await ask("/v3/kv/range", { key: btoa("a") }), { kvs: [{ value: btoa("{}") }] })
  assertMatches(await (await fetch(`${url}/v1/kv/a?method=DELETE`, { method: "POST" })).json(), { deleted: true })
}

it.live("the routes accept their new parameters", () =>
  HttpServer.use(({ url }) => Effect.promise(() => callRoutes(url))).pipe(
    Effect.provide(Layer.provide(HttpServer.layerBound({ host, port: 0, etcd: true }), DistKvLayer.memory)),
    Effect.provide(Logger.layer([]))
  ))
