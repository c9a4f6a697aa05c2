import { repository } from "@distkv/harness"
import { describe, expect, it } from "@effect/vitest"
import { ConfigProvider, Effect } from "effect"
import { globSync, mkdirSync, readFileSync, writeFileSync } from "node:fs"
import { basename, join } from "node:path"
import { assembleOptions, dropIdleSettings } from "../../src/options/ConfiguredOptions.ts"
import type { Way } from "../../src/options/SettingRow.ts"
import { listUnreadFiles } from "../../src/options/UnreadFiles.ts"
import { listVariables, type Variables } from "../../src/options/Variables.ts"
import { listVariableWarnings, unlessReadBy } from "../../src/options/VariableWarnings.ts"
import { commands, hasVariable } from "../cli/InProcess.ts"
import { temporaryDirectory } from "../process/TestNode.ts"

const warn = (variables: Variables, way: Way = "distkv run") => listVariableWarnings(variables, unlessReadBy(way))

const findNames = (files: ReadonlyArray<string>, pattern: RegExp): ReadonlyArray<string> =>
  globSync([...files], { cwd: repository, exclude: (path) => ["node_modules", "dist"].includes(basename(path)) })
    .flatMap((file) => readFileSync(join(repository, file), "utf8").match(pattern) ?? [])

describe("a variable", () => {
  it.each([
    ["BACKUP_URL", "BACKUP"],
    ["REDIS_MAXMEMORY", "REDIS_MAX_MEMORY"],
    ["REDIS_MAXMEMORY_POLICY", "REDIS_POLICY"],
    ["REDIS_PORT", "REDIS"],
    ["PEER", "PEERS"],
    ["SECERT", "SECRET"],
    ["DIR", "DATA_DIR"],
    ["datadir", "DATA_DIR"],
    ["CLUSTER_NAME", "CLUSTER"],
    ["HISTORY_BYTES", "LIMITS_HISTORY_BYTES"]
  ])("DISTKV_%s gets one warning that suggests DISTKV_%s, without its value", (given, meant) => {
    expect(warn({ [`DISTKV_${given}`]: "hunter2" })).toEqual([
      `DISTKV_${given} is ignored, because a node has no such setting. The nearest name is DISTKV_${meant}`
    ])
  })

  it.each(["DISTKV", "DISTKV_PEERS", "DISTKV_REDIS"])("that Kubernetes makes for the Service %s gets none", (name) => {
    const port = ["", "_PROTO", "_PORT", "_ADDR"].map((end) => `PORT_11000_TCP${end}`)
    const ends = ["SERVICE_HOST", "SERVICE_PORT", "SERVICE_PORT_HTTP", ...port]
    const links = Object.fromEntries(ends.map((end) => [`${name}_${end}`, "11000"]))
    expect(warn({ ...links, [`${name}_PORT`]: "tcp://192.0.2.1:11000" })).toEqual([])
  })

  it("of the files in deploy, of the tests, or of a connection flag gets none", () => {
    const deployed = findNames(["deploy/**/{Dockerfile,*.yaml,*.env,*.service,*.mjs}"], /DISTKV_[A-Z]\w+/g)
    const ofTests = findNames(["{packages/*/test,tests,scripts}/**/*.{ts,mjs}"], /(?<=process\.env\[")DISTKV_\w+/g)
    const ofFlags = commands.find(({ path }) => path[0] === "status")!.descriptor.flags.filter(hasVariable)
      .map(({ description }) => /env: (\w+)/.exec(description!)![1]!)
    for (const names of [deployed, ofTests, ofFlags]) {
      expect(names.length).toBeGreaterThan(8)
      expect(names.flatMap((name) => warn({ [name]: "x" }))).toEqual([])
    }
  })

  it("that is empty gets one if data depends on it, and nothing replaces it", () => {
    expect(warn({ DISTKV_REDIS_PASSWORD: "", DISTKV_BACKUP: "", DISTKV_ZONE: "" }).map((line) => line.split(",")[0]))
      .toEqual(["DISTKV_BACKUP is empty", "DISTKV_REDIS_PASSWORD is empty"])
    expect(warn({ DISTKV_REDIS_PASSWORD: "", DISTKV_REDIS_PASSWORD_FILE: "password" })).toEqual([])
  })

  it("that turns off what a way of starting lacks gets none", () => {
    expect(warn({ DISTKV_ETCD: "false" }, "DistKvLayer.config")).toEqual([])
  })

  it("that another one overrides, or that a tool should have replaced, gets one", () => {
    expect(warn({ DISTKV_START: "bootstrap", DISTKV_PEERS: "kv:1", DISTKV_SECRET: "op://shop/kv" })).toEqual([
      "DISTKV_SECRET is used as it is written, although it looks like a reference to a secret manager",
      "only one of DISTKV_PEERS and DISTKV_START has an effect. Set only the one that you mean"
    ])
  })

  it("of a protocol that is not served gets one, and is left out", () => {
    const { options, warnings } = dropIdleSettings(assembleOptions({ "etcd": true, "httpLimits.maxConnections": 7 }))
    expect(options).toEqual(assembleOptions({}))
    expect(warnings.map((line) => line.split(" ")[0])).toEqual(["DISTKV_ETCD", "DISTKV_HTTP_MAX_CONNECTIONS"])
  })

  it.effect("is found in the environment, in a file, and in a second provider", () =>
    Effect.gen(function*() {
      const provider = ConfigProvider.fromEnv({ env: { DISTKV_A: "1", DISTKV_A_B: "", OTHER: "2" } }).pipe(
        ConfigProvider.orElse(ConfigProvider.fromUnknown({ distkv: { backupUrl: "3", limits: { valueBytes: 4 } } })),
        ConfigProvider.orElse(ConfigProvider.fromEnv({ env: { DISTKV_REDIS: "5" } }))
      )
      expect(yield* Effect.provide(listVariables, ConfigProvider.layer(provider))).toMatchObject({
        DISTKV_A: "1",
        DISTKV_A_B: "",
        DISTKV_BACKUP_URL: "3",
        DISTKV_LIMITS_VALUE_BYTES: "4",
        DISTKV_REDIS: "5"
      })
    }))
})

it.live("settings in another file of the service get a warning, unless they are in effect or of another stage", () =>
  Effect.gen(function*() {
    const folder = yield* temporaryDirectory
    mkdirSync(join(folder, ".env.d"))
    for (
      const name of [".env", ".env.example", ".env.local", ".env.production", ".env.test", "shop.env", ".env.d/live"]
    ) {
      writeFileSync(join(folder, name), "OTHER=1\nDISTKV_SECRET=hunter2\n")
    }
    const list = (environment: Variables, used: Variables = {}, command?: ReadonlyArray<string>) =>
      Effect.map(
        listUnreadFiles(folder, environment, used, command),
        (warnings) =>
          warnings.map((line) => basename(/^the node ignores DISTKV_SECRET in (.*?), because/.exec(line)![1]!))
      )
    expect(yield* list({})).toEqual([".env.local", ".env.production", "shop.env"])
    expect(yield* list({ RAILS_ENV: "test" }, {}, ["sh", "-c", "node --env-file=.env.d/live app.js"]))
      .toEqual([".env.local", ".env.test", "shop.env", "live"])
    expect([yield* list({ DISTKV_SECRET: "other" }), yield* list({}, { DISTKV_SECRET: "hunter2" })]).toEqual([[], []])
  }))
