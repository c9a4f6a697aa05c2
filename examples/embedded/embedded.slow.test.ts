import { assert, describe, it } from "@effect/vitest"
import { awaitReady, DistKv, DistKvLayer } from "distkv"
import { HttpServer } from "distkv/server"
import { ConfigProvider, Duration, Effect, Layer, Option } from "effect"
import * as fs from "node:fs"
import * as os from "node:os"
import * as path from "node:path"
import { visitors as frozenVisitors } from "../manual/frozen/users.ts"
import { freePort } from "../workflow/Processes.ts"
import { discoverWith } from "./discovery.ts"
import { fruits } from "./keys.ts"
import { Store, visit } from "./main.ts"
import { server } from "./server.ts"
import { threeNodes } from "./threeNodes.ts"
import { visitors } from "./users.ts"

const host = "127.0.0.1"

const temporaryDirectory = Effect.acquireRelease(
  Effect.sync(() => fs.mkdtempSync(path.join(os.tmpdir(), "distkv-embedded-"))),
  (dir) => Effect.sync(() => fs.rmSync(dir, { recursive: true, force: true }))
)

describe("distkv inside a service", () => {
  it.live("the fruits are listed in two pages, and then deleted", () =>
    Effect.gen(function*() {
      const { deleted, page, rest } = yield* fruits
      assert.deepStrictEqual(
        [page, rest].map(({ entries, more }) => [entries.map(({ key }) => key), more]),
        [[["fruit/apple", "fruit/fig"], true], [["fruit/pear"], false]]
      )
      assert.strictEqual(deleted, 2)
      assert.isEmpty((yield* (yield* DistKv).list()).entries)
    }).pipe(Effect.provide(DistKvLayer.memory)))

  it.live.each([visitors, frozenVisitors])(
    "the users are stored, updated and listed with their types",
    (example) =>
      Effect.gen(function*() {
        const { ann, entries } = yield* example
        assert.instanceOf(Option.getOrThrow(ann).since, Date)
        assert.deepStrictEqual(
          entries.map(({ key, ttl, value }) => [key, value.visits, ttl]),
          [["ann", 1, 3_600_000], ["bob", 0, undefined]]
        )
      }).pipe(Effect.provide(DistKvLayer.memory))
  )

  it.live(
    "the server is found by its own discovery, and has entries, a status and a backup",
    () =>
      Effect.gen(function*() {
        const program = Effect.gen(function*() {
          const { url } = yield* HttpServer
          const get = (route: string) => Effect.promise(async () => (await fetch(url + route)).text())
          yield* Effect.andThen(awaitReady(), visit)
          assert.strictEqual(yield* get("/v1/kv/visits"), "1")
          assert.lengthOf(JSON.parse(yield* get("/v1/cluster")).members, 1)
          assert.include(yield* get("/v1/snapshot"), "visits")
        })
        const dataDir = yield* temporaryDirectory
        const secretFile = path.join(dataDir, "secret")
        fs.writeFileSync(secretFile, crypto.randomUUID())
        const raft = { host, port: Number(yield* freePort) }
        // The temporary folder may be in memory, which a replica with remote peers refuses.
        const node = server({
          dataDir,
          secretFile,
          peers: ["localhost:12000"],
          expect: 1,
          raft,
          http: { host, port: 0 }
        })
        // The peer's name never reaches the system's resolver.
        const discovery = discoverWith(async (peer) => peer === "localhost:12000" ? [`${host}:${raft.port}`] : [])
        yield* Effect.provide(program, Layer.provide(node, discovery))
      }),
    30_000
  )

  it.live("the example counts, and goes on counting when it is started again", () =>
    Effect.gen(function*() {
      const address = `${host}:${yield* freePort}`
      const env = {
        DISTKV_SECRET: crypto.randomUUID(),
        DISTKV_PEERS: address,
        DISTKV_EXPECT: "1",
        DISTKV_RAFT: address,
        DISTKV_DATA_DIR: yield* temporaryDirectory
      }
      const store = Layer.provide(Store, ConfigProvider.layer(ConfigProvider.fromEnv({ env })))
      const twice = Effect.provide(Effect.andThen(awaitReady(), Effect.all([visit, visit])), store)
      assert.deepStrictEqual(yield* twice, [1, 2])
      assert.deepStrictEqual(yield* twice, [3, 4])
    }), 30_000)

  it.live(
    "three nodes in one process see each other's writes, and count every visit once",
    () =>
      Effect.gen(function*() {
        const nodes = yield* threeNodes
        const visits = nodes.flatMap((kv) => Array.from({ length: 5 }, () => Effect.provideService(visit, DistKv, kv)))
        const counts = yield* Effect.all(visits, { concurrency: "unbounded" })
        assert.deepStrictEqual(counts.toSorted((a, b) => a - b), visits.map((_, i) => i + 1))
        for (const kv of nodes) {
          const entry = yield* kv.get("visits", { timeout: Duration.seconds(5) })
          assert.strictEqual(new TextDecoder().decode(entry.value), "15")
        }
      }),
    30_000
  )
})
