/** Builds of `distkv/promises` for the meter. */
import { repository, system } from "@distkv/harness"
import { existsSync, readFileSync, symlinkSync, writeFileSync } from "node:fs"
import { createRequire } from "node:module"
import { join } from "node:path"
import { pathToFileURL } from "node:url"
import { install, pack } from "../footprint/Installs.ts"

/** What the scripts of a commit may export. */
interface BundlingScript {
  readonly bundlePromises?: (directory: string) => Promise<void>
  readonly mapThreadProgram?: () => Promise<string>
}

interface Manifest {
  readonly dependencies?: { readonly lmdb?: string }
  readonly optionalDependencies?: { readonly koffi?: string }
}

/** Where a build has the source map of Redis' thread. A packed file has none. */
export const locateThreadMap = (entry: string): string => `${entry}.thread.map`

const readNativeVersions = (root: string): string => {
  const manifest = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as Manifest
  return `${manifest.dependencies?.lmdb} ${manifest.optionalDependencies?.koffi}`
}

/** Returns the entry's file. A bundle needs only the native packages, so npm runs only if ours do not fit. */
export const installPacked = async (file: string, folder: string): Promise<string> => {
  system("tar", "-xzf", file, "-C", folder)
  const unpacked = join(folder, "package")
  const bundle = join(unpacked, "dist", "promises")
  if (existsSync(join(bundle, "index.mjs")) && readNativeVersions(unpacked) === readNativeVersions(repository)) {
    symlinkSync(join(repository, "node_modules"), join(unpacked, "node_modules"))
    return join(bundle, "index.js")
  }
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
