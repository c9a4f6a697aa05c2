import { mkdirSync, readFileSync, writeFileSync } from "node:fs"
import { dirname, join } from "node:path"

/** Both APIs share the types of `explore`. They are the simulator's, and get a copy among the bundle's. */
const contract = {
  specifier: "@distkv/simulator/internal/contract",
  source: join("..", "..", "simulator", "dist", "explore", "Contract.d.ts"),
  copy: join("testing", "Contract.d.ts")
}

/**
 * Copies the declarations that each entry needs. They describe the bundle as CommonJS, and `index.d.mts` as a module.
 * Fails if one imports a package, since users need not have any.
 * @param {string} from
 * @param {string} to
 */
export const copyDeclarations = (from, to) => {
  const entries = [".", "adapters", "testing"]
  const needed = new Set(entries.map((folder) => join(folder, "index.d.ts")))
  for (const file of needed) {
    const text = readFileSync(join(from, file === contract.copy ? contract.source : file), "utf8")
      .replaceAll(contract.specifier, "./Contract.ts")
    const code = text.replace(/\/\*[^]*?\*\//g, "")
    for (const [, specifier = ""] of code.matchAll(/(?:\bfrom |\bimport |\bimport\()"([^"]+)"/g)) {
      if (!specifier.startsWith(".")) throw new Error(`the public types in ${join(from, file)} import ${specifier}`)
      needed.add(join(dirname(file), specifier.replace(/\.ts$/, ".d.ts")))
    }
    mkdirSync(dirname(join(to, file)), { recursive: true })
    writeFileSync(join(to, file), text)
  }
  for (const folder of entries) writeFileSync(join(to, folder, "index.d.mts"), 'export * from "./index.js"\n')
}
