/** Prints the help, the version, and messages about invalid calls. */
import type { Effect } from "effect"
import { CliError, CliOutput, type HelpDoc } from "effect/cli"
import { usageJson } from "./Failure.ts"
import { noteLine, printVerbatim } from "./Output.ts"
import { redactMessage, redactValue } from "./Redaction.ts"
import { escapeControls } from "./streams/Escaping.ts"
import { StandardStreams } from "./streams/OutputStream.ts"

/** The names that other stores and shells use for our commands. */
const synonyms = new Map([
  ["put", ["set"]],
  ["ls", ["list"]],
  ["rm", ["delete", "remove", "revoke"]],
  ["remove", ["delete", "revoke"]],
  ["delete", ["remove", "revoke"]],
  ["snapshot", ["backup"]]
])

/** The parser suggests names with a similar spelling. Abbreviations and synonyms are better guesses. */
const improveSuggestions = (
  given: string,
  names: ReadonlyArray<string>,
  similar: ReadonlyArray<string>
): ReadonlyArray<string> => {
  const better = names.filter((name) =>
    (/[^-]/.test(given) && name.startsWith(given)) || synonyms.get(given)?.includes(name) === true
  )
  return better.length > 0 ? better : similar
}

const describeError = (error: CliError.CliError, help: HelpDoc.HelpDoc): string => {
  switch (error._tag) {
    case "UnknownSubcommand": {
      const { parent, subcommand } = error
      const names = (help.subcommands ?? []).flatMap(({ commands }) => commands.map(({ name }) => name))
      const suggestions = improveSuggestions(subcommand, names, error.suggestions)
      return new CliError.UnknownSubcommand({ parent, subcommand, suggestions }).message
    }
    case "UnrecognizedOption": {
      const { command, option } = error
      const suggestions = improveSuggestions(option, help.flags.map(({ name }) => `--${name}`), error.suggestions)
      return new CliError.UnrecognizedOption({ command, option, suggestions }).message
    }
    case "InvalidValue": {
      const { expected, kind, option, value } = error
      return new CliError.InvalidValue({ expected, kind, option, value: redactValue(value) }).message
    }
    default:
      return error.message
  }
}

const formatHelp = (help: HelpDoc.HelpDoc, stream: NodeJS.WriteStream): string =>
  CliOutput.defaultFormatter({ colors: stream.isTTY === true && stream.hasColors() }).formatHelpDoc(help)

/** An invalid call gets a short message on standard error instead of the whole help. */
export const makePresenter = (json: boolean): CliOutput.Presenter => ({
  present: (event): Effect.Effect<void> => {
    if (event._tag === "Version") return printVerbatim(event.version)
    const called = event.commandPath.join(" ")
    if (event._tag === "Help") {
      if (event.reason === "Requested") return printVerbatim(formatHelp(event.helpDoc, process.stdout))
      return json
        ? noteLine(JSON.stringify(usageJson(`a subcommand is missing; for a list, run ${called} --help`)))
        : StandardStreams.use(({ stderr }) => stderr.write(`${formatHelp(event.helpDoc, process.stderr)}\n`))
    }
    const messages = event.errors.map((error) => redactMessage(describeError(error, event.helpDoc)))
    if (json) return noteLine(JSON.stringify(usageJson(messages.join("; "))))
    const lines = [...messages.map((message) => `distkv: ${message}`), `For usage, run: ${called} --help`]
    return noteLine(escapeControls(lines.join("\n")))
  }
})
