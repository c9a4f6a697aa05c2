/** The page of settings. It joins the options of `open`, the tables of settings and the flags of `distkv start`. */
import type { Setting } from "@distkv/core/internal"
import { Duration } from "effect"
import type { HelpDoc } from "effect/cli"
import ts from "typescript"
import { splitHelp } from "./Cli.ts"
import { listAlternatives, load, parse, type PromiseApi, readComment } from "./Definitions.ts"
import { code, page, table, toOneLine } from "./Markdown.ts"

/** The tables behind nested options. They have the comments and defaults. */
const tables: ReadonlyArray<readonly [option: string, file: string, table: string]> = [
  ["settings", "core/src/DistKvSettings.ts", "nodeSettings"],
  ["settings.limits", "core/src/DistKvSettings.ts", "limitSettings"],
  ["httpLimits", "server/src/options/HttpSettings.ts", "httpLimits"],
  ["transport", "transport-ssh/src/SshSettings.ts", "sshSettings"],
  ["transport", "transport-ssh/src/SshSettings.ts", "codeSettings"],
  ["storage", "storage-lmdb/src/LmdbSettings.ts", "lmdbSettings"],
  ["storage", "storage-lmdb/src/LmdbSettings.ts", "codeSettings"]
]

/** These options do not have the default of their flag. */
const ownDefaults: Readonly<Record<string, string>> = { dataDir: "required", secretFile: "" }

/** A row of the table of settings. */
interface Row {
  readonly path: string
  readonly alias?: string
  readonly flagName: string
  readonly variable: string
  readonly ways: ReadonlyArray<string>
}

interface Defined {
  readonly comment: string
  readonly initial: string | undefined
}

const formatDefault = ({ default: value, text }: Setting.Setting<unknown>): string | undefined => {
  if (Duration.isDuration(value)) return `${Duration.toSeconds(value)} s`
  if (typeof value !== "number") return undefined
  return text.metavar === "bytes" ? `${value / 2 ** 20} MiB` : value.toLocaleString("en-US")
}

const readTables = async (): Promise<ReadonlyMap<string, Defined>> => {
  const defined = new Map<string, Defined>()
  for (const [option, file, name] of tables) {
    const literal = parse(file).statements.filter(ts.isVariableStatement)
      .flatMap(({ declarationList }) => declarationList.declarations)
      .find((declaration) => declaration.name.getText() === name)?.initializer
    if (literal === undefined || !ts.isObjectLiteralExpression(literal)) throw new Error(`${file} has no table ${name}`)
    const settings = (await load<Record<string, Setting.Table>>(file))[name]
    for (const property of literal.properties) {
      const key = property.name!.getText()
      const setting = settings?.[key]
      defined.set(`${option}.${key}`, {
        comment: readComment(property),
        initial: setting && formatDefault(setting)
      })
    }
  }
  return defined
}

/** The options of a type with their comments, and after each the options inside it. */
const listOptions = (api: PromiseApi, type: ts.Type, prefix = ""): ReadonlyArray<readonly [string, string]> =>
  type.getProperties().flatMap((option) => {
    const isOurs = (one: ts.Type): boolean =>
      one.getSymbol()?.declarations?.[0]?.getSourceFile().fileName.endsWith("Options.ts") ?? one.isIntersection()
    const inner = listAlternatives(api.checker.getTypeOfSymbol(option)).filter(isOurs)
    const path = prefix + option.name
    return [[path, api.describe(option)] as const, ...inner.flatMap((one) => listOptions(api, one, `${path}.`))]
  })

const splitDefault = (comment: string): readonly [meaning: string, initial: string | undefined] => {
  const pattern = /Default:? (.*?)\.(?= [A-Z]|$)/
  return [toOneLine(comment).replace(pattern, ""), pattern.exec(toOneLine(comment))?.[1]]
}

const introduction = `\
A setting means the same wherever you give it. [Tuning](../operations/tuning.md) says which ones are worth changing. A
dot stands for a nested object, so \`raft.port\` is \`{ raft: { port } }\`.

| way to start a node | where its settings come from |
|---|---|
| \`open\`, \`ServerLayer.layer\`, \`DistKvLayer(settings)\` | options in code |
| \`distkv start\` | flags, then environment variables |
| \`distkv run\` | flags, then environment variables, then [\`.env\`](processes.md#the-file-env) |
| \`distkv/register\` | environment variables, then \`.env\` |
| \`ServerLayer.config\` | Effect's \`Config\`, which by default has the environment variables |
| \`DistKvLayer.config\` with \`SshTransport.config\` and \`LmdbStorage.config\` | the same, without the settings of HTTP and Redis |

A node refuses an unknown option. It refuses a \`DISTKV_*\` variable that looks misspelt, and one for peers, secrets,
tokens or backups that it would not use. It warns of any other that has no effect. Stores in memory, and the children of
\`distkv run\` and \`distkv/register\`, refuse no variable. An empty variable counts as unset.

Only nodes and [connections](cli.md#connection-flags) have variables. A command refuses a variable that is named after
another of its flags, such as \`DISTKV_TTL\`, unless that flag is given.

Write durations as \`300ms\` or \`1s\`. In flags and variables, write sizes as \`268435456\` or \`256MiB\`; in code, they are
numbers of bytes. To give a list, repeat the flag, or separate the items of the variable by commas.`

export const renderConfiguration = async (api: PromiseApi, flags: ReadonlyArray<HelpDoc.FlagDoc>): Promise<string> => {
  const defined = await readTables()
  const shared = new Map(listOptions(api, api.findType("StartOptions")))
  const listOwn = (type: string) => listOptions(api, api.findType(type)).filter(([path]) => !shared.has(path))
  const tabulate = (options: Iterable<readonly [string, string]>): string =>
    table(
      ["option", "meaning", "default"],
      Array.from(options, ([path, comment]) => [code(path), ...splitDefault(comment).map((cell) => cell ?? "")])
    )
  const { settingTable } = await load<{ settingTable: ReadonlyArray<Row> }>("server/src/options/SettingTable.ts")
  const findFlag = (row: Row | undefined) => flags.find(({ name }) => name === row?.flagName)
  const unmatched = new Set(settingTable.filter(({ path }) => path !== "settings.start"))
  const rows = listOwn("NodeOptions").map(([path, comment]) => {
    const setting = defined.get(path)
    const row = settingTable.find((one) => [one.path.replace("process.", ""), one.alias].includes(path))
    const flag = findFlag(row)
    const help = flag && splitHelp(flag)
    if (row !== undefined) unmatched.delete(row)
    const [meaning, initial] = splitDefault(comment || setting?.comment || help?.meaning || "")
    if (meaning.trim() === "") throw new Error(`the option ${path} needs a comment`)
    const shown = ownDefaults[path] ?? initial ?? setting?.initial ?? help?.initial ?? ""
    return { path, cells: [code(path), meaning, shown, code(flag && `--${flag.name}`), code(row?.variable)] }
  })
  const groups = Map.groupBy(rows, ({ path }) => tables.findLast(([option]) => path.startsWith(`${option}.`))?.[0])
  return page("Configuration", [
    introduction,
    "## Options of open",
    "The defaults are those of `open`. [`distkv start`](cli.md#distkv-start) has its own for the directory, the " +
    "addresses and `--bootstrap`. `open({ memory: true })` takes only `redis` of these options.",
    ...[...groups].flatMap(([group, members]) => [
      group === undefined ? "" : `### ${group}`,
      table(["option", "meaning", "default", "flag", "variable"], members.map(({ cells }) => cells))
    ]),
    "## Options of connect",
    tabulate(listOwn("ConnectOptions")),
    "## Options of both",
    tabulate(shared),
    "## Further flags and variables",
    table(
      ["flag", "meaning", "default", "variable", "read by"],
      Array.from(unmatched, (row) => {
        const flag = findFlag(row)
        if (flag === undefined) throw new Error(`${row.variable} needs a flag, or a type among the options of open`)
        const { initial = "", meaning } = splitHelp(flag)
        return [code(`--${flag.name}`), meaning, initial, code(row.variable), row.ways.map(code).join(", ")]
      })
    ),
    "Without `--peers`, the variable `DISTKV_START` says what a new node does. It is `await` (the default), " +
    "`bootstrap`, or the addresses of members to join."
  ])
}
