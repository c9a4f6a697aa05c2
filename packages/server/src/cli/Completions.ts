/** Completions for shells: `--completions bash` and so on. */
import { Effect, Option } from "effect"
import { Completions, GlobalFlag } from "effect/cli"
import { flagCompletions } from "./Flags.ts"
import { printVerbatim } from "./Output.ts"

/** Arguments that name files. A shell cannot complete the others: keys, ids and values. */
const fileArguments = new Set(["file"])

/** Adds completions for the values of flags. To the parser, all values are plain text. */
const withCompletions = (command: Completions.CommandDescriptor): Completions.CommandDescriptor => ({
  ...command,
  // All flags are off by default, so none needs a negated form.
  flags: command.flags.map((flag) => ({ ...flag, type: flagCompletions.get(flag.name) ?? flag.type, negation: false })),
  arguments: command.arguments.map((argument) =>
    fileArguments.has(argument.name) ? { ...argument, type: { _tag: "Path", pathType: "file" } } : argument
  ),
  subcommands: command.subcommands.map(withCompletions)
})

/** The built-in flag, with completions for values. */
export const CompletionsFlag: typeof GlobalFlag.Completions = GlobalFlag.Action({
  flag: GlobalFlag.Completions.flag,
  run: (shell, { builtIns, command }) =>
    Option.match(shell, {
      onNone: () => Effect.void,
      onSome: (name) =>
        printVerbatim(
          Completions.generate(command.name, name, withCompletions(Completions.fromCommand(command, { builtIns })))
        )
    })
})
