import { readdirSync, readFileSync } from "node:fs"
import { join } from "node:path"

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
    )
  }).join("\n\n")
}
