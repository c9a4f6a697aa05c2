/** Reads the definitions that the reference describes. Most are not public, so they are found by their files. */
import { readFileSync } from "node:fs"
import { join } from "node:path"
import ts from "typescript"
import { createProgram } from "../Names.ts"

export const packages: string = join(import.meta.dirname, "../../../packages")

/** Runs a module. All paths here are below `packages`. */
export const load = <Exports>(path: string): Promise<Exports> => import(join(packages, path))

export const parse = (path: string): ts.SourceFile =>
  ts.createSourceFile(path, readFileSync(join(packages, path), "utf8"), ts.ScriptTarget.Latest, true)

/** The comment of a declaration, without its tags. */
export const readComment = (node: ts.Node): string =>
  ts.getTextOfJSDocComment(ts.getJSDocCommentsAndTags(node).findLast(ts.isJSDoc)?.comment) ?? ""

export interface PromiseApi {
  readonly checker: ts.TypeChecker
  readonly symbols: ReadonlyArray<ts.Symbol>
  readonly findType: (name: string) => ts.Type
  readonly describe: (symbol: ts.Symbol) => string
}

/** The exports of `distkv/promises`. */
export const readPromiseApi = (): PromiseApi => {
  const source = join(packages, "promises/src/index.ts")
  const program = createProgram([source], /^\./, { noLib: false, lib: ["lib.es5.d.ts"], strict: true })
  const checker = program.getTypeChecker()
  const symbols = checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(source)!)!)
    .map((symbol) => symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol)
  return {
    checker,
    symbols,
    findType: (name) => {
      const symbol = symbols.find((one) => one.name === name)
      if (symbol === undefined) throw new Error(`distkv/promises does not export ${name}`)
      return checker.getDeclaredTypeOfSymbol(symbol)
    },
    describe: (symbol) => ts.displayPartsToString(symbol.getDocumentationComment(checker))
  }
}

export const listAlternatives = (type: ts.Type): ReadonlyArray<ts.Type> => type.isUnion() ? type.types : [type]
