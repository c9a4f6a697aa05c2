/** Reads the environment variable of a flag, and reports the variables that change what a command writes or deletes. */
import { environmentName, type SettingText } from "@distkv/core/internal"
import { Config, Context, Effect, Option } from "effect"
import { CliError } from "effect/cli"
import { locateVariable } from "./DotEnvVariables.ts"
import { noteLine } from "./Output.ts"
import { redactValue } from "./Redaction.ts"

/**
 * The role of a flag's variable. All commands share one environment, so a variable that was set for one of them reaches
 * the others too.
 *
 * - `silent`: it is used without a message.
 * - `reported`: it changes what is written or deleted, so standard error names it.
 * - `none`: there is no variable. Use this for every new flag that is not a setting of a node or a connection.
 */
export type VariableUse = "silent" | "reported" | "none"

/** Reports that a variable took the place of a flag. */
export const VariableReporter: Context.Reference<(variable: string, flag: string) => Effect.Effect<void>> = Context
  .Reference("@distkv/server/VariableReporter", {
    defaultValue: () => (variable: string, flag: string) =>
      noteLine(`distkv: using --${flag} from the variable ${variable}`)
  })

/** The value of the variable of flag `name`. Fails as for a missing flag if the variable is not set. */
export const readVariable = Effect.fnUntraced(function*<A>(
  name: string,
  { expected, parse }: SettingText.Notation<A>,
  use: VariableUse
): Effect.fn.Return<A, CliError.CliError> {
  const variable = environmentName(name)
  const found = use === "none" ? Option.none() : yield* Effect.mapError(
    Config.option(Config.String(variable)),
    (error) => new CliError.ValidationError({ message: `${variable} cannot be read: ${error.message}` })
  )
  if (Option.isNone(found)) return yield* new CliError.MissingOption({ option: name })
  const value = parse(found.value)
  if (value === undefined) {
    const flaw = `Invalid value for ${variable}: ${JSON.stringify(redactValue(found.value))}. Expected: ${expected}`
    return yield* new CliError.ValidationError({ message: yield* locateVariable(flaw) })
  }
  if (use === "reported" && value !== false) yield* (yield* VariableReporter)(variable, name)
  return value
})
