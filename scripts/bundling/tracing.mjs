/**
 * Next's standalone output, and other tools that trace files, copy only what the code names. No import names the
 * packages with native code, so code that never runs names their folders.
 */
import { existsSync, realpathSync } from "node:fs"
import { join } from "node:path"
import { manifestIn, root } from "../published.mjs"

/**
 * The package and all that it needs, as far as they are installed. A scope stands for the binaries of all platforms.
 * @param {string} name
 * @param {string} modules
 * @returns {ReadonlyArray<string>}
 */
const listFolders = (name, modules) => {
  if (name.startsWith("@")) return [name.slice(0, name.indexOf("/"))]
  if (!existsSync(join(modules, name))) return []
  const folder = realpathSync(join(modules, name))
  const { dependencies, optionalDependencies } = manifestIn(folder)
  const needed = Object.keys({ ...dependencies, ...optionalDependencies })
  return [name, ...needed.flatMap((one) => listFolders(one, join(folder, "..")))]
}

/** In both `distkv` and `@distkv/promises`, the bundle lies three levels below `node_modules`. */
export const nameNativeFolders = () => {
  const folders = new Set(["lmdb", "koffi"].flatMap((name) => listFolders(name, join(root, "node_modules"))))
  const lines = Array.from(folders, (folder) => `  path.join(__dirname, "../../../${folder}");\n`)
  return `if (process.versions.node === "") {\n  const path = require("node:path");\n${lines.join("")}}\n`
}
