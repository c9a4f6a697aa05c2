/** A program of the first release that runs nodes on disk with their HTTP interface, and a client of them. */
import { DistKv, DistKvLayer, LogStore, StateStore } from "@distkv/core"
import { HttpServer, type Listen, type ServerConfig, ServerLayer } from "@distkv/server"
import * as Client from "@distkv/server/client"
import { LmdbStorage } from "@distkv/storage-lmdb"
import {
  encryption,
  Keys,
  type SshStats,
  SshTransport,
  type SshTransportOptions,
  type Trust
} from "@distkv/transport-ssh"
import { assert, it } from "@effect/vitest"
import { Context, Duration, Effect, Layer, Logger, Schema } from "effect"
import { FetchHttpClient } from "effect/http"
import { HttpApiClient } from "effect/http-api"
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { ada, row } from "./Samples.ts"

const directory = Effect.acquireRelease(
  Effect.promise(() => mkdtemp(join(tmpdir(), "distkv-first-"))),
  (path) => Effect.promise(() => rm(path, { recursive: true, force: true }))
)

const quiet = Effect.provide(Logger.layer([]))
const local: Listen = { host: "127.0.0.1", port: 0 }
const trust: Trust = "members"
const timeout = "30 seconds"

const configOf = (dataDir: string, nodeId: string, bootstrap: boolean): ServerConfig => ({
  dataDir,
  raft: local,
  http: local,
  nodeId,
  advertise: "127.0.0.1:0",
  bootstrap,
  electionTimeout: Duration.millis(1000),
  heartbeat: Duration.millis(100),
  clockDrift: undefined,
  trust,
  diskReserveBytes: 0,
  markFile: undefined,
  settings: { limits: { logEntries: 50 } }
})

it.live("a server answers its client", () =>
  Effect.gen(function*() {
    const dataDir = yield* directory
    const server = yield* Layer.build(ServerLayer.layer(configOf(dataDir, "ada", true)))
    const { host, port, url } = Context.get(server, HttpServer)
    assert.strictEqual(url, `http://${host}:${port}`)
    const stats: SshStats = Context.get(server, SshTransport).stats()
    assert.strictEqual(stats.connections, 0)
    yield* Context.get(server, SshTransport).reload
    const options: Client.ClientOptions = { endpoints: [url] }
    const client = yield* Client.DistKvClient.make(options)
    const set = yield* client.set("a/b", "1", { ifRevision: 0, previous: true, timeout })
    assert.deepStrictEqual(set, { revision: set.revision, created: true, previous: null })
    const found = yield* client.get("a/b", { consistency: "stale", minRevision: set.revision, timeout })
    assert.deepStrictEqual([found.value, found.consistency], [Uint8Array.of(49), "stale"])
    const failed: Client.ClientError = yield* Effect.flip(client.delete("a/b", { ifRevision: set.revision + 1 }))
    assert.isTrue(failed._tag === "CompareFailed" && failed.current?.version === 1)
    const { session } = yield* client.openSession({ timeout })
    const idempotencyKey = { session, sequence: 1 }
    const once = yield* client.delete("a/b", { idempotencyKey })
    assert.deepStrictEqual(yield* client.delete("a/b", { idempotencyKey }), once)
    const outcome = yield* client.outcome(session, 1, { timeout })
    assert.deepStrictEqual(outcome, { _tag: "Applied", revision: once.revision, deleted: 1 })
    yield* client.set("c", "1")
    const page = yield* client.list({ from: "a", to: "z", limit: 5, keysOnly: true, reverse: true })
    assert.deepStrictEqual(page.entries.map(({ key, value }) => [key, value.length]), [["c", 0]])
    assert.strictEqual((yield* client.deleteRange({ all: true })).deleted, 1)
    const cluster: Client.ClusterJson = yield* client.cluster({ timeout })
    assert.deepStrictEqual([cluster.nodeId, cluster.role, cluster.encryption], [ada, "leader", encryption])
    const { publicKey } = yield* Keys.show(dataDir)
    const refused = [
      client.addMember({ id: "b b", address: "127.0.0.1:1", publicKey, learner: true }, { timeout }),
      client.removeMember("bob", { force: true }),
      client.promoteMember("bob", { force: true }),
      client.demoteMember("ada", { timeout }),
      client.updateAddress("bob", "127.0.0.1:1"),
      client.transfer("bob", { timeout })
    ]
    const tags = yield* Effect.forEach(refused, (call: Effect.Effect<unknown, Client.ClientError>) =>
      Effect.map(Effect.flip(call), ({ _tag }) => _tag))
    assert.deepStrictEqual(tags, [
      "InvalidRequest",
      "NotFound",
      "NotFound",
      "MembershipRejected",
      "NotFound",
      "NotFound"
    ])
    yield* Context.get(server, HttpServer).drain
    const gone = yield* Effect.flip(client.get("a", { timeout }))
    assert.instanceOf(gone, Client.Unreachable)
    assert.strictEqual(gone.applied, "no")
  }).pipe(Effect.scoped, quiet))

it.live("the definition of the interface makes a client, and a node in memory is served", () =>
  Effect.gen(function*() {
    const served = yield* Layer.build(
      HttpServer.layerBound({ ...local, maxValueBytes: 5, writeTimeout: "10 seconds", drainTimeout: 10, encryption })
        .pipe(
          Layer.provideMerge(DistKvLayer.memory)
        )
    )
    const { url } = Context.get(served, HttpServer)
    const api = yield* HttpApiClient.make(Client.DistKvApi, { baseUrl: url })
    const params = { key: "a/b" }
    const query = { previous: true, timeout: 30_000 }
    const set = yield* api.entries.set({ params, query, headers: {}, payload: Uint8Array.of(1) })
    assert.deepStrictEqual([set.created, set.previous], [true, null])
    const found = yield* api.entries.get({ params, query: {}, headers: { accept: "application/json" } })
    assert.isTrue(found !== undefined && "value" in found)
    const ifNew = { params, query: {}, headers: { "if-none-match": "*" }, payload: Uint8Array.of(2) } as const
    assert.include(yield* Effect.flip(api.entries.set(ifNew)), { status: 412, code: "CompareFailed", applied: "no" })
    const page = yield* api.ranges.list({ query: { prefix: "a", limit: 5, keysOnly: false } })
    assert.strictEqual(page.entries[0]?.version, 1)
    assert.strictEqual((yield* api.ranges.deleteRange({ headers: {}, query: { all: "true" } })).deleted, 1)
    assert.strictEqual((yield* api.cluster.cluster({ query: {} })).role, "leader")
    yield* api.original.setOriginal({ headers: {}, query: { timeout: 30_000 }, payload: { k: "v" } })
    assert.deepStrictEqual(yield* api.original.getOriginal({ params: { key: "k" }, query: {} }), { k: "v" })
    assert.strictEqual(yield* api.operations.livez(), "ok\n")
    const client = yield* Effect.provide(Client.DistKvClient, Client.DistKvClient.layer({ endpoints: [url] }))
    const tooLarge = yield* Effect.flip(client.set("a", "123456"))
    assert.isTrue(tooLarge._tag === "InvalidRequest" && tooLarge.tooLarge === true)
  }).pipe(Effect.scoped, Effect.provide(FetchHttpClient.layer), quiet))

it.live("keys are made, trusted and revoked", () =>
  Effect.gen(function*() {
    const [mine, other] = [yield* directory, yield* directory]
    assert.strictEqual((yield* Effect.flip(Keys.show(mine)))._tag, "NotFound")
    const { created, key } = yield* Keys.init(mine, { keyType: "ed25519", comment: "mine" })
    assert.deepStrictEqual([created, key.type, key.line], [true, "ssh-ed25519", `${key.publicKey} mine`])
    const peer: Keys.NodeKey = (yield* Keys.init(other)).key
    assert.strictEqual((yield* Keys.authorize(mine, peer.line)).added[0]?.fingerprint, peer.fingerprint)
    assert.strictEqual((yield* Keys.authorize(mine, `${peer.file}.pub`)).known.length, 1)
    assert.deepStrictEqual((yield* Keys.list(mine)).keys.map(({ own }) => own), [true, false])
    assert.strictEqual((yield* Keys.revoke(mine, peer.fingerprint)).length, 1)
    assert.strictEqual((yield* Effect.flip(Keys.revoke(mine, peer.fingerprint)))._tag, "NotFound")
    assert.deepStrictEqual(Keys.trustFiles, ["authorized.keys", "authenticated.key"])
  }).pipe(Effect.scoped, quiet))

it.live("a node is composed of its parts, and its data is replaced", () =>
  Effect.gen(function*() {
    const [dataDir, marks] = [yield* directory, yield* directory]
    const ssh: SshTransportOptions = {
      dataDir,
      host: "127.0.0.1",
      port: 0,
      advertise: "127.0.0.1:0",
      keyType: "ed25519",
      comment: "node",
      electionTimeout: "1 second",
      heartbeat: 100,
      sendBufferBytes: 10_000_000,
      loginGrace: "5 seconds",
      maxUnauthenticated: 10,
      maxUnauthenticatedPerSource: 5,
      maxAuthTries: 3,
      handshakesPerSecond: 100,
      penalty: "1 second",
      rekeyAfter: "1 hour",
      rekeyBytes: 1_000_000_000,
      keyPollInterval: "1 second",
      trust: "file"
    }
    const markFile = join(marks, "mark")
    const settings: LmdbStorage.LmdbSettings = {
      directory: dataDir,
      markFile,
      reserveBytes: 0,
      log: "segments",
      segmentBytes: 1_000_000,
      commitTimeout: "10 seconds"
    }
    const node = DistKvLayer({ start: "bootstrap" }).pipe(
      Layer.provide([SshTransport.layer(ssh), LmdbStorage.layer(settings)])
    )
    const { revision } = yield* Effect.flatMap(DistKv, (kv) => kv.set("a", "1", { timeout })).pipe(Effect.provide(node))
    const recovered = Effect.all([
      Effect.flatMap(LogStore, (log) => log.recover),
      Effect.flatMap(StateStore, (state) => state.recover)
    ])
    const [log, state] = yield* recovered.pipe(Effect.provide(LmdbStorage.layer({ ...settings, existing: true })))
    assert.deepStrictEqual([log.identity?.founding, state?.revision], [false, revision])
    yield* Effect.scoped(Effect.gen(function*() {
      const made = yield* LmdbStorage.replace(dataDir)
      yield* Effect.promise(() => writeFile(join(made.directory, "note"), "new"))
      yield* made.putInPlace
    }))
    assert.strictEqual(yield* Effect.promise(() => readFile(join(dataDir, "note"), "utf8")), "new")
  }).pipe(Effect.scoped, quiet))

it("the JSON of the interface is read and written", () => {
  // Later versions add fields.
  const { ttl, ...json } = JSON.parse(Client.entryText(row))
  assert.isNull(ttl)
  assert.deepStrictEqual(json, {
    key: "a",
    value: "AQID",
    createRevision: "1",
    modRevision: "2",
    version: 2,
    lease: null
  })
  assert.deepStrictEqual(Client.toEntry(Schema.decodeUnknownSync(Client.EntryJson)(json)), row)
  assert.strictEqual(JSON.parse(Client.entryText(row, false)).value, null)
  const applied = { _tag: "Applied", revision: row.modRevision, created: true } as const
  const text = Client.outcomeText(applied)
  assert.strictEqual(text, `{"outcome":"applied","revision":"2","created":true}`)
  const decoded: Client.OutcomeJson = Schema.decodeUnknownSync(Schema.fromJsonString(Client.OutcomeJson))(text)
  assert.deepStrictEqual(Client.toOutcome(decoded), applied)
  assert.strictEqual(Client.maxCurrentValueBytes, 65_536)
  const changed = { id: "ada", address: "a:1", http: null, publicKey: "a b", standing: "voter" }
  const member = {
    ...{ id: "ada", address: "a:1", http: null, role: "leader", voter: true, healthy: true, lastContactMs: 1 },
    ...{ match: "1", lag: 0, version: null, fingerprint: "SHA256:", missingKeys: [] }
  }
  const accepted: ReadonlyArray<readonly [Schema.Codec<unknown, unknown>, unknown]> = [
    [Client.AddMemberJson, { id: "a", address: "a:1", publicKey: "a b", learner: true }],
    [Client.AddressJson, { address: "a:1" }],
    [Client.ClusterJson, {
      ...{ clusterId: null, nodeId: "ada", role: "leader", term: "1", leader: null, commit: "1", applied: "1" },
      ...{ failureTolerance: 0, encryption: "native", refused: "removed", members: [member] }
    }],
    [Client.CurrentJson, { ...json, value: null }],
    [Client.DeleteJson, { revision: "1", deleted: true }],
    [Client.DeleteRangeJson, { revision: "1", deleted: 5 }],
    [Client.EncryptionJson, "JavaScript"],
    [Client.ListJson, { revision: "1", entries: [json], more: false }],
    [Client.LogIndexText, "5"],
    [Client.MemberChangedJson, changed],
    [Client.MemberJson, member],
    [Client.RemovedJson, { id: "ada" }],
    [Client.RevisionText, "5"],
    [Client.RoleJson, "learner"],
    [Client.SessionJson, { session: "12" }],
    [Client.SetJson, { revision: "1", created: true, previous: json }],
    [Client.TermText, "5"],
    [Client.TransferJson, { to: "bob" }],
    [Client.TransferredJson, { leader: "bob", term: "2" }]
  ]
  for (const [schema, value] of accepted) {
    assert.deepStrictEqual(Schema.encodeSync(schema)(Schema.decodeUnknownSync(schema)(value)), value)
  }
})
