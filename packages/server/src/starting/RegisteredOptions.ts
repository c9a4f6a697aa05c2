/** Chooses the options of `distkv/register`, from the environment and from `.env`. */
import { InvalidRequest } from "@distkv/core"
import { defaultDataDir, SettingText } from "@distkv/core/internal"
import { ConfigProvider, Effect, Result } from "effect"
import { dirname, resolve } from "node:path"
import { liftNestedOptions } from "../options/CodeOptions.ts"
import { dropIdleSettings, readOptions } from "../options/ConfiguredOptions.ts"
import { addLine, type DotEnv, readDotEnv } from "../options/DotEnv.ts"
import { describeIgnored, isMarked, isUnmarkedStore } from "../options/DotEnvMark.ts"
import { listRows } from "../options/SettingTable.ts"
import { listUnreadFiles } from "../options/UnreadFiles.ts"
import { childMarkers, judgeVariables, refuseFindings, unlessReadBy } from "../options/VariableChecks.ts"
import type { Variables } from "../options/Variables.ts"

export { markDirectory } from "../options/DotEnvMark.ts"
export { addPasswords } from "../redis/RedisUrls.ts"
export { describeStore } from "./SingleNode.ts"

export interface Registered {
  /** For `open`. Their paths may be relative to the folder. */
  readonly options: object
  /** Each variable that a node reads, with the value that this one has got, or that it was told to ignore. */
  readonly known: ReadonlyMap<string, string | undefined>
  /** The variables that were taken from `.env`. */
  readonly fromFile: ReadonlyArray<string>
  /** False if a store without the mark keeps its settings, and so must not be marked. */
  readonly obeysFile: boolean
  readonly warnings: ReadonlyArray<string>
}

const way = "distkv/register"
const names: ReadonlyArray<string> = listRows(way).map(({ variable }) => variable)

const readVariables = Effect.fnUntraced(function*(
  variables: Variables
): Effect.fn.Return<Pick<Registered, "options" | "warnings">, InvalidRequest> {
  const configured = yield* readOptions(way).pipe(
    Effect.provideService(ConfigProvider.ConfigProvider, ConfigProvider.fromEnvRecord(variables)),
    Effect.mapError(({ cause: { message } }) => new InvalidRequest({ message }))
  )
  const { options: { process: { bootstrapIfNew: _, ...ofOpen }, ...node }, warnings } = dropIdleSettings(configured)
  // This process has set the marker itself.
  const findings = judgeVariables({ ...variables, [childMarkers.register]: undefined }, unlessReadBy(way))
  return {
    options: liftNestedOptions({ redis: {}, ...node, ...ofOpen }),
    warnings: [...yield* refuseFindings(findings), ...warnings]
  }
})

const findDirectory = (folder: string, { DISTKV_DATA_DIR: given = "" }: Variables): string =>
  resolve(folder, SettingText.directory.parse(given) ?? defaultDataDir)

const obeyFile = Effect.fnUntraced(function*(file: DotEnv, environment: Variables) {
  const variables = { ...environment, ...file.variables }
  const { options, warnings } = yield* Effect.mapError(
    readVariables(variables),
    ({ message }) => new InvalidRequest({ message: addLine(file, message) })
  )
  const known = new Map(names.map((name) => [name, variables[name]]))
  return {
    options,
    known,
    fromFile: names.filter((name) => name in file.variables),
    obeysFile: true,
    warnings: [
      ...file.warning === undefined ? [] : [file.warning],
      ...warnings,
      ...yield* refuseFindings(yield* listUnreadFiles(dirname(file.path), environment, file.variables))
    ]
  }
})

/** An existing store without the mark goes on as it was, even beside a file that cannot be used. */
export const chooseOptions = Effect.fnUntraced(function*(
  folder: string,
  environment: Variables
): Effect.fn.Return<Registered, InvalidRequest> {
  const read = yield* Effect.result(readDotEnv(folder, environment))
  const fileVariables = Result.getOrUndefined(read)?.variables ?? {}
  const directory = findDirectory(folder, environment)
  if (!isUnmarkedStore(directory) || isMarked(findDirectory(folder, { ...environment, ...fileVariables }))) {
    return yield* obeyFile(yield* Effect.fromResult(read), environment)
  }
  const { options, warnings } = yield* readVariables(environment)
  const ignored = names.filter((name) => name in fileVariables)
  if (Result.isSuccess(read) && ignored.length === 0) return yield* obeyFile(read.success, environment)
  const what = Result.isFailure(read) ? `the variables (${read.failure.message})` : ignored.join(", ")
  const known = new Map(names.map((name) => [name, environment[name] ?? fileVariables[name]]))
  const warning = describeIgnored(what, resolve(folder, ".env"), directory)
  return { options, known, fromFile: [], obeysFile: false, warnings: [warning, ...warnings] }
})
