/**
 * A `ConfigProvider` for the entries below a prefix: the path `["db", "port"]` is the key `config/db/port`. It reads a
 * copy in this process, which a watch keeps current.
 */
import { DistKv, type LiveMap, type LiveMapState, type ReadError } from "@distkv/core"
import { type Config, ConfigProvider, Effect, type Layer, Schema, type Scope, Stream } from "effect"
import type { PrefixOption } from "./internal/Keys.ts"

/** The options of the provider. */
export interface Options extends PrefixOption {
  /** By default, an empty value counts as missing, as in Effect's own providers. */
  readonly preserveEmptyStrings?: boolean | undefined
}

const defaultPrefix = "config/"

const copyOf = (options: Options): Effect.Effect<LiveMap<string>, ReadError, DistKv | Scope.Scope> =>
  DistKv.use((kv) => kv.liveMap(options.prefix ?? defaultPrefix, Schema.String, { format: "text" }))

/** The names directly below each folder. A folder is the prefix, or a longer part of a key that ends with `/`. */
const foldersOf = (prefix: string, keys: Iterable<string>): ReadonlyMap<string, ReadonlySet<string>> => {
  const folders = new Map<string, Set<string>>()
  for (const key of keys) {
    let folder = prefix
    for (const name of key.slice(prefix.length).split("/")) {
      folders.set(folder, (folders.get(folder) ?? new Set<string>()).add(name))
      folder += `${name}/`
    }
  }
  return folders
}

const nodeOf = (value: string | undefined, names: ReadonlySet<string> | undefined): ConfigProvider.Node | undefined => {
  if (names === undefined) return value === undefined ? undefined : ConfigProvider.makeValue(value)
  const isArray = [...names].every((_, index) => names.has(String(index)))
  return isArray ? ConfigProvider.makeArray(names.size, value) : ConfigProvider.makeRecord(names, value)
}

/** A provider for the entries at one revision. */
const providerAt = (
  { invalid, values }: LiveMapState<string>,
  { prefix = defaultPrefix, preserveEmptyStrings = false }: Options
): ConfigProvider.ConfigProvider => {
  const folders = foldersOf(prefix, [...values.keys(), ...invalid.keys()])
  return ConfigProvider.make((path) => {
    const key = prefix + path.join("/")
    const flaw = invalid.get(key)
    if (flaw !== undefined) {
      return Effect.fail(new ConfigProvider.SourceError({ message: `${JSON.stringify(key)}: ${flaw.message}` }))
    }
    const text = values.get(key)
    const value = text === "" && !preserveEmptyStrings ? undefined : text
    return Effect.succeed(nodeOf(value, folders.get(path.length === 0 ? prefix : `${key}/`)))
  })
}

/** Returns once the provider has the present entries. `ConfigProvider.layerAdd` adds it to the current one. */
export const make = (
  options: Options = {}
): Effect.Effect<ConfigProvider.ConfigProvider, ReadError, DistKv | Scope.Scope> =>
  Effect.map(copyOf(options), (copy) => {
    let last: { readonly state: LiveMapState<string>; readonly provider: ConfigProvider.ConfigProvider } | undefined
    return ConfigProvider.make((path) =>
      Effect.flatMap(copy.state, (state) => {
        if (last?.state !== state) last = { state, provider: providerAt(state, options) }
        return last.provider.load(path)
      })
    )
  })

/** Replaces the current `ConfigProvider`. Default prefix: `config/`. */
export const layer = (options?: Options): Layer.Layer<never, ReadError, DistKv> => ConfigProvider.layer(make(options))

/**
 * The value of a `Config`, then each new one; a slow consumer skips to the latest. Each value is read at one revision.
 * The stream fails if the first value is invalid. Later invalid values are logged and skipped.
 */
export const changes = <A>(
  config: Config.Config<A>,
  options: Options = {}
): Stream.Stream<A, Config.ConfigError | ReadError, DistKv> =>
  Stream.unwrap(Effect.map(copyOf(options), (copy) => copy.changes)).pipe(
    Stream.mapEffect((state, index) =>
      config.parse(providerAt(state, options)).pipe(
        Effect.map((value): ReadonlyArray<A> => [value]),
        Effect.catch((error) =>
          index === 0 ? Effect.fail(error) : Effect.as(
            Effect.logWarning(`ignoring the configuration of revision ${state.revision}`, error),
            []
          )
        )
      )
    ),
    Stream.flattenIterable,
    Stream.changes
  )
