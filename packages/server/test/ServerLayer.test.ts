import { checkSettings, DistKv } from "@distkv/core"
import { HttpServer, ServerLayer } from "@distkv/server"
import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect } from "effect"
import * as fs from "node:fs"
import * as os from "node:os"
import * as path from "node:path"
import { settingsOf } from "../src/plan/ServerPlan.ts"

const config = {
  dataDir: "unused",
  raft: { host: "127.0.0.1", port: 0 },
  http: { host: "127.0.0.1", port: 0 },
  nodeId: "n1",
  advertise: undefined,
  bootstrap: true,
  electionTimeout: Duration.millis(300),
  heartbeat: Duration.millis(60),
  clockDrift: undefined,
  trust: "file",
  diskReserveBytes: undefined,
  markFile: undefined
} as const

describe("settings of a server's node", () => {
  it("are those of its configuration, with those given beside them on top", () => {
    const settings = { limits: { logEntries: 50 }, electionTimeout: "2 seconds" } as const
    const plain = settingsOf(config, "http://127.0.0.1:1")
    assert.strictEqual(plain.electionTimeout, config.electionTimeout)
    assert.strictEqual(plain.start, "bootstrap")
    const more = settingsOf({ ...config, settings }, "http://127.0.0.1:1")
    assert.deepStrictEqual(more, { ...plain, ...settings })
  })

  it.effect("are checked with the others", () =>
    Effect.gen(function*() {
      const wrong = settingsOf({ ...config, settings: { limits: { logEntries: 0 } } }, "")
      assert.strictEqual((yield* Effect.flip(checkSettings(wrong)))._tag, "InvalidRequest")
    }))
})

const temporaryDirectory = Effect.acquireRelease(
  Effect.sync(() => fs.mkdtempSync(path.join(os.tmpdir(), "distkv-layer-"))),
  (dir) => Effect.sync(() => fs.rmSync(dir, { recursive: true, force: true }))
)

describe("a server as a Layer", () => {
  it.live("needs only a directory and how to start", () =>
    Effect.gen(function*() {
      const drawn = { host: "127.0.0.1", port: 0 }
      const options = { dataDir: yield* temporaryDirectory, raft: drawn, http: drawn, bootstrap: true }
      const written = Effect.gen(function*() {
        const kv = yield* DistKv
        const { url } = yield* HttpServer
        yield* kv.set("greeting", "hello")
        return yield* Effect.promise(async () => (await fetch(`${url}/v1/kv/greeting`)).text())
      })
      assert.strictEqual(yield* Effect.provide(written, ServerLayer.layer(options)), "hello")
    }), 30_000)

  it.live("can go without HTTP", () =>
    Effect.gen(function*() {
      const dataDir = yield* temporaryDirectory
      const status = DistKv.use((kv) => Effect.andThen(kv.set("greeting", "hello"), kv.status))
      const layer = ServerLayer.layerWithoutHttp({ dataDir, raft: config.raft, bootstrap: true })
      assert.deepStrictEqual((yield* Effect.provide(status, layer)).members.map(({ http }) => http), [null])
      assert.isFalse(fs.existsSync(path.join(dataDir, "operator.url")))
    }), 30_000)

  it.effect("refuses to found a cluster and to join one", () =>
    Effect.gen(function*() {
      const layer = ServerLayer.layer({ dataDir: "unused", bootstrap: true, join: ["127.0.0.1:1"] })
      const error = yield* Effect.flip(Effect.provide(DistKv, layer))
      assert.strictEqual(error._tag, "InvalidRequest")
      assert.isFalse(fs.existsSync("unused"))
    }))
})
