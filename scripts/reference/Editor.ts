/** Asks TypeScript's language service what an editor would show. */
import { readFileSync } from "node:fs"
import { dirname } from "node:path"
import ts from "typescript"

/** The names in `file` that an editor strikes through as deprecated. */
export const findStruckNames = (file: string): ReadonlyArray<string> => {
  const service = ts.createLanguageService({
    getCompilationSettings: () => ({ module: ts.ModuleKind.NodeNext, noLib: true, types: [] }),
    getCurrentDirectory: () => dirname(file),
    getDefaultLibFileName: (options) => ts.getDefaultLibFilePath(options),
    getScriptFileNames: () => [file],
    getScriptSnapshot: (path) => ts.ScriptSnapshot.fromString(readFileSync(path, "utf8")),
    getScriptVersion: () => "1",
    fileExists: (path) => ts.sys.fileExists(path),
    readFile: (path) => ts.sys.readFile(path)
  })
  const text = readFileSync(file, "utf8")
  const struck = service.getSuggestionDiagnostics(file).filter(({ reportsDeprecated }) => reportsDeprecated)
  return [...new Set(struck.map(({ length, start }) => text.slice(start, start + length).replace(/^type /, "")))]
}
