/** Reports failures on standard error: a line for people, or a JSON object for programs. */
import { problemOf } from "@distkv/client/internal"
import type { ServiceError } from "@distkv/core"
import { combineOutcomes, environmentName, SettingText } from "@distkv/core/internal"
import { Cause, Config, Effect, Option } from "effect"
import { CliError } from "effect/cli"
import { ExitStatus, OutputFailed, PartlyDone, statusForError } from "./ExitStatus.ts"
import { escapeControls } from "./streams/Escaping.ts"

/** The JSON object. Errors of the service add their own fields. */
export interface FailureJson {
  /** The name of an error of the service or of HTTP, or `Usage`, `Failed`, `OutputFailed` or `Defect`. */
  readonly code: string
  readonly message: string
  /** The effect of the whole command; null for reads. */
  readonly applied: "no" | "unknown" | null
  readonly [field: string]: unknown
}

/** The command was called incorrectly, and did nothing. */
export const usageJson = (message: string): FailureJson => ({ code: "Usage", message, applied: "no" })

const isTagged = (error: unknown): error is { readonly _tag: string } =>
  typeof error === "object" && error !== null && "_tag" in error && typeof error._tag === "string"

const errorMessage = (error: unknown): string => error instanceof Error ? error.message : String(error)

/** An error's fields as the HTTP interface writes them. */
const encodeFailure = Effect.fnUntraced(function*(error: unknown): Effect.fn.Return<FailureJson> {
  if (error instanceof PartlyDone) {
    const last = yield* encodeFailure(error.failure)
    return { ...last, message: error.message, applied: combineOutcomes(last.applied, [error.earlier]), ...error.counts }
  }
  const message = errorMessage(error)
  if (error instanceof OutputFailed) return { code: error._tag, message, applied: "unknown" }
  if (!isTagged(error) || error._tag === "CommandFailed" || CliError.isCliError(error)) {
    return statusForError(error) === ExitStatus.usage ? usageJson(message) : { code: "Failed", message, applied: "no" }
  }
  if (error._tag === "Unreachable") return { code: error._tag, message, applied: "no" }
  const { detail: _, status: __, title: ___, type: ____, ...fields } = JSON.parse(problemOf(error as ServiceError).body)
  return { code: error._tag, message, ...fields }
})

/** The cause of a failure, for programs. */
export const failureJson = (cause: Cause.Cause<unknown>): Effect.Effect<FailureJson> =>
  Cause.hasDies(cause)
    ? Effect.succeed({ code: "Defect", message: errorMessage(Cause.squash(cause)), applied: "unknown" })
    : encodeFailure(Cause.squash(cause))

/** The cause of a failure, for people. Only a defect, which is a bug, has a stack trace. */
export const failureLine = (cause: Cause.Cause<unknown>): string =>
  escapeControls(
    `distkv: ${Cause.hasDies(cause) ? `this is a bug: ${Cause.pretty(cause)}` : errorMessage(Cause.squash(cause))}`
  )

/** True if JSON was requested, even if the rest of the call is invalid. */
export const wantsJson = (args: ReadonlyArray<string>): Effect.Effect<boolean> => {
  const end = args.indexOf("--")
  const given = args.slice(0, end === -1 ? undefined : end).find((argument) => /^--json(=|$)/.test(argument))
  const read = (text: string) => SettingText.toggle.parse(text) === true
  return given === undefined
    ? Effect.match(Config.option(Config.String(environmentName("json"))), {
      onFailure: () => false,
      onSuccess: (text) => Option.isSome(text) && read(text.value)
    })
    : Effect.succeed(given === "--json" || read(given.slice("--json=".length)))
}
