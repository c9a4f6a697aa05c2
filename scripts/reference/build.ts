/** `npm run docs`: builds a site from the manual and the declarations that users get, in `scripts/reference/dist`. */
import { execFileSync } from "node:child_process"
import { cpSync, globSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { basename, dirname, join } from "node:path"
import { Application, Converter, IndexEvent, type ProjectReflection, ReflectionKind, TSConfigReader } from "typedoc"
import { describeModule, showTypes } from "./Declarations.ts"
import { stageDocuments } from "./Documents.ts"
import { type Entry, readEntries } from "./Entries.ts"
import { readNames } from "./Names.ts"

const root = dirname(dirname(import.meta.dirname))
const out = join(import.meta.dirname, "dist")
const copy = join(out, "declarations")

execFileSync(process.execPath, [join(root, "scripts", "build.mjs")], { stdio: "inherit" })
rmSync(out, { recursive: true, force: true })
cpSync(join(root, "dist"), copy, { recursive: true })

/** `distkv/register` exports nothing, and has no declarations. */
const entries: ReadonlyArray<Entry> = readEntries(root)
  .filter(({ specifier }) => specifier !== "distkv/register").map(({ source, specifier }) => ({
    specifier,
    source: specifier === "distkv/promises"
      ? join(copy, "promises", "index.d.ts")
      : specifier === "distkv/adapters" || specifier === "distkv/promises/testing"
      ? join(copy, "promises", basename(specifier), "index.d.ts")
      : join(copy, "distkv", `${basename(source, ".ts")}.d.ts`)
  }))
const names = readNames(entries)

const rewrite = (file: string, change: (text: string) => string): void =>
  writeFileSync(file, change(readFileSync(file, "utf8")))

for (const file of globSync("**/*.d.ts", { cwd: copy })) rewrite(join(copy, file), showTypes)
for (const { source, specifier } of entries) rewrite(source, (text) => describeModule(text, specifier))
for (const { file, kind, name } of [...names.values()].flat()) {
  if (kind === "namespace") rewrite(file, (text) => describeModule(text, name))
}

/** Removes the base classes that the compiler invents for services and errors, and members for Effect's own use. */
const removeNoise = (project: ProjectReflection): void => {
  const isInvented = (type: { toString(): string } | undefined) => /_(base|calls)\b/.test(String(type))
  for (const owner of project.getReflectionsByKind(ReflectionKind.Class)) {
    if (!owner.isDeclaration() || owner.extendedTypes?.some(isInvented) !== true) continue
    const isService = owner.extendedTypes.length > 1
    delete owner.extendedTypes
    for (const member of [...owner.children ?? []]) {
      if (member.name.startsWith("~") || (isService && member.name === "constructor")) project.removeReflection(member)
      delete member.inheritedFrom
    }
  }
}

const tsconfig = join(copy, "tsconfig.json")
const compilerOptions = { module: "nodenext", target: "es2024", strict: true, skipLibCheck: true, types: ["node"] }
writeFileSync(tsconfig, JSON.stringify({ compilerOptions, files: entries.map(({ source }) => source) }))

// The search reads a leading dash as "without", which would hide a flag from those who look for it.
const customJs = join(copy, "site.js")
writeFileSync(
  customJs,
  `addEventListener("input", ({ target }) => {
  if (target.id === "tsd-search-input") target.value = target.value.replace(/(^| )-+(?=\\w)/g, "$1")
}, true)`
)

const app = await Application.bootstrap({
  name: "distkv",
  entryPoints: entries.map(({ source }) => source),
  tsconfig,
  ...stageDocuments(root, join(copy, "manual")),
  searchInDocuments: true,
  // The index favours short texts, so the names of the API would hide every page.
  searchGroupBoosts: { Documents: 100 },
  customCss: join(import.meta.dirname, "site.css"),
  customJs,
  sort: ["documents-first", "kind", "instance-first", "alphabetical-ignoring-documents"],
  highlightLanguages: ["js", "typescript", "bash", "json", "yaml", "nginx", "ini"],
  disableSources: true,
  excludeExternals: true,
  excludePrivate: true
}, [new TSConfigReader()])
app.converter.on(Converter.EVENT_RESOLVE_BEGIN, ({ project }) => removeNoise(project))

app.renderer.on(IndexEvent.PREPARE_INDEX, ({ searchFields, searchFieldWeights, searchResults }) => {
  Object.assign(searchFieldWeights, { name: 3, headings: 10 })
  for (const [i, result] of searchResults.entries()) {
    const text = result.isDocument() ? result.content.map((part) => part.text).join("") : ""
    searchFields[i]!["headings"] = text.match(/^##+ .*/gm)?.join(" ") ?? ""
  }
})

const project = await app.convert()
if (project !== undefined) await app.generateDocs(project, join(out, "html"))
rmSync(copy, { recursive: true })
if (project === undefined || app.logger.hasErrors() || app.logger.hasWarnings()) process.exit(1)
app.logger.info(`open ${join(out, "html", "index.html")}`)
