/** A program of the seventh release that starts nodes with the Layers and variables that it added. */
import { awaitReady, DistKv } from "@distkv/core"
import { HttpServer, ServerLayer } from "@distkv/server"
import { BucketBackup } from "@distkv/server/backup"
import * as Client from "@distkv/server/client"
import { LmdbStorage } from "@distkv/storage-lmdb"
import { SshTransport } from "@distkv/transport-ssh"
import { afterAll, assert, it } from "@effect/vitest"
import { ConfigProvider, Effect, Layer, Logger } from "effect"
import { mkdtempSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { pathToFileURL } from "node:url"
// This is the one that `distkv` exports. Core's does not read `DISTKV_BACKUP`.
import { DistKvLayer } from "../../src/composed/NodeLayer.ts"
import { assertMatches } from "../secondRelease/assertMatches.ts"
import { assertRedisSettings, password } from "../sixthRelease/assertRedisSettings.ts"

const anyPort = "127.0.0.1:0"
const folder = mkdtempSync(join(tmpdir(), "distkv-seventh-"))
afterAll(() => rmSync(folder, { recursive: true }))

/** The variables of a single node in a new directory, and these. */
const environment = (variables: Readonly<Record<string, string>>): Layer.Layer<never> => {
  const env = { DISTKV_DATA_DIR: mkdtempSync(join(folder, "node-")), DISTKV_RAFT: anyPort, ...variables }
  return Layer.merge(ConfigProvider.layer(ConfigProvider.fromEnv({ env })), Logger.layer([]))
}

it.live("empty nodes of DistKvLayer start from the bucket, however it is given", () =>
  Effect.gen(function*() {
    const url = pathToFileURL(mkdtempSync(join(folder, "bucket-"))).href
    const inCode = DistKvLayer({
      start: "bootstrap",
      ephemeral: true,
      backupInterval: "200 millis",
      backupKeep: "1 day"
    })
    const ways = [
      [Layer.provide(inCode, BucketBackup.layer(url)), {}],
      [Layer.provide(inCode, BucketBackup.layer({ url, directory: folder })), {}],
      [Layer.provide(inCode, BucketBackup.config), { DISTKV_BACKUP: url }],
      [DistKvLayer.config, { DISTKV_BACKUP: url, DISTKV_BOOTSTRAP_IF_NEW: "true", DISTKV_EPHEMERAL: "true" }]
    ] as const
    const visit = Effect.gen(function*() {
      yield* awaitReady({ timeout: "60s" })
      const kv = yield* DistKv
      yield* kv.set("visits", "")
      return (yield* kv.get("visits")).version
    })
    for (const [index, [node, variables]] of ways.entries()) {
      const parts = Layer.provideMerge(Layer.merge(SshTransport.config, LmdbStorage.config), environment(variables))
      assert.strictEqual(yield* Effect.provide(visit, Layer.provideMerge(node, parts)), index + 1)
    }
  }))

it.live("ServerLayer.config takes the variables of start, and serves a client's transaction", () => {
  const readyFile = join(folder, "ready.json")
  const variables = environment({
    ...{ DISTKV_BOOTSTRAP_IF_NEW: "true", DISTKV_NODE_ID: "first", DISTKV_HTTP: anyPort, DISTKV_READY_FILE: readyFile },
    ...{ DISTKV_REDIS: anyPort, DISTKV_REDIS_PASSWORD: password, DISTKV_REDIS_MAX_MEMORY: "16MiB" },
    ...{ DISTKV_REDIS_NOTIFY_KEYSPACE_EVENTS: "Ex", DISTKV_LOG_LEVEL: "error", DISTKV_LOG_FORMAT: "json" }
  })
  const book = Client.Transaction.run((tx) =>
    Effect.flatMap(tx.list({ prefix: "seats/" }), ({ entries }) => tx.set(`seats/${entries.length}`, ""))
  )
  return Effect.gen(function*() {
    yield* awaitReady({ timeout: "60s" })
    const [{ url }, kv] = [yield* HttpServer, yield* DistKv]
    const ready: { readonly redis: string } = JSON.parse(readFileSync(readyFile, "utf8"))
    assertMatches(ready, { nodeId: "first", http: url })
    yield* Effect.promise(() => assertRedisSettings(ready.redis))
    const client = Client.withGracefulShutdown(Client.RemoteDistKv.layer({ endpoints: [url] }))
    yield* Effect.provide(Effect.all([book, book], { concurrency: 2 }), client)
    assertMatches(yield* kv.list({ prefix: "seats/" }), { entries: [{ key: "seats/0" }, { key: "seats/1" }] })
  }).pipe(Effect.provide(Layer.provideMerge(ServerLayer.config, variables)))
})
