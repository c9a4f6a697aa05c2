/** The page of commands, from the help that the command tree gives. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect, Option } from "effect"
import { CliConfig, CliOutput, Command, GlobalFlag, type HelpDoc } from "effect/cli"
import { load } from "./Definitions.ts"
import { code, fence, page, table } from "./Markdown.ts"

/** The help of a command and all below it, by their full names. */
export const readCommands = async (path: ReadonlyArray<string> = []): Promise<Map<string, HelpDoc.HelpDoc>> => {
  const { command } = await load<{ command: Command.Command<string, unknown> }>("server/src/cli/Program.ts")
  const { CompletionsFlag } = await load<{ CompletionsFlag: typeof GlobalFlag.Completions }>(
    "server/src/cli/Completions.ts"
  )
  const name = ["distkv", ...path].join(" ")
  const found = new Map<string, HelpDoc.HelpDoc>()
  await Effect.runPromise(Effect.provide(Command.runWith(command, { version: "" })([...path, "--help"]), [
    NodeServices.layer,
    CliConfig.layer({ builtIns: [GlobalFlag.Help, GlobalFlag.Version, CompletionsFlag] }),
    CliOutput.layerPresenter({
      present: (event) => Effect.sync(() => void (event._tag === "Help" && found.set(name, event.helpDoc)))
    })
  ]))
  for (const below of (found.get(name)!.subcommands ?? []).flatMap(({ commands }) => commands)) {
    for (const entry of await readCommands([...path, below.name])) found.set(...entry)
  }
  return found
}

export interface FlagHelp {
  readonly meaning: string
  readonly variable: string | undefined
  readonly initial: string | undefined
}

const markFlags = (help: string): string => help.replaceAll(/--[a-z][a-z-]*|\b[A-Z]+_[A-Z_]+|\w+:\/\/[\w.:]*/g, code)

export const splitHelp = ({ description }: HelpDoc.FlagDoc): FlagHelp => {
  const help = Option.getOrElse(description, () => "")
  const [variable, initial] = [/ \[env: (\w+).*?\]/, / \(default:? (.*?)\)/]
  const given = initial.exec(help)?.[1]
  return {
    meaning: `${markFlags(help.replace(variable, "").replace(initial, ""))}.`,
    variable: variable.exec(help)?.[1],
    initial: given && markFlags(given)
  }
}

const listFlags = (flags: ReadonlyArray<HelpDoc.FlagDoc>): string =>
  table(
    ["flag", "meaning", "default", "variable"],
    flags.map((flag) => {
      const { initial = "", meaning, variable } = splitHelp(flag)
      const value = flag.type.includes("boolean") ? "" : ` ${flag.type}`
      return [[`--${flag.name}${value}`, ...flag.aliases].map(code).join(", "), meaning, initial, code(variable)]
    })
  )

export const renderCli = (commands: ReadonlyMap<string, HelpDoc.HelpDoc>): string => {
  const isAmong = (flags: ReadonlyArray<HelpDoc.FlagDoc>) => (flag: HelpDoc.FlagDoc): boolean =>
    flags.some((one) => JSON.stringify(one) === JSON.stringify(flag))
  const connection = commands.get("distkv get")!.flags.filter(isAmong(commands.get("distkv backup")!.flags))
  return page("Commands", [
    "This page lists every command of `distkv`, as `--help` does. [Using the command line](../guides/command-line.md) " +
    "is an introduction. See also [how to write values](configuration.md), and the " +
    "[exit statuses](errors.md#exit-statuses).",
    "## Global flags",
    listFlags(commands.get("distkv")!.globalFlags ?? []),
    "## Connection flags",
    listFlags(connection),
    ...[...commands].slice(1).flatMap(([name, { args = [], description, examples = [], flags, usage }]) => {
      const connects = connection.every(isAmong(flags))
      return [
        `${"#".repeat(name.split(" ").length)} ${name}`,
        `${markFlags(description)}.${connects ? " It takes the [connection flags](#connection-flags)." : ""}`,
        fence(
          "text",
          [usage, ...examples.map((one) => `# ${one.description ?? "Example"}\n${one.command}`)].join("\n\n")
        ),
        table(
          ["argument", "meaning"],
          args.map((one) => [code(one.name), `${markFlags(Option.getOrThrow(one.description))}.`])
        ),
        listFlags(flags.filter((flag) => !connects || !isAmong(connection)(flag)))
      ]
    })
  ])
}
