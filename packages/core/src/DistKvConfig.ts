/**
 * Settings from Effect's `Config`: the environment, a file, or any other provider of the application.
 *
 * Names are `distkv.nodeId`, `distkv.limits.valueBytes`, … in a file, and `DISTKV_NODE_ID`,
 * `DISTKV_LIMITS_VALUE_BYTES`, … in the environment. They mean the same to the program `distkv`. `start` is
 * `bootstrap`, `await`, or the addresses to join, separated by commas. Instead, `peers`, `bootstrap` or `join` can
 * be given, and `expect`, as the flags of `distkv start`.
 */
import { Config, ConfigProvider, Effect } from "effect"
import {
  backupSettings,
  clockSettings,
  limitSettings,
  nodeSettings,
  platformSettings,
  replicaSettings,
  type SettingsInput,
  startSettings
} from "./DistKvSettings.ts"
import * as SettingText from "./domain/SettingText.ts"
import { environmentName, readSettings } from "./NamedSettings.ts"
import { MakeBackup } from "./node/BackupHook.ts"

/** Other ways to write `start`. */
const startShorthands = {
  ...startSettings,
  bootstrap: { text: SettingText.toggle },
  bootstrapIfNew: { text: SettingText.toggle },
  join: { text: SettingText.listOf(SettingText.address) }
}

const refuse = (message: string): Effect.Effect<never, Config.ConfigError> =>
  Effect.fail(new Config.ConfigError(new ConfigProvider.SourceError({ message })))

const readStart = Effect.fnUntraced(function*(
  start: SettingsInput["start"]
): Effect.fn.Return<SettingsInput["start"], Config.ConfigError> {
  const { bootstrap = false, bootstrapIfNew = false, expect, join, peers } = yield* readSettings(startShorthands)
  const [way, other] = [start, peers && { peers }, join && { join }, bootstrap ? "bootstrap" as const : undefined]
    .filter((one) => one !== undefined)
  const name = environmentName
  if (other !== undefined) {
    return yield* refuse(`set only one of ${name("peers")}, ${name("start")}, ${name("bootstrap")} and ${name("join")}`)
  }
  if (expect === undefined) return way ?? (bootstrapIfNew ? "bootstrap" : undefined)
  return typeof way === "object"
    ? { ...way, expect }
    : yield* refuse(`${name("expect")} needs ${name("peers")} or ${name("join")}`)
})

const asksForBackup: Effect.Effect<boolean, Config.ConfigError> = Effect.map(
  readSettings({ backup: { text: SettingText.text } }),
  ({ backup }) => backup !== undefined
)

/** Core cannot reach a bucket by itself, and a node that served without its backup would lose data at a deployment. */
export const requireConfiguredBackup: Effect.Effect<void, Config.ConfigError> = Effect.gen(function*() {
  if (!(yield* asksForBackup) || (yield* MakeBackup) !== null) return
  return yield* refuse(
    `${environmentName("backup")} is set, but this DistKvLayer.config cannot reach a bucket: import it from distkv, ` +
      "or provide BucketBackup.config from distkv/backup or @distkv/server/backup"
  )
})

/** The settings of one node. Those that are not configured are missing, so that they have their defaults. */
export const settingsConfig: Effect.Effect<SettingsInput, Config.ConfigError> = Effect.gen(function*() {
  const settings = yield* readSettings({ ...nodeSettings, ...clockSettings, ...replicaSettings, ...platformSettings })
  const start = yield* readStart(settings.start)
  const limits = yield* readSettings(limitSettings, "limits")
  const hasBackup = (yield* asksForBackup) || (yield* MakeBackup) !== null
  const backupTimes = hasBackup ? yield* readSettings(backupSettings) : {}
  return { ...settings, ...backupTimes, ...(start === undefined ? {} : { start }), limits }
})
