/** The backup and the variables of nodes that an Effect program builds, on SSH and LMDB. */
import { RemoteDistKv } from "@distkv/client"
import { awaitReady, DistKv, DistKvLayer as CoreLayer } from "@distkv/core"
import { LmdbStorage } from "@distkv/storage-lmdb"
import { SshTransport } from "@distkv/transport-ssh"
import { expect, it, vi } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { existsSync, readdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { pathToFileURL } from "node:url"
import { BucketBackup } from "../../src/composed/backup.ts"
import { DistKvLayer } from "../../src/composed/NodeLayer.ts"
import { HttpServer } from "../../src/HttpServer.ts"
import { ServerLayer } from "../../src/index.ts"
import { temporaryDirectory } from "../process/TestNode.ts"
import { withVariables } from "./withVariables.ts"

const ports = Layer.merge(SshTransport.config, LmdbStorage.config)
const Store = Layer.provide(DistKvLayer.config, ports)

const count = Effect.gen(function*() {
  yield* awaitReady()
  const { result } = yield* (yield* DistKv).modify("starts", (entry) => {
    const starts = Number(new TextDecoder().decode(entry?.value)) + 1
    return [starts, { value: String(starts) }]
  }, { timeout: "60 seconds" })
  return result
})

/** The variables of the bucket recipe for a lone node, by the name of its directory. */
const makeRecipe = Effect.gen(function*() {
  const [home, bucket] = [yield* temporaryDirectory, yield* temporaryDirectory]
  return (name: string) => ({
    DISTKV_DATA_DIR: join(home, name),
    DISTKV_RAFT: "127.0.0.1:0",
    DISTKV_BOOTSTRAP_IF_NEW: "true",
    DISTKV_SECRET: `dkv_${"ab".repeat(32)}`,
    DISTKV_CLUSTER: "production",
    DISTKV_BACKUP: pathToFileURL(bucket).href,
    DISTKV_EPHEMERAL: "true",
    DISTKV_TAKEOVER_AFTER: "30s"
  })
})

it.live(
  "each Layer starts from the bucket that the one before has left, unless its cluster has another name",
  () =>
    Effect.gen(function*() {
      const recipe = yield* makeRecipe
      const first = yield* withVariables(recipe("a"), Effect.provide(count, Store))
      expect([first.value, first.warnings.filter((line) => /DISTKV_|takeoverAfter/.test(line))]).toEqual([1, []])
      const served = { ...recipe("b"), DISTKV_HTTP: "127.0.0.1:0" }
      expect((yield* withVariables(served, Effect.provide(count, ServerLayer.config))).value).toBe(2)
      const inCode = DistKvLayer({ start: "bootstrap", ephemeral: true, takeoverAfter: "30s" })
        .pipe(Layer.provide([ports, BucketBackup.layer(served.DISTKV_BACKUP)]))
      expect((yield* withVariables(recipe("c"), Effect.provide(count, inCode))).value).toBe(3)
      const staging = withVariables({ ...recipe("d"), DISTKV_CLUSTER: "staging" }, Effect.provide(count, Store))
      expect((yield* Effect.flip(staging)).message).toContain("production")
    }),
  120_000
)

it.live(
  "a directory that the bucket has left behind stops its node once, and is set aside at the next start",
  () =>
    Effect.gen(function*() {
      const recipe = yield* makeRecipe
      const start = (name: string) => withVariables(recipe(name), Effect.provide(count, Store))
      yield* start("a")
      yield* start("b")
      expect((yield* Effect.flip(start("a"))).message).toContain("has to start again")
      expect((yield* start("a")).value).toBe(3)
      expect(readdirSync(join(recipe("a").DISTKV_DATA_DIR, "set-aside")))
        .toEqual(expect.arrayContaining(["id_ed25519", "identity.json", "state.mdb"]))
    }),
  120_000
)

it.live("core's own Layer refuses DISTKV_BACKUP, and its remedy works", () =>
  Effect.gen(function*() {
    const env = (yield* makeRecipe)("a")
    const alone = Layer.provide(CoreLayer.config, ports)
    const { message } = yield* Effect.flip(withVariables(env, Effect.provide(count, alone)))
    expect(message).toMatch(/DISTKV_BACKUP is set.*BucketBackup\.config/)
    expect((yield* withVariables(env, Effect.provide(count, Layer.provide(alone, BucketBackup.config)))).value).toBe(1)
    expect(readdirSync(new URL(env.DISTKV_BACKUP))).not.toEqual([])
  }), 120_000)

const listIgnored = (warnings: ReadonlyArray<string>) =>
  warnings.flatMap((line) => /^\w+(?= has no effect)/.exec(line) ?? [])

it.live(
  "DistKvLayer.config names the variables that it cannot honour, and refuses those of backups",
  () =>
    Effect.gen(function*() {
      const directory = yield* temporaryDirectory
      const idle = { DISTKV_DISK_QUOTA: "1GiB", DISTKV_REDIS: "?" }
      const store = Layer.provide(DistKvLayer.config, [SshTransport.config, LmdbStorage.layer({ directory })])
      const env = { ...idle, DISTKV_DATA_DIR: directory, DISTKV_BOOTSTRAP: "true" }
      for (const name of ["DISTKV_BACKUP_URL", "DISTKV_TAKEOVER_AFTER"]) {
        const { message } = yield* Effect.flip(withVariables({ ...env, [name]: "?" }, Effect.provide(count, store)))
        expect(message).toContain(`${name} has no effect`)
      }
      const { value, warnings } = yield* withVariables(env, Effect.provide(count, store))
      expect([value, listIgnored(warnings)]).toEqual([1, Object.keys(idle)])
    }),
  120_000
)

it.live(
  "Layers with options in code refuse a backup among the variables, before they make a store",
  () =>
    Effect.gen(function*() {
      const dataDir = yield* temporaryDirectory
      yield* Effect.addFinalizer(() => Effect.sync(() => vi.unstubAllEnvs()))
      vi.stubEnv("DISTKV_BACKUP", "s3://a").stubEnv("DISTKV_NODE_ID", "n1")
      const composed = Layer.provide(DistKvLayer({ nodeId: "n1", start: "bootstrap" }), ports)
      const server = ServerLayer.layerWithoutHttp({ dataDir, nodeId: "n1", raft: { host: "127.0.0.1", port: 0 } })
      for (const start of [Effect.provide(count, composed), Effect.provide(count, server)]) {
        const { message } = yield* Effect.flip(withVariables({ DISTKV_DATA_DIR: dataDir }, start))
        expect(message.match(/DISTKV_\w+/g)).toEqual(["DISTKV_BACKUP"])
        expect(readdirSync(dataDir)).not.toContain("identity.json")
      }
    }),
  120_000
)

it.live("ServerLayer.config has a ready file with its addresses while it runs", () =>
  Effect.gen(function*() {
    const home = yield* temporaryDirectory
    const any = "127.0.0.1:0"
    const file = join(home, "ready")
    const env = {
      DISTKV_DATA_DIR: home,
      DISTKV_RAFT: any,
      DISTKV_HTTP: any,
      DISTKV_REDIS: any,
      DISTKV_READY_FILE: file
    }
    const check = Effect.promise(async () => {
      const { http, redis } = JSON.parse(readFileSync(file, "utf8"))
      expect([(await fetch(`${http}/readyz`)).status, redis]).toEqual([200, expect.stringMatching(/^redis:/)])
    })
    yield* withVariables(
      { ...env, DISTKV_START: "bootstrap" },
      Effect.provide(Effect.andThen(count, check), ServerLayer.config)
    )
    expect(existsSync(file)).toBe(false)
  }), 120_000)

it.live("each Layer refuses an unknown option", () =>
  Effect.gen(function*() {
    const [dataDir, unknown] = [yield* temporaryDirectory, { tokn: "x" }]
    const layers: ReadonlyArray<Layer.Layer<never, { readonly message: string }>> = [
      ServerLayer.layer({ dataDir, ...unknown }),
      SshTransport.layer({ dataDir, ...unknown }),
      LmdbStorage.layer({ directory: dataDir, ...unknown }),
      BucketBackup.layer({ url: pathToFileURL(dataDir).href, ...unknown }),
      RemoteDistKv.layer({ endpoints: ["http://127.0.0.1:1"], ...unknown }),
      Layer.provide(HttpServer.layerBound({ port: 0, ...unknown }), DistKvLayer.memory),
      Layer.provide(DistKvLayer({ start: "bootstrap", ...unknown }), ports)
    ]
    for (const layer of layers) {
      const built = withVariables({ DISTKV_DATA_DIR: dataDir }, Effect.scoped(Layer.build(layer)))
      expect((yield* Effect.flip(built)).message).toContain('has no option "tokn"')
    }
  }), 120_000)
