/** Asks the compiler which names an entry point exports. */
import { dirname } from "node:path"
import ts from "typescript"
import type { Entry } from "./Entries.ts"

export interface Name {
  /** A member of a namespace has the form `Keys.show`. */
  readonly name: string
  readonly kind: "namespace" | "type" | "value" | "value and type"
  readonly hasComment: boolean
  /** The file that declares it. */
  readonly file: string
}

const defaults: ts.CompilerOptions = {
  module: ts.ModuleKind.NodeNext,
  allowImportingTsExtensions: true,
  noEmit: true,
  noLib: true,
  types: []
}

/** Follows only the imports that match `followed`, because Effect's declarations take seconds to read. */
export const createProgram = (
  sources: ReadonlyArray<string>,
  followed: RegExp,
  overrides?: ts.CompilerOptions
): ts.Program => {
  const options = { ...defaults, ...overrides }
  const host = ts.createCompilerHost(options, true)
  const cache = ts.createModuleResolutionCache(dirname(dirname(import.meta.dirname)), (name) => name, options)
  host.resolveModuleNameLiterals = (literals, file) =>
    literals.map(({ text }) =>
      followed.test(text)
        ? ts.resolveModuleName(text, file, options, host, cache, undefined, ts.ModuleKind.ESNext)
        : { resolvedModule: undefined }
    )
  return ts.createProgram(sources, options, host)
}

/** The symbol, each re-export behind it, and last its declaration. */
const followAliases = (checker: ts.TypeChecker, symbol: ts.Symbol): ReadonlyArray<ts.Symbol> => {
  const next = symbol.flags & ts.SymbolFlags.Alias ? checker.getImmediateAliasedSymbol(symbol) : undefined
  return next === undefined ? [symbol] : [symbol, ...followAliases(checker, next)]
}

/** A file's opening comment counts for the file as a namespace. */
const hasComment = (node: ts.Node): boolean =>
  ts.isSourceFile(node)
    ? node.text.startsWith("/**")
    : ts.getJSDocCommentsAndTags(node).some((doc) => ts.isJSDoc(doc) && doc.comment !== undefined && !opensFile(doc))

/** True for a comment that is followed by an empty line: it describes its file, not the next declaration. */
const opensFile = (doc: ts.JSDoc): boolean => doc.getSourceFile().text.startsWith("\n\n", doc.end)

const classify = (target: ts.Symbol, isTypeOnly: boolean): Name["kind"] => {
  const isValue = (target.flags & ts.SymbolFlags.Value) !== 0 && !isTypeOnly
  if (target.flags & ts.SymbolFlags.Type) return isValue ? "value and type" : "type"
  if (target.flags & ts.SymbolFlags.Module) return "namespace"
  return isValue ? "value" : "type"
}

const listNames = (checker: ts.TypeChecker, module: ts.Symbol, outer?: Name): ReadonlyArray<Name> =>
  checker.getExportsOfModule(module).flatMap((symbol) => {
    const chain = followAliases(checker, symbol)
    const target = chain.at(-1) ?? symbol
    const declarations = chain.flatMap((link) => link.declarations ?? [])
    const found: Name = {
      name: outer === undefined ? symbol.name : `${outer.name}.${symbol.name}`,
      kind: classify(target, declarations.some(ts.isTypeOnlyImportOrExportDeclaration)),
      hasComment: target.declarations?.some(hasComment) ?? false,
      file: target.declarations?.[0]?.getSourceFile().fileName ?? ""
    }
    return [found, ...(target.flags & ts.SymbolFlags.Module ? listNames(checker, target, found) : [])]
  })

/** The exports of each entry point by its specifier, in alphabetical order. */
export const readNames = (entries: ReadonlyArray<Entry>): ReadonlyMap<string, ReadonlyArray<Name>> => {
  const program = createProgram(entries.map(({ source }) => source), /^(\.|@distkv\/)/)
  const checker = program.getTypeChecker()
  return new Map(entries.map(({ source, specifier }) => {
    const file = program.getSourceFile(source)
    const module = file && checker.getSymbolAtLocation(file)
    if (module === undefined) throw new Error(`${specifier} leads to ${source}, which is not a module`)
    return [specifier, listNames(checker, module).toSorted((a, b) => a.name < b.name ? -1 : 1)]
  }))
}
