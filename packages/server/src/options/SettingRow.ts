/** What the table of settings knows about one setting, and how its value is found in options or put there. */
import { environmentName, type SettingText } from "@distkv/core/internal"
import { Predicate, String } from "effect"

/** The ways to start a node that read variables, as messages name them. */
export const ways = [
  "distkv start",
  "distkv run",
  "distkv/register",
  "ServerLayer.config",
  "DistKvLayer.config"
] as const
export type Way = typeof ways[number]

/** An entry of a package's own table of settings fits this. */
export interface Definition {
  readonly text: SettingText.Notation<unknown>
  /** The name of its flag and variable, if that is not the option's. */
  readonly name?: string | undefined
  /** The help of its flag. Without it, the setting has only a variable. */
  readonly flag?: string | undefined
  /** The help in `distkv run`, if the default is another one there. */
  readonly runFlag?: string
  /** The flag can be given several times. Its notation must give a list. */
  readonly repeats?: true
  /** Those that honour it. Default: all. */
  readonly ways?: ReadonlyArray<Way>
  /** The option without which it has no effect. */
  readonly needs?: "http" | "etcd"
  /** A second path under which a server takes it; the nested one counts. `open` takes only the one at the top. */
  readonly alias?: string
  /** Its value is arbitrary text that no message may show. */
  readonly isSecret?: true
  /** Without it, data is lost or exposed. So an empty variable, which counts as unset, gets a warning. */
  readonly isCritical?: true
  /** The groups above its name in Effect's `Config`. */
  readonly within?: ReadonlyArray<string>
}

export interface SettingRow extends Definition {
  /** Its place in the options, with dots. */
  readonly path: string
  readonly name: string
  readonly flagName: string
  readonly variable: string
  readonly ways: ReadonlyArray<Way>
}

/** The rows of settings whose paths begin with `prefix`. `common` gives further facts for each key. */
export const toRows = (
  prefix: string,
  definitions: Readonly<Record<string, Definition>>,
  common: (key: string) => Partial<Definition> = () => ({})
): ReadonlyArray<SettingRow> =>
  Object.entries(definitions).map(([key, own]) => {
    const row = { ways, ...common(key), ...own, path: prefix + key, name: own.name ?? key }
    return { ...row, flagName: String.kebabCase(row.name), variable: environmentName(...row.within ?? [], row.name) }
  })

export const getPath = (options: unknown, path: string): unknown =>
  path.split(".").reduce((outer, key) => Predicate.isObject(outer) ? outer[key] : undefined, options)

/** A copy of the options with this value. Undefined removes the option. */
export const setPath = <Options extends object>(options: Options, path: string, value: unknown): Options => {
  if (value === undefined && getPath(options, path) === undefined) return options
  const [key = "", ...below] = path.split(".")
  const { [key]: inner, ...rest } = options as Record<string, unknown>
  const next = below.length === 0 ? value : setPath(Predicate.isObject(inner) ? inner : {}, below.join("."), value)
  return (next === undefined ? rest : { ...rest, [key]: next }) as Options
}

/** The paths of a row, with the one that takes precedence first. */
export const listPaths = ({ alias, path }: SettingRow): ReadonlyArray<string> =>
  alias === undefined ? [path] : alias.includes(".") ? [alias, path] : [path, alias]

/** The value that the options give to a setting, under either of its paths. */
export const findValue = (options: object, row: SettingRow): unknown =>
  listPaths(row).map((path) => getPath(options, path)).find(Predicate.isNotUndefined)
