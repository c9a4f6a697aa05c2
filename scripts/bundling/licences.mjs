import { readdirSync, readFileSync } from "node:fs"
import { join } from "node:path"

/**
 * The notice for code under the MIT licence that comes without a licence file.
 * @param {string} title
 * @param {string} holder
 * @returns {string}
 */
export const describeMitLicence = (title, holder) =>
  `${title}\n\nCopyright (c) ${holder}. It has the MIT licence, whose terms are in distkv's file LICENSE.\n`

/** This package contains Lua, but its licence file names only the author of the bindings. */
const luaPackage = "wasmoon-lua5.1"
const luaLicence = describeMitLicence("Lua 5.1", "1994-2012 Lua.org, PUC-Rio")

/**
 * The licences of all packages that have code in these chunks, as one text.
 * @param {ReadonlyArray<import("rolldown").RolldownOutput["output"][number]>} output
 * @param {ReadonlyArray<string>} embedded Other files whose content is in them.
 */
export const collectLicences = (output, embedded = []) => {
  const folders = new Set(
    output.flatMap((chunk) => "moduleIds" in chunk ? chunk.moduleIds : []).concat(embedded).flatMap((module) =>
      /^[^\0]*[\\/]node_modules[\\/](?:@[^\\/]+[\\/])?[^\\/]+(?=[\\/])/.exec(module) ?? []
    )
  )
  return Array.from(folders).sort().flatMap((folder) => {
    const manifest = JSON.parse(readFileSync(join(folder, "package.json"), "utf8"))
    const names = readdirSync(folder).filter((name) => /^licen[cs]e/i.test(name))
    if (names.length === 0) throw new Error(`${manifest.name} is bundled, but has no licence file`)
    return names.map((name) =>
      `${manifest.name} ${manifest.version}\n\n${readFileSync(join(folder, name), "utf8").trim()}\n`
    ).concat(manifest.name === luaPackage ? [luaLicence] : [])
  }).join("\n\n")
}
