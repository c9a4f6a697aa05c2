/**
 * Gives each process of a program its own modules, through Node's loader. An ES module gets a query in its URL, and
 * CommonJS gets a cache for each process.
 *
 * Packages are shared. Their first loading may make timers, draw random numbers or read files, which a replay would not
 * do. So it happens outside of the simulated process, and that run is discarded.
 */
import { currentOwner, demand, intercept, nodeRealm, type Undo } from "@distkv/simulator/internal/explore"
import { Result } from "effect"
import type { LoadFnOutput, LoadHookSync, Module, ResolveFnOutput, ResolveHookSync } from "node:module"
import { pathToFileURL } from "node:url"
import { types } from "node:util"
import { findProgram, loadingPackage, type Program, replaceCall, replaceObject, runOutside } from "./Current.ts"
import { findImportCache } from "./ImportCache.ts"

/** Jest replaces this module, and Vitest replaces `import()`. */
export const nodeModule: typeof Module = nodeRealm.process.getBuiltinModule("node:module")

export const isPackage = (location: string): boolean => /[\\/]node_modules[\\/]|\.node$/.test(location)

/** It is shared also if it is linked from a workspace. */
const isDistKv = (specifier: string): boolean => /^@?distkv(\/|$)/.test(specifier)

const copyQuery = /[?&]distkv-process=[\w-]+/

const toCopy = (location: string, { query }: Program): string => {
  const url = new URL(location)
  url.search += `${url.search === "" ? "?" : "&"}${query}`
  return url.href
}

/** The exports of a source text that Node's loader compiles as if it were this file. */
const compile = (source: string, file: string, format: "commonjs" | "module"): unknown => {
  const module = new nodeModule.Module(file)
  Reflect.apply(compileModule, module, [source, file, format])
  return module.exports
}
const compileModule: () => unknown = Reflect.get(nodeModule.prototype, "_compile")

type Import = (url: string, options?: object) => Promise<Record<string, unknown>>
let nodeImport: Import | undefined

const importWithNode: Import = (url, options) => {
  nodeImport ??= compile(
    "module.exports = (url, options) => import(url, options)",
    process.execPath,
    "commonjs"
  ) as Import
  return nodeImport(url, options)
}

/** The URLs and paths of the packages' files that programs have asked for. */
const knownPackages = new Set<string>()

/** Fails a graph of modules before any of them runs. */
const notLoaded: ResolveFnOutput = { url: "data:text/javascript,import { none } from 'node:os'", shortCircuit: true }

/** Node would do the same for each copy, and without warning that the function is experimental. */
const stripTypes = (source: string, url: string): string => {
  const undo = intercept(nodeRealm.process, "emitWarning", { apply: () => {} })
  try {
    return nodeModule.stripTypeScriptTypes(source, { sourceUrl: url })
  } finally {
    undo()
  }
}

/** Hides the query from `import.meta` and from stacks, by which a failure is recognised in another run. */
const prepareSource = (loaded: LoadFnOutput, url: string, isEntry: boolean): LoadFnOutput => {
  if (loaded.format !== "module" && loaded.format !== "module-typescript") return loaded
  const text = typeof loaded.source === "string" ? loaded.source : new TextDecoder().decode(loaded.source)
  const code = (loaded.format === "module" ? text : stripTypes(text, url)).replace(/^#!/, "//")
  const meta = code.includes("import.meta") ? `import.meta.url=${JSON.stringify(url)};import.meta.main=${isEntry};` : ""
  return { format: "module", source: `${meta}${code}\n//# sourceURL=${url}` }
}

/**
 * A module that is in the cache, but has not finished. An `import` puts it there before it begins. Node takes that
 * for a cycle if the same parent has required it before, in another process. So it is required without a parent.
 */
const findUnfinished = ({ requireCache }: Program, name: string, parent: NodeJS.Module): NodeJS.Module | undefined => {
  // Node's own attempt then reports a name that does not resolve.
  const file = Result.try((): string => Reflect.get(nodeModule, "_resolveFilename").call(nodeModule, name, parent))
  const module = Result.isSuccess(file) ? requireCache[file.success] : undefined
  return module?.loaded === false ? module : undefined
}

/** Only the module's code belongs to the process. A loader such as tsx may start a thread that all runs need. */
const loadOutside = ({ owner }: Program, module: NodeJS.Module, load: () => unknown): unknown => {
  intercept(module, "_compile", { apply: (...call) => currentOwner.run(owner, () => Reflect.apply(...call)) })
  return runOutside(load)
}

/** Loads the copies of one exploration. It reads each ES module once. */
export class Modules {
  readonly #resolved = new Map<string, ResolveFnOutput>()
  readonly #sources = new Map<string, LoadFnOutput>()
  /** The URLs of the copies in the current run. */
  readonly #copies = new Set<string>()
  /** The packages that the current run has met first. They are loaded in turn, since one may be a polyfill. */
  readonly #newPackages = new Set<string>()
  #loading: Promise<unknown> = Promise.resolve()
  #processes: number = 0

  /** The next run uses the same queries if this one's copies get unloaded. That bounds Node's other tables of URLs. */
  makeQuery(): string {
    // Node makes its loader at the first import, which Jest has not made.
    void importWithNode("node:os")
    const id = Result.isSuccess(findImportCache()) ? ++this.#processes : runOutside(() => crypto.randomUUID())
    return `distkv-process=${id}`
  }

  async importEntry(program: Program): Promise<{ readonly exports: unknown }> {
    const cache = findImportCache()
    if (Result.isFailure(cache)) {
      const message = `the program's modules cannot be unloaded, so each run takes more memory: ${
        String(cache.failure)
      }`
      program.owner.parts.journal.warnings.set("modules", message)
    }
    const namespace = await importWithNode(toCopy(pathToFileURL(program.file).href, program))
    return { exports: namespace["module.exports"] ?? namespace }
  }

  /** Changes the loader for one run. */
  install(): ReadonlyArray<Undo> {
    const hooks = nodeModule.registerHooks({ resolve: this.#resolve, load: this.#load })
    return [() => this.#unload(), () => hooks.deregister(), ...this.#replaceRequire()]
  }

  #unload(): void {
    const cache = Result.getOrNull(findImportCache())
    // The cache's own `delete` would leave an entry behind.
    if (cache !== null) { for (const url of this.#copies) Map.prototype.delete.call(cache, url) }
    this.#copies.clear()
    this.#newPackages.clear()
    this.#processes = 0
  }

  readonly #resolve: ResolveHookSync = (specifier, context, next) => {
    const program = findProgram()
    const { conditions, importAttributes, parentURL: parent = "" } = context
    if (program === undefined || [...conditions].includes("require")) return next(specifier, context)
    const isOfProgram = copyQuery.test(specifier) || copyQuery.test(parent) || isPackage(parent) ||
      Object.keys(program.requireCache).some((file) => pathToFileURL(file).href === parent)
    if (!isOfProgram) return next(specifier, context)
    const [name, parentURL] = [specifier.replace(copyQuery, ""), parent.replace(copyQuery, "")]
    const key = `${parentURL} ${name}`
    const found = this.#resolved.get(key) ??
      { ...runOutside(() => next(name, { ...context, parentURL })), shortCircuit: true }
    this.#resolved.set(key, found)
    if (!found.url.startsWith("file:")) return found
    if (!isPackage(found.url) && !isDistKv(name)) return { ...found, url: toCopy(found.url, program) }
    if (!knownPackages.has(found.url)) this.#loadPackage(program, found.url, importAttributes)
    return this.#newPackages.has(found.url) ? notLoaded : found
  }

  #loadPackage({ owner: { parts } }: Program, url: string, attributes: object | undefined): void {
    knownPackages.add(url)
    this.#newPackages.add(url)
    parts.journal.discard()
    // If the import fails, the next run gets the same error, and reports it.
    const load = (): Promise<unknown> => Promise.allSettled([importWithNode(url, { with: { ...attributes } })])
    this.#loading = runOutside(() => this.#loading.then(() => loadingPackage.run(url, load)))
    parts.loop.waitFor(this.#loading.then(() => () => {}))
  }

  readonly #load: LoadHookSync = (copy, context, next) => {
    const program = findProgram()
    if (program === undefined || !copyQuery.test(copy)) return next(copy, context)
    this.#copies.add(copy)
    const url = copy.replace(copyQuery, "")
    const isEntry = url === pathToFileURL(program.file).href
    const key = `${isEntry} ${url}`
    const { format, source } = this.#sources.get(key) ??
      runOutside(() => prepareSource(next(url, context), url, isEntry))
    this.#sources.set(key, { format, source })
    return { format, source, shortCircuit: true }
  }

  #replaceRequire(): ReadonlyArray<Undo> {
    const realCache: Program["requireCache"] = Reflect.get(nodeModule, "_cache")
    /** True for a module of the test, or of a linked distkv. */
    const isForeign = (parent: NodeJS.Module | undefined): boolean =>
      parent != null && realCache[parent.filename] === parent && !isPackage(parent.filename)
    return [
      replaceObject(nodeModule, "_cache", ({ requireCache }, key) => isPackage(String(key)) ? undefined : requireCache),
      replaceCall(nodeModule, "_load", (program, args, load) => {
        const [name, parent] = args as readonly [string, NodeJS.Module | undefined]
        if (isDistKv(name) || isForeign(parent)) return runOutside(load)
        const unfinished = parent == null ? undefined : findUnfinished(program, name, parent)
        if (unfinished === undefined) return load()
        parent?.children.push(unfinished)
        return Reflect.get(nodeModule, "_load")(unfinished.filename)
      }),
      replaceCall(nodeModule.prototype, "load", (program, [name], load, module) => {
        const [{ owner }, file] = [program, String(name)]
        if (!isPackage(file)) return loadOutside(program, module, load)
        if (!knownPackages.has(file)) owner.parts.journal.discard()
        knownPackages.add(file)
        return loadingPackage.run(file, runOutside, load)
      }),
      replaceCall(nodeModule.prototype, "_compile", (program, [, name, format], run, module) => {
        const file = String(name)
        if (String(format).startsWith("module")) return void (module.exports = this.#requireCopy(program, file))
        const result = run()
        demand(
          !types.isModuleNamespaceObject(module.exports) || module.children.length > 0,
          `program cannot copy the required ES module ${file}: name it .mjs, or set "type" in its package.json`
        )
        return result
      })
    ]
  }

  /** `require` would load an ES module without the query. So it gets one that passes the copy on. */
  #requireCopy(program: Program, file: string): unknown {
    const passing = `${file}.${program.query}.mjs`
    this.#copies.add(pathToFileURL(passing).href)
    const source = `export * as copy from ${JSON.stringify(toCopy(pathToFileURL(file).href, program))}`
    const { copy } = compile(source, passing, "module") as { readonly copy: Record<string, unknown> }
    if ("module.exports" in copy) return copy["module.exports"]
    const get = (_: object, key: PropertyKey): unknown => key === "__esModule" || Reflect.get(copy, key)
    return "default" in copy ? new Proxy(copy, { get }) : copy
  }
}
