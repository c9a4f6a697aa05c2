/**
 * Reads the environment variable of a flag. Only the flags of nodes and connections have one, because all commands
 * share one environment. The variable of any other flag is refused: a command that ignored `DISTKV_PREFIX` would make a
 * token for all keys.
 */
import { environmentName, type SettingText } from "@distkv/core/internal"
import { Config, Effect, Option } from "effect"
import { CliError } from "effect/cli"
import { connectionVariables, rowsByVariable } from "../options/SettingTable.ts"
import { locateVariable } from "./DotEnvVariables.ts"
import { redactValue } from "./Redaction.ts"

export const hasVariable = (flag: string): boolean =>
  rowsByVariable.has(environmentName(flag)) || connectionVariables.includes(environmentName(flag))

/** The value of the variable of flag `name`. Fails as for a missing flag if the variable is not set. */
export const readVariable = Effect.fnUntraced(function*<A>(
  name: string,
  { expected, parse }: SettingText.Notation<A>
): Effect.fn.Return<A, CliError.CliError> {
  const variable = environmentName(name)
  const found = yield* Effect.mapError(
    Config.option(Config.String(variable)),
    (error) => new CliError.ValidationError({ message: `${variable} cannot be read: ${error.message}` })
  )
  if (Option.isNone(found)) return yield* new CliError.MissingOption({ option: name })
  const value = parse(found.value)
  if (!hasVariable(name) && value !== false) {
    const message = `${variable} is set, but --${name} has no variable: give that flag, or remove the variable`
    return yield* new CliError.ValidationError({ message })
  }
  if (value === undefined) {
    const flaw = `Invalid value for ${variable}: ${JSON.stringify(redactValue(found.value))}. Expected: ${expected}`
    return yield* new CliError.ValidationError({ message: yield* locateVariable(flaw) })
  }
  return value
})
