/** The installed packages that the program's bundle leaves outside, and their licences. */
import { cpSync, existsSync, globSync, readFileSync, realpathSync } from "node:fs"
import { createRequire } from "node:module"
import { basename, join, relative } from "node:path"
import { describeMitLicence } from "../bundling/licences.mjs"
import { manifestIn, root } from "../published.mjs"

/**
 * The folder of a package, as the package in `from` finds it.
 * @param {string} name
 * @param {string} from
 * @returns {string}
 */
export const findPackage = (name, from) => {
  const found = createRequire(join(from, "package.json")).resolve.paths(name)
    ?.map((folder) => join(folder, name)).find((folder) => existsSync(folder))
  if (found === undefined) throw new Error(`${name} is not installed: delete node_modules, and run npm run setup`)
  return realpathSync(found)
}

/**
 * These packages and their dependencies. Of the optional ones, only the binaries for this machine are included.
 * @param {ReadonlyArray<string>} names
 * @returns {Map<string, string>} The folder of each name.
 */
export const listPackages = (names) => {
  const folders = new Map(names.map((name) => [name, findPackage(name, root)]))
  // The loop also visits the entries that it adds.
  for (const folder of folders.values()) {
    const { dependencies = {}, optionalDependencies = {} } = manifestIn(folder)
    const binaries = Object.keys(optionalDependencies).filter((name) => name.endsWith(`-linux-${process.arch}`))
    for (const name of [...Object.keys(dependencies), ...binaries]) {
      const found = findPackage(name, folder)
      if ((folders.get(name) ?? found) !== found) throw new Error(`the folder cannot hold two versions of ${name}`)
      folders.set(name, found)
    }
  }
  return folders
}

const unusedFiles = [
  /^(node_modules|assets|dependencies|doc|examples|tests?|vendor)$/,
  /\.(c|cc|cpp|h|hh|inc|map|md|d\.c?ts)$/,
  // Binaries for another C library or version of Node.
  new RegExp(`musl|\\.abi(?!${process.versions.modules}\\.)\\d+\\.`),
  // The output of `npm run native`, which would tie the folder to the libraries of this machine.
  /\/crypto\/build$/
]

/**
 * Copies what a package needs at run time. That includes the empty `index.js` by which lmdb finds its binary.
 * @param {string} folder
 * @param {string} target
 * @returns {void}
 */
export const copyPackage = (folder, target) =>
  cpSync(folder, target, {
    recursive: true,
    filter: (path) => !unusedFiles.some((pattern) => pattern.test(relative(folder, path)))
  })

/**
 * All licence files of a package, including those of the libraries in its binary, such as LMDB and LZ4.
 * @param {string} folder
 * @returns {ReadonlyArray<string>}
 */
export const readLicences = (folder) => {
  const { author, license, name, version } = JSON.parse(readFileSync(join(folder, "package.json"), "utf8"))
  const files = globSync("**/*", { cwd: folder, exclude: ["node_modules"] })
    .filter((path) => /^(licen[cs]e|copyright|copying|notice)/i.test(basename(path))).sort()
  if (files.length > 0) {
    return files.map((path) => `${name} ${version}, ${path}\n\n${readFileSync(join(folder, path), "utf8").trim()}\n`)
  }
  if (license !== "MIT") throw new Error(`${name} has no licence file`)
  return [describeMitLicence(`${name} ${version}`, author?.name ?? author ?? "its authors")]
}
