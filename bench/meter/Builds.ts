/** Builds of `distkv/promises` for the meter. */
import { existsSync, symlinkSync, writeFileSync } from "node:fs"
import { createRequire } from "node:module"
import { join } from "node:path"
import { pathToFileURL } from "node:url"
import { install, pack } from "../footprint/Installs.ts"

/** What the scripts of a commit may export. */
interface BundlingScript {
  readonly bundlePromises?: (directory: string) => Promise<void>
  readonly mapThreadProgram?: () => Promise<string>
}

/** Where a build has the source map of Redis' thread. A packed file has none. */
export const locateThreadMap = (entry: string): string => `${entry}.thread.map`

/** Returns the entry's file. */
export const installPacked = async (file: string, folder: string): Promise<string> => {
  const { root } = await install(join(folder, "project"), file)
  return createRequire(`${root}/`).resolve("distkv/promises")
}

const loadScript = async (root: string, name: string): Promise<BundlingScript> => {
  const file = join(root, "scripts", "bundling", name)
  return existsSync(file) ? await import(pathToFileURL(file).href) as BundlingScript : {}
}

/** Makes only the bundle, with the checkout's own scripts, which is far quicker than packing. Returns its entry. */
export const buildCheckout = async (root: string, folder: string): Promise<string> => {
  const { bundlePromises } = await loadScript(root, "promises.mjs")
  if (bundlePromises === undefined) {
    return await installPacked((await pack(root, join(folder, "packed"))).distkv, folder)
  }
  const bundle = join(folder, "bundle")
  await bundlePromises(bundle)
  symlinkSync(join(root, "node_modules"), join(bundle, "node_modules"))
  const entry = join(bundle, "index.js")
  const { mapThreadProgram } = await loadScript(root, "redis.mjs")
  if (mapThreadProgram !== undefined) writeFileSync(locateThreadMap(entry), await mapThreadProgram())
  return entry
}
