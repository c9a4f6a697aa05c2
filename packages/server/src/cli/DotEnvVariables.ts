/** Lets a command's flags fall back on the variables in `./.env`. The file must be read before they are parsed. */
import { ConfigProvider, Context, Effect } from "effect"
import { addLine, type DotEnv, readDotEnv } from "../options/DotEnv.ts"
import { findFileVariables } from "./DataDirectory.ts"
import { type CommandFailed, misused } from "./ExitStatus.ts"

/** Null for a command that takes nothing from the file. */
export const ServiceDotEnv: Context.Reference<DotEnv | null> = Context.Reference<DotEnv | null>(
  "@distkv/server/ServiceDotEnv",
  { defaultValue: () => null }
)

/** `run` takes all of the file. Other commands take only their directory, unless their arguments name a target. */
const chooseVariables = (args: ReadonlyArray<string>): Effect.Effect<DotEnv | undefined, CommandFailed> => {
  const own = args.slice(0, args.includes("--") ? args.indexOf("--") : undefined)
  const name = own.find((word) => !word.startsWith("-"))
  if (name === undefined || own.includes("--help") || own.includes("-h")) return Effect.undefined
  if (name === "run") return Effect.mapError(readDotEnv(), ({ message }) => misused(message))
  const namesTarget = own.some((word) => /^--data-dir(=|$)/.test(word) || (name !== "restore" && word.includes("://")))
  return namesTarget ? Effect.undefined : findFileVariables(name)
}

/** Runs the program with those variables. The environment itself is not changed. */
export const withDotEnv =
  (args: ReadonlyArray<string>) => <A, E, R>(program: Effect.Effect<A, E, R>): Effect.Effect<A, E | CommandFailed, R> =>
    Effect.flatMap(chooseVariables(args), (file) =>
      file === undefined ? program : program.pipe(
        Effect.provide(ConfigProvider.layerAdd(ConfigProvider.fromEnv({ env: file.variables }))),
        Effect.provideService(ServiceDotEnv, file)
      ))

/** Adds the file's line to a message about one of its variables. */
export const locateVariable = (message: string): Effect.Effect<string> =>
  ServiceDotEnv.useSync((file) => file === null ? message : addLine(file, message))
