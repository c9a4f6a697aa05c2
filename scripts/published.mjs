/**
 * The packages that are published, and how their manifests differ from those in the repository: there `exports` leads
 * to the sources, and packages depend on each other as parts of one workspace. npm knows neither `workspace:` nor
 * `publishConfig.exports`, which pnpm would put in their places.
 */
import { readdirSync, readFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { fileURLToPath } from "node:url"

export const root = join(dirname(fileURLToPath(import.meta.url)), "..")

/**
 * @typedef {{ readonly types: string, readonly default: string }} Target
 * @typedef {object} Manifest
 * @property {string} name
 * @property {string} version
 * @property {boolean} [private]
 * @property {Record<string, unknown>} [exports]
 * @property {{ exports?: Record<string, Target | null> }} [publishConfig]
 * @property {Record<string, string>} [scripts]
 * @property {Record<string, boolean>} [allowScripts]
 * @property {Record<string, string>} [dependencies]
 * @property {Record<string, string>} [devDependencies]
 * @property {Record<string, string>} [peerDependencies]
 */

/** @param {string} directory @returns {Manifest} */
export const manifestIn = (directory) => JSON.parse(readFileSync(join(directory, "package.json"), "utf8"))

/** Everything below `packages`, by the names of the folders. */
export const packages = readdirSync(join(root, "packages"), { withFileTypes: true })
  .filter((entry) => entry.isDirectory())
  .map(({ name }) => ({ folder: name, path: join(root, "packages", name) }))
  .map((found) => ({ ...found, manifest: manifestIn(found.path) }))

/** @param {string} name */
const versionOf = (name) => {
  const found = packages.find(({ manifest }) => manifest.name === name)
  if (found === undefined || found.manifest.private === true) throw new Error(`${name} is not published`)
  return found.manifest.version
}

/** @param {Record<string, string>} dependencies */
const withVersions = (dependencies) =>
  Object.fromEntries(
    Object.entries(dependencies).map((
      [name, range]
    ) => [name, range.startsWith("workspace:") ? versionOf(name) : range])
  )

/**
 * The manifest as users get it.
 * @param {Manifest} manifest
 * @returns {Manifest}
 */
export const publishedManifest = (
  { allowScripts: _, devDependencies: _dev, publishConfig, scripts: _run, ...manifest }
) => ({
  ...manifest,
  exports: publishConfig?.exports ?? manifest.exports ?? {},
  ...(manifest.dependencies && { dependencies: withVersions(manifest.dependencies) }),
  ...(manifest.peerDependencies && { peerDependencies: withVersions(manifest.peerDependencies) })
})
