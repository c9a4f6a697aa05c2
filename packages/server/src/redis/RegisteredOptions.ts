/** Chooses the options of `distkv/register`, from the environment and from `.env`. */
import { InvalidRequest } from "@distkv/core"
import { defaultDataDir, SettingText } from "@distkv/core/internal"
import { ConfigProvider, Effect, Result } from "effect"
import { resolve } from "node:path"
import { addLine, type DotEnv, readDotEnv } from "../options/DotEnv.ts"
import { describeIgnored, isMarked, isUnmarkedStore } from "../options/DotEnvMark.ts"
import { readVariableOptions } from "./VariableOptions.ts"

export { markDirectory } from "../options/DotEnvMark.ts"

type Variables = Readonly<Record<string, string | undefined>>

export interface Registered {
  /** For `open`. Their paths may be relative to the folder. */
  readonly options: object
  /** Each variable that a node reads, with the value that this one has got, or that it was told to ignore. */
  readonly known: ReadonlyMap<string, string | undefined>
  /** The variables that were taken from `.env`. */
  readonly fromFile: ReadonlyArray<string>
  /** False if an older store keeps its settings, and so must not be marked. */
  readonly obeysFile: boolean
  readonly warning: string | undefined
}

/** Also gives the names of all variables that it has looked for. */
const readOptions = Effect.fnUntraced(function*(variables: Variables) {
  const names = new Set<string>()
  const source = ConfigProvider.fromEnvRecord(variables)
  const provider = ConfigProvider.make((path) => {
    if (path[0] === "DISTKV") names.add(path.join("_"))
    return source.load(path)
  })
  const options = yield* Effect.provideService(readVariableOptions, ConfigProvider.ConfigProvider, provider)
  return { options, names: [...names] }
})

const findDirectory = (folder: string, { DISTKV_DATA_DIR: given = "" }: Variables): string =>
  resolve(folder, SettingText.directory.parse(given) ?? defaultDataDir)

const obeyFile = Effect.fnUntraced(function*(file: DotEnv, environment: Variables) {
  const variables = { ...environment, ...file.variables }
  const { names, options } = yield* Effect.mapError(
    readOptions(variables),
    ({ message }) => new InvalidRequest({ message: addLine(file, message) })
  )
  const known = new Map(names.map((name) => [name, variables[name]]))
  return {
    options,
    known,
    fromFile: names.filter((name) => name in file.variables),
    obeysFile: true,
    warning: file.warning
  }
})

/** A store that release 0.5.0 would open goes on as it was, even beside a file that cannot be used. */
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
  const { names, options } = yield* readOptions(environment)
  const ignored = names.filter((name) => name in fileVariables)
  if (Result.isSuccess(read) && ignored.length === 0) return yield* obeyFile(read.success, environment)
  const what = Result.isFailure(read) ? `the variables (${read.failure.message})` : ignored.join(", ")
  const known = new Map(names.map((name) => [name, environment[name] ?? fileVariables[name]]))
  const warning = describeIgnored(what, resolve(folder, ".env"), directory)
  return { options, known, fromFile: [], obeysFile: false, warning }
})
