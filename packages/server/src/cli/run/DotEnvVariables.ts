/** Lets the flags of `run` fall back on the variables in `./.env`. The file must be read before they are parsed. */
import { ConfigProvider, Context, Effect } from "effect"
import { addLine, type DotEnv, readDotEnv } from "../../options/DotEnv.ts"
import { type CommandFailed, misused } from "../ExitStatus.ts"

/** Null for all commands but `run`. */
export const ServiceDotEnv: Context.Reference<DotEnv | null> = Context.Reference<DotEnv | null>(
  "@distkv/server/ServiceDotEnv",
  { defaultValue: () => null }
)

const callsRun = (args: ReadonlyArray<string>): boolean => {
  const own = args.slice(0, args.includes("--") ? args.indexOf("--") : undefined)
  return own.find((word) => !word.startsWith("-")) === "run" && !own.includes("--help") && !own.includes("-h")
}

/** Runs the program with the file's variables, if the arguments call `run`. The environment itself is not changed. */
export const withDotEnv =
  (args: ReadonlyArray<string>) => <A, E, R>(program: Effect.Effect<A, E, R>): Effect.Effect<A, E | CommandFailed, R> =>
    !callsRun(args) ? program : Effect.flatMap(
      Effect.mapError(readDotEnv(), ({ message }) => misused(message)),
      (file) =>
        program.pipe(
          Effect.provide(ConfigProvider.layerAdd(ConfigProvider.fromEnv({ env: file.variables }))),
          Effect.provideService(ServiceDotEnv, file)
        )
    )

/** Adds the file's line to a message about one of its variables. */
export const locateVariable = (message: string): Effect.Effect<string> =>
  ServiceDotEnv.useSync((file) => file === null ? message : addLine(file, message))
