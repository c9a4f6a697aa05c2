/**
 * Runs a program and its imports in a context of their own, as Jest does. What Node's modules create there, such as
 * errors and buffers, is no instance of the context's classes. Needs `--experimental-vm-modules` and
 * `--experimental-import-meta-resolve`. Arguments: the program, and its arguments.
 */
import { readFileSync } from "node:fs"
import { stripTypeScriptTypes } from "node:module"
import { dirname } from "node:path"
import { fileURLToPath, pathToFileURL } from "node:url"
import * as vm from "node:vm"

const context = vm.createContext({ console })
const builtIn: ReadonlyArray<string> = vm.runInContext("Object.getOwnPropertyNames(globalThis)", context)
for (const name of Object.getOwnPropertyNames(globalThis)) {
  if (!builtIn.includes(name)) Object.defineProperty(context, name, { get: () => Reflect.get(globalThis, name) })
}

const create = async (url: string): Promise<vm.Module> => {
  if (!url.endsWith(".ts") && !/\/node_modules\/@?effect\//.test(url)) {
    const exports: object = await import(url)
    return new vm.SyntheticModule(Object.keys(exports), function() {
      for (const [name, value] of Object.entries(exports)) this.setExport(name, value)
    }, { context })
  }
  const filename = fileURLToPath(url)
  const text = readFileSync(filename, "utf8")
  return new vm.SourceTextModule(url.endsWith(".ts") ? stripTypeScriptTypes(text) : text, {
    context,
    identifier: url,
    initializeImportMeta: (meta) => Object.assign(meta, { url, filename, dirname: dirname(filename) }),
    importModuleDynamically: (specifier) => run(import.meta.resolve(specifier, url))
  })
}

const modules = new Map<string, Promise<vm.Module>>()
const load = (url: string): Promise<vm.Module> => modules.get(url) ?? modules.set(url, create(url)).get(url)!

const run = async (url: string): Promise<vm.Module> => {
  const module = await load(url)
  if (module.status === "unlinked") {
    await module.link((specifier, { identifier }) => load(import.meta.resolve(specifier, identifier)))
  }
  await module.evaluate()
  return module
}

await run(pathToFileURL(process.argv.splice(2, 1)[0]!).href)
