/**
 * A `ConfigProvider` for the entries below a prefix: the path `["db", "port"]` is the key `config/db/port`. It reads a
 * copy in this process, which a watch keeps current.
 */
import { DistKv, type LiveMap, type LiveMapState, type ReadError } from "@distkv/core"
import { type Config, ConfigProvider, Effect, type Layer, Result, Schema, type Scope, Stream } from "effect"
import { isUtf8 } from "node:buffer"
import { earlierEntries } from "./internal/EarlierEntries.ts"
import type { PrefixOption } from "./internal/Keys.ts"

/** The options of the provider. */
export interface Options extends PrefixOption {
  /** By default, an empty value counts as missing, as in Effect's own providers. */
  readonly preserveEmptyStrings?: boolean | undefined
  /** Wait until the node is ready, instead of failing if there is no leader at the start. Default: false. */
  readonly awaitReady?: boolean | undefined
}

const defaultPrefix = "config/"

const copyOf = (
  { awaitReady, prefix = defaultPrefix }: Options
): Effect.Effect<LiveMap<string>, ReadError, DistKv | Scope.Scope> =>
  DistKv.use((kv) => kv.liveMap(prefix, Schema.String, { format: "text", awaitReady }))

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

interface Texts {
  readonly values: ReadonlyMap<string, string>
  readonly invalid: ReadonlyMap<string, { readonly message: string }>
}

/** A provider for the entries at one revision. */
const providerAt = (
  { invalid, values }: Texts,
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

const utf8 = new TextDecoder("utf-8", { fatal: true })

const decodeAll = (entries: ReadonlyMap<string, Uint8Array>): Texts => {
  const texts = { values: new Map<string, string>(), invalid: new Map<string, { readonly message: string }>() }
  for (const [key, bytes] of entries) {
    if (isUtf8(bytes)) texts.values.set(key, utf8.decode(bytes))
    else texts.invalid.set(key, { message: "the value is not valid UTF-8" })
  }
  return texts
}

/** The newest valid value before `revision`, if the history has one. */
const findEarlier = <A>(config: Config.Config<A>, options: Options, revision: number) =>
  DistKv.use((kv) =>
    earlierEntries(kv, options.prefix ?? defaultPrefix, revision).pipe(
      Stream.filterMapEffect((entries) => Effect.result(config.parse(providerAt(decodeAll(entries), options)))),
      Stream.take(1),
      Stream.runCollect
    )
  )

/**
 * The value of a `Config`, then each new one; a slow consumer skips to the latest. Each value is read at one revision.
 * Invalid values are logged and skipped. If the first one is invalid, the stream starts from the newest valid one in
 * the history, and fails if there is none.
 */
export const changes = <A>(
  config: Config.Config<A>,
  options: Options = {}
): Stream.Stream<A, Config.ConfigError | ReadError, DistKv> =>
  Stream.unwrap(Effect.map(copyOf(options), (copy) => copy.changes)).pipe(
    Stream.mapEffect(Effect.fnUntraced(function*(state, index) {
      const parsed = yield* Effect.result(config.parse(providerAt(state, options)))
      if (Result.isSuccess(parsed)) return [parsed.success]
      const earlier = index === 0 ? yield* findEarlier(config, options, state.revision) : []
      if (index === 0 && earlier.length === 0) return yield* Effect.fail(parsed.failure)
      yield* Effect.logWarning(`ignoring the configuration of revision ${state.revision}`, parsed.failure)
      return earlier
    })),
    Stream.flattenIterable,
    Stream.changes
  )
