/**
 * A setting is defined once. The type of what callers give, the check, the default, the names in a file and in the
 * environment, and the flag of `distkv start` follow from its definition.
 */
import { Duration, Formatter, Result, Schema } from "effect"
import { type DurationInput, parseDuration } from "./domain/Milliseconds.ts"
import * as SettingText from "./domain/SettingText.ts"

export interface Setting<out Input, out Value extends Schema.Top = Schema.Top> {
  /** The schema of the value, with its bounds. */
  readonly value: Value
  readonly default: Value["Type"]
  /** Completes "it must be …" for callers in code. */
  readonly expected: string
  /** The notation in files, in the environment and on a command line. */
  readonly text: SettingText.Notation<Input>
  /** The help line of its flag. A setting without one has no flag. */
  readonly flag: string | undefined
  /** The name in files, in the environment and on a command line, if it is not the name in code. */
  readonly name: string | undefined
  /** Converts what a caller gives. The result is then checked. */
  readonly convert: (input: unknown) => unknown
}

/** Settings by their names. */
export type Table = Readonly<Record<string, Setting<unknown>>>

/** What callers give: every setting is optional. */
export type Inputs<Settings extends Table> = {
  readonly [Name in keyof Settings]?:
    | (Settings[Name] extends Setting<infer Input> ? Input : never)
    | undefined
}

/** The fields of a `Schema.Struct` of all values. */
export type Fields<Settings extends Table> = { readonly [Name in keyof Settings]: Settings[Name]["value"] }

/** All values. */
export type Values<Settings extends Table> = { readonly [Name in keyof Settings]: Settings[Name]["value"]["Type"] }

interface Definition<Input, Value extends Schema.Top> {
  readonly value: Value
  readonly default: Value["Type"]
  readonly text: SettingText.Notation<Input>
  /** Needed only if code and text write the value in different ways. */
  readonly expected?: string
  readonly flag?: string
  readonly name?: string
  readonly convert?: (input: unknown) => unknown
}

export const define = <Input, Value extends Schema.Top>(
  { convert = (input) => input, expected, flag, name, text, ...rest }: Definition<Input, Value>
): Setting<Input, Value> => ({ ...rest, expected: expected ?? text.expected, text, flag, name, convert })

/** A finite duration within bounds, both included. Callers can give it as any `DurationInput`. */
export const duration = (
  { flag, name, ...given }: {
    readonly minimum: Duration.Input
    readonly maximum?: Duration.Input
    readonly default: Duration.Input
    readonly name?: string
    readonly flag?: string
  }
): Setting<DurationInput, Schema.Duration> => {
  const minimum = Duration.fromInputUnsafe(given.minimum)
  const maximum = Duration.fromInputUnsafe(given.maximum ?? Duration.infinity)
  const initial = Duration.fromInputUnsafe(given.default)
  const text = SettingText.durationBetween(minimum, maximum)
  const isWithin = (value: Duration.Duration) =>
    Duration.isFinite(value) && Duration.between(value, { minimum, maximum })
  return define({
    value: Schema.Duration.check(Schema.makeFilter((value) => isWithin(value) || `it must be ${text.expected}`)),
    default: initial,
    text,
    ...(name === undefined ? {} : { name }),
    ...(flag === undefined ? {} : { flag: `${flag} (default: ${SettingText.durationText(initial)})` }),
    convert: (input) => parseDuration(input as DurationInput)
  })
}

interface NumberOptions {
  /** The lowest value. Default: 1. */
  readonly minimum?: number
  readonly name?: string
  readonly flag?: string
}

/** A whole number. */
export const count = (initial: number, { minimum = 1, ...rest }: NumberOptions = {}): Setting<number, Schema.Int> =>
  define({
    value: Schema.Int.check(Schema.isGreaterThanOrEqualTo(minimum)),
    default: initial,
    text: SettingText.wholeFrom(minimum),
    ...rest
  })

/** A number of bytes. As text it can have a unit. */
export const bytes = (initial: number, options: NumberOptions = {}): Setting<number, Schema.Int> => {
  const { minimum = 1 } = options
  const text = SettingText.restricted(SettingText.bytes, SettingText.bytes.expected, (value) => value >= minimum)
  return { ...count(initial, options), text }
}

const mapTable = (table: Table, f: (setting: Setting<unknown>) => unknown): Record<string, unknown> =>
  Object.fromEntries(Object.entries(table).map(([name, setting]) => [name, f(setting)]))

/** The schemas of all values, for a `Schema.Struct`. */
export const fieldsOf = <Settings extends Table>(table: Settings): Fields<Settings> =>
  mapTable(table, (setting) => setting.value) as Fields<Settings>

export const defaultsOf = <Settings extends Table>(table: Settings): Values<Settings> =>
  mapTable(table, (setting) => setting.default) as Values<Settings>

/** The same values, with each duration as a number of milliseconds: `heartbeat` becomes `heartbeatMs`. */
export type InMilliseconds<Values> = {
  readonly [Name in keyof Values as Values[Name] extends Duration.Duration ? `${Name & string}Ms` : Name]:
    Values[Name] extends Duration.Duration ? number : Values[Name]
}

export const inMilliseconds = <Values extends object>(values: Values): InMilliseconds<Values> =>
  Object.fromEntries(
    Object.entries(values).map(([name, value]) =>
      Duration.isDuration(value) ? [`${name}Ms`, Duration.toMillis(value)] : [name, value]
    )
  ) as InMilliseconds<Values>

/** Fills in the defaults and checks every value. Fails with the first flaw; `path` precedes the name in its text. */
export const resolve = <Settings extends Table>(
  table: Settings,
  inputs: Inputs<Settings> | undefined,
  path = ""
): Result.Result<Values<Settings>, string> => {
  const values: Record<string, unknown> = {}
  for (const [name, setting] of Object.entries(table)) {
    const input = inputs?.[name] ?? undefined
    const value = input === undefined ? setting.default : setting.convert(input)
    if (!Schema.is(setting.value)(value)) {
      return Result.fail(`${path}${name} must be ${setting.expected}, not ${Formatter.format(input)}`)
    }
    values[name] = value
  }
  return Result.succeed(values as Values<Settings>)
}
