import { cpSync, readFileSync, writeFileSync } from "node:fs"
import { dirname, join } from "node:path"

/**
 * Copies the declarations that each entry needs. They describe the bundle as CommonJS, and `index.d.mts` as a module.
 * Fails if one imports a package, since users need not have any.
 * @param {string} from
 * @param {string} to
 */
export const copyDeclarations = (from, to) => {
  const entries = [".", "adapters"]
  const needed = new Set(entries.map((folder) => join(folder, "index.d.ts")))
  for (const file of needed) {
    const code = readFileSync(join(from, file), "utf8").replace(/\/\*[^]*?\*\//g, "")
    for (const [, specifier = ""] of code.matchAll(/(?:\bfrom |\bimport |\bimport\()"([^"]+)"/g)) {
      if (!specifier.startsWith(".")) throw new Error(`the public types in ${join(from, file)} import ${specifier}`)
      needed.add(join(dirname(file), specifier.replace(/\.ts$/, ".d.ts")))
    }
    cpSync(join(from, file), join(to, file))
  }
  for (const folder of entries) writeFileSync(join(to, folder, "index.d.mts"), 'export * from "./index.js"\n')
}
