/** Lists the `DISTKV_*` variables that are set, so that those which nobody reads can be reported. */
import { environmentName, SettingText } from "@distkv/core/internal"
import { ConfigProvider, Effect, Record, Result } from "effect"
import { readValues } from "./ConfiguredOptions.ts"
import { settingTable } from "./SettingTable.ts"

export type Variables = Readonly<Record<string, string | undefined>>

/** A provider may invent keys without end. The longest name has six words. */
const mostWords = 10

/** Those of the process. A runtime may forbid listing them, as Deno can, and then nothing can be reported. */
export const listEnvironment = (): Variables =>
  Result.getOrElse(
    Result.try(() => Record.filter({ ...process.env }, (_, name) => name.startsWith("DISTKV_"))),
    () => ({})
  )

const listBelow = Effect.fnUntraced(function*(
  path: ReadonlyArray<string>
): Effect.fn.Return<Variables, ConfigProvider.SourceError> {
  const node = yield* (yield* ConfigProvider.ConfigProvider).load(path)
  const keys = node?._tag === "Record" && path.length < mostWords ? [...node.keys] : []
  const below: Variables = Object.assign({}, ...yield* Effect.forEach(keys, (key) => listBelow([...path, key])))
  if (path.length === 1 || (node !== undefined && node.value === undefined)) return below
  // A key that is listed and has no node is an empty variable.
  return { ...below, [path[0] === "DISTKV" ? path.join("_") : environmentName(...path.slice(1))]: node?.value ?? "" }
})

/** Of combined providers, only the first lists its keys. So each known name is also asked for. */
const askForKnown: Effect.Effect<Variables, { readonly message: string }> = readValues(
  settingTable.map((row) => ({ ...row, path: row.variable, text: SettingText.text }))
) as Effect.Effect<Variables, { readonly message: string }>

/** Those of Effect's `Config`. A name in a file, such as `distkv.dataDir`, is listed as its variable. */
export const listVariables: Effect.Effect<Variables> = Effect.map(
  Effect.forEach(
    [listBelow(["DISTKV"]), listBelow(["distkv"]), askForKnown],
    (listing: typeof askForKnown) =>
      Effect.catch(
        listing,
        ({ message }) => Effect.as(Effect.logDebug(`the settings cannot be listed: ${message}`), {})
      )
  ),
  // A provider hides an empty variable whose name begins that of another.
  (found): Variables => Object.assign(Record.filter(listEnvironment(), (value) => value === ""), ...found)
)
