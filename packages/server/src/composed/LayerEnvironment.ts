/** Applies and checks the variables around a node that a program composes from Layers. */
import { type InvalidRequest, settingsConfig, type SettingsInput, type StartError } from "@distkv/core"
import { backupSettings, MakeBackup, StorageOptions, TransportOptions } from "@distkv/core/internal"
import { type Config, Effect, Layer, References } from "effect"
import { checkUnreadVariables, isGiven } from "../options/CodeOptions.ts"
import { assembleOptions, logLevels, readValues } from "../options/ConfiguredOptions.ts"
import { settingTable } from "../options/SettingTable.ts"
import {
  type FindReason,
  judgeVariables,
  logWarnings,
  reportFindings,
  unlessReadBy
} from "../options/VariableChecks.ts"
import { listVariables } from "../options/Variables.ts"
import { refuseFleetingDisk, warnOfFleetingDisk } from "../plan/FleetingDisk.ts"

/** What the node and the Layers below it have been given, in the form of a server's options. */
const collectOptions = Effect.fnUntraced(function*(settings: SettingsInput) {
  const [storage, transport, backup] = [yield* StorageOptions, yield* TransportOptions, yield* MakeBackup]
  return { dataDir: storage?.directory, http: settings.http, backup: backup ?? undefined, settings, storage, transport }
})

const checkDisk = (directory: string | undefined, settings: SettingsInput): Effect.Effect<void, InvalidRequest> =>
  directory === undefined
    ? Effect.void
    : Effect.andThen(refuseFleetingDisk(directory, settings), warnOfFleetingDisk(directory, settings))

/** For `DistKvLayer(settings)` on disk. */
export const checkGivenSettings = Effect.fnUntraced(function*(
  settings: SettingsInput
): Effect.fn.Return<void, InvalidRequest> {
  const options = yield* collectOptions(settings)
  yield* checkUnreadVariables("DistKvLayer(settings)", options)
  yield* checkDisk(options.dataDir, settings)
})

const explainUnused = (options: object): FindReason => (row) => {
  // `DISTKV_HTTP` has a message of its own, and `prepareConfiguredNode` applies the other two.
  if (["http", "backup", "process.logLevel"].includes(row.path) || isGiven(options, row)) return undefined
  if (row.path in backupSettings) return "DISTKV_BACKUP is not set"
  return unlessReadBy("DistKvLayer.config")(row) ??
    "the transport and storage below DistKvLayer.config lack it. Provide SshTransport.config and LmdbStorage.config"
}

/** A URL is probably meant to be announced, while `HOST:PORT` is what a server takes to listen on. */
const reportHttp = (value: string): Effect.Effect<void> =>
  (value.includes("://") ? Effect.logInfo : Effect.logWarning)(
    "DISTKV_HTTP is only announced to the other members, because DistKvLayer.config opens no port for HTTP. " +
      "ServerLayer.config does"
  )

/** Reports the variables that `DistKvLayer.config` cannot honour, and gives the Layers for its backup and its log. */
export const prepareConfiguredNode: Effect.Effect<
  Layer.Layer<never, StartError | Config.ConfigError>,
  Config.ConfigError | InvalidRequest
> = Effect.gen(function*() {
  const [settings, variables] = [yield* settingsConfig, yield* listVariables]
  const options = yield* collectOptions(settings)
  const { backup } = assembleOptions(yield* readValues(settingTable.filter(({ path }) => path === "backup")))
  // The releases have started with any value of this variable.
  const { process: { logLevel } } = assembleOptions(
    yield* Effect.catch(
      readValues(settingTable.filter(({ path }) => path === "process.logLevel")),
      ({ cause }) => Effect.as(Effect.logWarning(cause.message), {})
    )
  )
  const findings = judgeVariables(variables, explainUnused(options))
  // A node in memory belongs to a test, which inherits the variables of its machine.
  yield* options.storage === null ? logWarnings(findings.map(({ message }) => message)) : reportFindings(findings)
  if (variables["DISTKV_HTTP"]) yield* reportHttp(variables["DISTKV_HTTP"])
  yield* checkDisk(options.dataDir, settings)
  const log = logLevel === undefined ? Layer.empty : Layer.succeed(References.MinimumLogLevel, logLevels[logLevel])
  // A backup that the program provides, as with its own credentials, takes the place of the variable's.
  if (backup === undefined || options.backup !== undefined) return log
  return Layer.merge(log, (yield* Effect.promise(() => import("./BucketBackup.ts"))).config)
})
