import { repository } from "@distkv/harness"
import { describe, expect, it } from "@effect/vitest"
import { ConfigProvider, Effect } from "effect"
import { globSync, mkdirSync, readFileSync, writeFileSync } from "node:fs"
import { basename, join } from "node:path"
import { assembleOptions, dropIdleSettings } from "../../src/options/ConfiguredOptions.ts"
import type { Way } from "../../src/options/SettingRow.ts"
import { settingTable } from "../../src/options/SettingTable.ts"
import { listUnreadFiles } from "../../src/options/UnreadFiles.ts"
import { judgeVariables, unlessReadBy } from "../../src/options/VariableChecks.ts"
import { listVariables, type Variables } from "../../src/options/Variables.ts"
import { commands, hasVariable } from "../cli/InProcess.ts"
import { temporaryDirectory } from "../process/TestNode.ts"

const judge = (variables: Variables, way: Way = "distkv run") => judgeVariables(variables, unlessReadBy(way))

/** The messages, each after its verdict. */
const report = (variables: Variables, way?: Way): ReadonlyArray<string> =>
  judge(variables, way).map(({ isRefused, message }) => `${isRefused ? "refused" : "warning"}: ${message}`)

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
  ])("DISTKV_%s is refused with the suggestion DISTKV_%s, without its value", (given, meant) => {
    expect(report({ [`DISTKV_${given}`]: "hunter2" })).toEqual([
      `refused: DISTKV_${given} has no effect, because a node has no such setting. The nearest name is DISTKV_${meant}`
    ])
  })

  it.each(["VERSION", "URL", "HOST", "PORT", "TTL", "PREFIX", "IMAGE"])("DISTKV_%s only gets a warning", (name) => {
    expect(judge({ [`DISTKV_${name}`]: "x" })).toMatchObject([{ isRefused: false }])
  })

  it("with a near name only gets a warning if it is empty or inherited, or if the code has that setting", () => {
    for (const more of [{ DISTKV_PEER: "" }, { DISTKV_RUN_PID: "1" }, { DISTKV_REGISTERED: "1" }]) {
      expect(judge({ DISTKV_PEER: "x", ...more })).toMatchObject([{ isRefused: false }])
    }
    expect(judgeVariables({ DISTKV_PEER: "x" }, () => "unread", ({ path }) => path === "peers"))
      .toMatchObject([{ isRefused: false }])
  })

  it("that is not read is refused if it is for peers, secrets, tokens or backups", () => {
    const refused = settingTable.map(({ variable }) => variable)
      .filter((name) => judgeVariables({ [name]: "x" }, () => "unread")[0]!.isRefused)
    expect(refused.map((name) => name.slice("DISTKV_".length)).join(" ")).toBe(
      "PEERS SECRET SECRET_FILE JOIN BACKUP BACKUP_KEEP BACKUP_INTERVAL TAKEOVER_AFTER OPERATOR_TOKEN_FILE " +
        "REDIS_PASSWORD REDIS_PASSWORD_FILE"
    )
  })

  it.each(["DISTKV", "DISTKV_PEERS", "DISTKV_REDIS"])(
    "that Kubernetes makes for the Service %s passes in silence",
    (name) => {
      const port = ["", "_PROTO", "_PORT", "_ADDR"].map((end) => `PORT_11000_TCP${end}`)
      const ends = ["SERVICE_HOST", "SERVICE_PORT", "SERVICE_PORT_HTTP", ...port]
      const links = Object.fromEntries(ends.map((end) => [`${name}_${end}`, "11000"]))
      expect(report({ ...links, [`${name}_PORT`]: "tcp://192.0.2.1:11000" })).toEqual([])
    }
  )

  it("of the files in deploy, of the tests, or of a connection flag passes in silence", () => {
    const deployed = findNames(["deploy/**/{Dockerfile,*.yaml,*.env,*.service,*.mjs}"], /DISTKV_[A-Z]\w+/g)
    const ofTests = findNames(["{packages/*/test,tests,scripts}/**/*.{ts,mjs}"], /(?<=process\.env\[")DISTKV_\w+/g)
    const ofFlags = commands.find(({ path }) => path[0] === "status")!.descriptor.flags.filter(hasVariable)
      .map(({ description }) => /env: (\w+)/.exec(description!)![1]!)
    for (const names of [deployed, ofTests, ofFlags]) {
      expect(names.length).toBeGreaterThan(8)
      expect(names.flatMap((name) => report({ [name]: "x" }))).toEqual([])
    }
  })

  it("that is empty gets a warning if data depends on it, and nothing replaces it", () => {
    expect(report({ DISTKV_REDIS_PASSWORD: "", DISTKV_BACKUP: "", DISTKV_ZONE: "" }).map((line) => line.split(",")[0]))
      .toEqual(["warning: DISTKV_BACKUP is empty", "warning: DISTKV_REDIS_PASSWORD is empty"])
    expect(report({ DISTKV_REDIS_PASSWORD: "", DISTKV_REDIS_PASSWORD_FILE: "password" })).toEqual([])
  })

  it("that turns off what a way of starting lacks passes in silence", () => {
    expect(report({ DISTKV_ETCD: "false" }, "DistKvLayer.config")).toEqual([])
  })

  it("that another one overrides, or that a tool should have replaced, is reported", () => {
    expect(report({ DISTKV_START: "bootstrap", DISTKV_PEERS: "kv:1", DISTKV_SECRET: "op://shop/kv" })).toEqual([
      "refused: DISTKV_SECRET looks like a reference to a secret manager, which distkv does not resolve. " +
      "Give it the value itself",
      "warning: only one of DISTKV_PEERS and DISTKV_START has an effect. Set only the one that you mean"
    ])
  })

  it("of a protocol that is not served gets a warning, and is left out", () => {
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

it.live("settings in another file of the service are reported, unless they are in effect or of another stage", () =>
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
        (findings) =>
          findings.map(({ isRefused, message }) =>
            basename(/^the node ignores DISTKV_SECRET in (.*?), because/.exec(message)![1]!) +
            (isRefused ? " refused" : "")
          )
      )
    expect(yield* list({})).toEqual([".env.local", ".env.production", "shop.env"])
    expect(yield* list({ RAILS_ENV: "test" }, {}, ["sh", "-c", "node --env-file=.env.d/live app.js"]))
      .toEqual([".env.local", ".env.test refused", "shop.env", "live refused"])
    expect([yield* list({ DISTKV_SECRET: "other" }), yield* list({}, { DISTKV_SECRET: "hunter2" })]).toEqual([[], []])
  }))
