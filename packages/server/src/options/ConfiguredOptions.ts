/** Turns the values of flags and variables into a node's options, in the same way for every way of starting. */
import { defaultDataDir, readSettings } from "@distkv/core/internal"
import { Config, ConfigProvider, type Duration, Effect, type LogLevel } from "effect"
import type { RedisOptions, ServerOptions } from "./ServerConfig.ts"
import { getPath, setPath, type SettingRow, type Way } from "./SettingRow.ts"
import { listRows, settingTable } from "./SettingTable.ts"

export const logLevels = {
  debug: "Debug",
  info: "Info",
  warn: "Warn",
  error: "Error",
  none: "None"
} as const satisfies Record<string, LogLevel.LogLevel>

/** The settings that the code around a node acts on. The node itself does not get them. */
export interface ProcessOptions {
  readonly bootstrapIfNew?: boolean
  readonly shared?: boolean
  readonly shutdownTimeout?: Duration.Duration
  readonly readyFile?: string
  readonly otlpEndpoint?: string
  readonly traceSample?: number
  readonly logLevel?: keyof typeof logLevels
  readonly logFormat?: "text" | "json"
}

/** What is not configured is missing, so that each way of starting can apply its own defaults. */
export interface ConfiguredOptions extends ServerOptions {
  readonly redis?: RedisOptions | undefined
  readonly process: ProcessOptions
}

/** Parsed values, by the paths of their rows. */
export type SettingValues = Readonly<Record<string, unknown>>

export const refuseConfig = (message: string): Effect.Effect<never, Config.ConfigError> =>
  Effect.fail(new Config.ConfigError(new ConfigProvider.SourceError({ message })))

/** The message about a wrong address quotes it, and it may be a URL with a password. */
const hideLogin = (message: string): string => message.replace(/ is ".*@/s, ' is "***@')

/** Reads these rows from Effect's `Config`. */
export const readValues = (rows: ReadonlyArray<SettingRow>): Effect.Effect<SettingValues, Config.ConfigError> =>
  Effect.forEach(rows, (row) => readSettings({ [row.path]: row }, ...row.within ?? [])).pipe(
    Effect.map((found): SettingValues => Object.assign({}, ...found)),
    Effect.catch(({ cause }) => refuseConfig(hideLogin(cause.message)))
  )

export const assembleOptions = (values: SettingValues): ConfiguredOptions => {
  let options: ConfiguredOptions = { dataDir: defaultDataDir, process: {} }
  for (const { path } of settingTable) {
    if (values[path] !== undefined) options = setPath(options, path, values[path])
  }
  if (options.process.bootstrapIfNew === true) options = { ...options, bootstrap: true }
  return options.secretFile === undefined ? options : setPath(options, "secret", undefined)
}

/** The options of a way of starting that has no flags. */
export const readOptions = Effect.fnUntraced(
  function*(way: Way): Effect.fn.Return<ConfiguredOptions, Config.ConfigError> {
    const options = assembleOptions(yield* readValues(listRows(way)))
    const { tls } = options
    return tls !== undefined && (tls.certFile === undefined || tls.keyFile === undefined)
      ? yield* refuseConfig("TLS needs both DISTKV_TLS_CERT and DISTKV_TLS_KEY")
      : options
  }
)

const isOn = (options: object, path: string): boolean => (getPath(options, path) ?? false) !== false

/** Leaves out the settings of a protocol that is not served, with a warning for each. */
export const dropIdleSettings = (
  given: ConfiguredOptions
): { readonly options: ConfiguredOptions; readonly warnings: ReadonlyArray<string> } => {
  let options = given
  const warnings: Array<string> = []
  for (const { flagName, needs, path, variable } of settingTable) {
    if (needs === undefined || isOn(options, needs)) continue
    if (isOn(options, path)) {
      warnings.push(`${variable} (--${flagName}) has no effect without DISTKV_${needs.toUpperCase()} (--${needs})`)
    }
    options = setPath(options, path, undefined)
  }
  return { options: isOn(options, "http") ? options : setPath(options, "httpLimits", undefined), warnings }
}

/** The defaults of a server: it serves HTTP, and `DISTKV_START` counts only if nothing else says how it starts. */
export const withServerDefaults = (given: ConfiguredOptions): ConfiguredOptions => {
  const options = { http: { host: "127.0.0.1", port: 11_000 }, ...setPath(given, "settings.start", undefined) }
  const start = given.settings?.start
  if (start === undefined || ["peers", "join", "bootstrap"].some((path) => isOn(given, path))) return options
  return { ...options, ...typeof start === "object" ? start : { bootstrap: start === "bootstrap" } }
}
