/** Walks the table of settings: each row gives the same option through every way of starting, or gets a warning. */
import { settingsConfig } from "@distkv/core"
import { MakeBackup, StorageOptions, TransportOptions } from "@distkv/core/internal"
import { LmdbStorage } from "@distkv/storage-lmdb"
import { SshTransport } from "@distkv/transport-ssh"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, expect, it } from "@effect/vitest"
import { Duration, Effect, Layer, Record, Redacted, References } from "effect"
import { Command } from "effect/cli"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { pathToFileURL } from "node:url"
import { type CommandOptions, makeNodeFlags, readCommandOptions } from "../../src/cli/node/NodeFlags.ts"
import { readTerms } from "../../src/cli/run/NodeTerms.ts"
import { prepareConfiguredNode } from "../../src/composed/LayerEnvironment.ts"
import { findContradiction } from "../../src/local/Contradictions.ts"
import { describeNestedOption } from "../../src/options/CodeOptions.ts"
import { dropIdleSettings, withServerDefaults } from "../../src/options/ConfiguredOptions.ts"
import { findValue, getPath, type SettingRow, type Way, ways } from "../../src/options/SettingRow.ts"
import { settingTable } from "../../src/options/SettingTable.ts"
import { isVital, judgeVariables, logWarnings, reportFindings, unlessReadBy } from "../../src/options/VariableChecks.ts"
import { listVariables } from "../../src/options/Variables.ts"
import { readServerOptions } from "../../src/starting/ConfiguredServer.ts"
import { chooseOptions } from "../../src/starting/RegisteredOptions.ts"
import { temporaryDirectory } from "../process/TestNode.ts"
import { withVariables } from "./withVariables.ts"

type Variables = Readonly<Record<string, string>>

const secret = `dkv_${"ab".repeat(32)}`

/** A new row needs a line here only if none of the usual texts fits it. */
const chooseText = ({ path, text }: SettingRow, folder: string): string => {
  const own: Variables = {
    "secret": secret,
    "backup": pathToFileURL(folder).href,
    "settings.start": "bootstrap",
    "settings.heartbeat": "70ms",
    "storage.markFile": join(folder, "mark"),
    "process.logLevel": "debug"
  }
  const byKind: Variables = { file: join(folder, "file"), directory: join(folder, "other"), bytes: "770MiB" }
  const usual = [
    "true",
    "7",
    "7s",
    "0.5",
    "127.0.0.1:7007",
    "http://127.0.0.1:7007",
    "Ex",
    text.metavar.split("|").at(-1)!
  ]
  return own[path] ?? byKind[text.metavar] ?? usual.find((one) => text.parse(one) !== undefined)!
}

/** The variables without which a row's own would be refused or idle. */
const listCompanions = ({ path }: SettingRow, folder: string): Variables => {
  const file = join(folder, "file")
  return {
    DISTKV_DATA_DIR: join(folder, "data"),
    DISTKV_HTTP: "127.0.0.1:7001",
    DISTKV_REDIS: "127.0.0.1:7002",
    ...(/^(peers|expect|replaceAfter|forgetAfter|transport.cluster)$/.test(path) &&
      { DISTKV_SECRET: secret, DISTKV_PEERS: "127.0.0.1:7003" }),
    ...(/^(backup|takeover)/.test(path) && { DISTKV_BACKUP: pathToFileURL(folder).href }),
    ...(path.startsWith("etcd") && { DISTKV_ETCD: "true" }),
    ...(path.startsWith("tls.") && { DISTKV_TLS_CERT: file, DISTKV_TLS_KEY: file, DISTKV_TLS_CLIENT_CA: file })
  }
}

const parseCommand = Effect.fnUntraced(function*(way: "distkv start" | "distkv run", args: ReadonlyArray<string>) {
  const found: Array<CommandOptions> = []
  const command = Command.make(
    "node",
    makeNodeFlags(way),
    (flags) => Effect.map(readCommandOptions(way, flags), (options) => void found.push(options))
  )
  yield* Effect.provide(Command.runWith(command, { version: "" })(args), NodeServices.layer)
  yield* reportFindings(judgeVariables(yield* listVariables, unlessReadBy(way)))
  return found[0]!
})

/** What the three `config` Layers are given, in the form of a server's options. */
const readLayers = (env: Variables) =>
  Effect.gen(function*() {
    const [settings, storage, transport] = [yield* settingsConfig, yield* StorageOptions, yield* TransportOptions]
    return {
      ...typeof settings.start === "object" ? settings.start : { bootstrap: settings.start === "bootstrap" },
      dataDir: storage?.directory,
      raft: { host: getPath(transport, "host"), port: getPath(transport, "port") },
      backup: (yield* MakeBackup) === null ? undefined : env["DISTKV_BACKUP"],
      logLevel: (yield* References.MinimumLogLevel).toLowerCase(),
      ...{ settings, storage, transport }
    }
  }).pipe(
    Effect.provide(Layer.provideMerge(Layer.unwrap(prepareConfiguredNode), [SshTransport.config, LmdbStorage.config]))
  )

const read = (
  way: Way,
  folder: string,
  env: Variables,
  args: ReadonlyArray<string> = []
): Effect.Effect<object, unknown> => {
  switch (way) {
    case "distkv start":
      return Effect.map(parseCommand(way, args), (options) => dropIdleSettings(withServerDefaults(options)).options)
    case "distkv run":
      return Effect.flatMap(
        parseCommand(way, args),
        (options) =>
          Effect.map(readTerms(options), (terms) => ({ ...terms, dataDir: options.dataDir, process: options.process }))
      )
    case "distkv/register":
      return Effect.flatMap(
        chooseOptions(folder, env),
        ({ options, warnings }) => Effect.as(logWarnings(warnings), options)
      )
    case "ServerLayer.config":
      return readServerOptions
    case "DistKvLayer.config":
      return readLayers(env)
  }
}

const toPlain = (value: unknown): unknown => {
  if (Redacted.isRedacted(value)) return toPlain(Redacted.value(value))
  if (Array.isArray(value) && value.length === 1) return toPlain(value[0])
  return Duration.isDuration(value) ? Duration.toMillis(value) : value
}

/** Some ways of starting read a file at once, or put a setting into the terms of another. */
const translations: Readonly<Record<string, readonly [path: string, value: unknown]>> = {
  "secretFile": ["secret", secret],
  "redis.passwordFile": ["redis.password", secret],
  "settings.start": ["bootstrap", true],
  "process.bootstrapIfNew": ["bootstrap", true]
}

const expectOption = (options: object, row: SettingRow, text: string, way: Way): void => {
  const own = findValue(options, row) ?? getPath(options, row.path.replace("process.", ""))
  const translation = own === undefined ? translations[row.path] : undefined
  const [found, meant] = translation ? [getPath(options, translation[0]), translation[1]] : [own, row.text.parse(text)]
  expect(meant).toBeDefined()
  expect({ [way]: toPlain(found) }).toEqual({ [way]: toPlain(meant) })
}

for (const row of settingTable) {
  it.live(`${row.variable} means the same to each way of starting, or is reported`, () =>
    Effect.gen(function*() {
      const folder = yield* temporaryDirectory
      writeFileSync(join(folder, "file"), secret)
      const text = chooseText(row, folder)
      const others = Record.remove(listCompanions(row, folder), row.variable)
      const env = { ...others, [row.variable]: text }
      for (const way of ways) {
        const isHonoured = row.ways.includes(way)
        if (!isHonoured && isVital(row)) {
          const refusal = yield* Effect.flip(withVariables(env, read(way, folder, env)))
          assert.include(String(refusal), `${row.variable} has no effect`, way)
          continue
        }
        const { value, warnings } = yield* withVariables(env, read(way, folder, env))
        assert.lengthOf(warnings.filter((line) => line.startsWith(`${row.variable} `)), isHonoured ? 0 : 1, way)
        if (!isHonoured) continue
        expectOption(value, row, text, way)
        // These options go to `open`.
        if (way === "distkv/register") assert.isUndefined(describeNestedOption(value))
        if (!way.startsWith("distkv ") || row.flag === undefined) continue
        const byFlag = yield* withVariables(others, read(way, folder, others, [`--${row.flagName}=${text}`]))
        expectOption(byFlag.value, row, text, way)
      }
    }))
}

it.live("without any setting, the ways differ only in what they serve", () =>
  Effect.gen(function*() {
    const folder = yield* temporaryDirectory
    const found = yield* Effect.forEach(ways.slice(0, 4), (way) =>
      Effect.map(withVariables({}, read(way, folder, {})), ({ value }) => ({ ...value, process: undefined })))
    const server = { dataDir: "./raft", http: { host: "127.0.0.1", port: 11_000 } }
    const besideService = { dataDir: "./raft", redis: {} }
    expect(found).toEqual([server, besideService, besideService, server])
  }))

it("a shared node accepts each setting under its other path, and refuses another value there", () => {
  const nest = (path: string, value: unknown) =>
    path.split(".").reduceRight((inner, key) => ({ [key]: inner }), value) as object
  const pairs = settingTable.flatMap(({ alias, path }) =>
    alias === undefined ? [] : [[alias, path], [path, alias]] as const
  )
  expect(pairs.length).toBeGreaterThan(30)
  for (const [given, running] of pairs) {
    assert.isUndefined(findContradiction(nest(given, 7), nest(running, 7)), given)
    assert.isString(findContradiction(nest(given, 7), nest(running, 8)), given)
  }
  const spelled = { backup: "s3://a", redis: { maxMemory: "1KiB" } }
  expect(findContradiction(spelled, { backup: { url: "s3://a" }, redis: { maxMemory: 1024 } })).toBeUndefined()
})
