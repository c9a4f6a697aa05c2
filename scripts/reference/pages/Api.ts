/** The page of the Promise API, from its declarations and their comments. */
import ts from "typescript"
import { type PromiseApi, readComment } from "./Definitions.ts"
import { code, fence, page, table, toOneLine } from "./Markdown.ts"

/** Declarations are shown without what only the compiler needs. */
const shorten = (text: string): string => text.replaceAll(/\b(export |readonly |Keys\.|Locks\.)| \| undefined$/gm, "")

const formatType = (member: ts.Symbol): string => {
  const node = member.declarations?.[0]
  if (node === undefined) return ""
  const text = (ts.isPropertySignature(node) ? node.type ?? node : node).getText()
  return toOneLine(shorten(text).replaceAll(/\/\*\*.*?\*\//gs, "").replaceAll(/(?<=[\w>\]"])\n\s*(?=\w)/g, "; "))
    .replaceAll("( ", "(").replaceAll(" )", ")")
}

const listExamples = (symbol: ts.Symbol): ReadonlyArray<string> =>
  symbol.getJsDocTags().filter(({ name }) => name === "example").map(({ text }) => ts.displayPartsToString(text))

const describeType = ({ describe, findType }: PromiseApi, symbol: ts.Symbol): ReadonlyArray<string> =>
  (symbol.declarations ?? []).flatMap((node) => {
    if (ts.isVariableDeclaration(node)) {
      const type = node.type ?? (node.initializer as ts.AsExpression).type
      return [readComment(node), fence("typescript", shorten(`const ${symbol.name}: ${type.getText()}`))]
    }
    if (!ts.isInterfaceDeclaration(node)) return [readComment(node), fence("typescript", shorten(node.getText()))]
    // The calls of `DistKv` have sections of their own.
    const calls = findType("DistKv").getProperties()
    const own = findType(symbol.name).getProperties().filter((member) => !calls.includes(member))
    const rows = own.filter(({ name }) => !name.startsWith("__@")).map((member) => [
      code(member.name + (member.flags & ts.SymbolFlags.Optional ? "?" : "")),
      code(formatType(member)),
      describe(member)
    ])
    return [readComment(node), table(["member", "type", "meaning"], rows)]
  })

export const renderApi = (api: PromiseApi): string => {
  const isStart = ({ name }: ts.Symbol): boolean => name === "open" || name === "connect"
  const types = api.symbols.filter((symbol) =>
    !isStart(symbol) && symbol.name !== "DistKv" &&
    !symbol.declarations![0]!.getSourceFile().fileName.endsWith("Options.ts")
  )
  return page("Promise API", [
    "This page lists the calls and types of `distkv/promises`. The options of `open` and `connect` are in " +
    "[Configuration](configuration.md). The site that `npm run docs` builds also covers the entry points for Effect.",
    "## Getting a store",
    ...api.symbols.filter(isStart).toReversed()
      .flatMap((symbol) => [`### ${symbol.name}`, api.describe(symbol), ...listExamples(symbol)]),
    "## Calls",
    ...api.findType("DistKv").getProperties().filter(({ name }) => !name.startsWith("__@")).flatMap((call) => {
      const type = formatType(call)
      const links = types.filter(({ name }) => new RegExp(`\\b${name}\\b`).test(type))
        .map(({ name }) => `[${name}](#${name.toLowerCase()})`)
      const see = links.length === 0 ? "" : `See ${links.join(", ")}.`
      return [`### kv.${call.name}`, code(type), api.describe(call), see, ...listExamples(call)]
    }),
    "## Types",
    ...types.toSorted((a, b) => a.name < b.name ? -1 : 1)
      .flatMap((symbol) => [`### ${symbol.name}`, ...describeType(api, symbol)])
  ])
}
