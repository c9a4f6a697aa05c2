/**
 * The packages that are published, and how their manifests differ from those in the repository: there `exports` leads
 * to the sources, and packages depend on each other as parts of one workspace. npm knows neither `workspace:` nor
 * `publishConfig.exports`, which pnpm would put in their places.
 *
 * The `internal` entry points are closed to users. The package `distkv` does not need them: its parts import each other
 * by relative paths. The `@distkv/*` packages do, and Node cannot open an entry point to some packages only. So they
 * import it by a private name that changes with every version, such as `@distkv/core/private-1.2.3`.
 */
import { readdirSync, readFileSync, writeFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { fileURLToPath } from "node:url"

export const root = join(dirname(fileURLToPath(import.meta.url)), "..")

/**
 * @typedef {{ readonly types: string, readonly default: string }} Target
 * @typedef {object} Manifest
 * @property {string} name
 * @property {string} version
 * @property {boolean} [private]
 * @property {string} [license]
 * @property {{ node: string }} [engines]
 * @property {Record<string, string | Target | null>} [exports]
 * @property {{ exports?: Record<string, Target | null> }} [publishConfig]
 * @property {Record<string, string>} [scripts]
 * @property {Record<string, boolean>} [allowScripts]
 * @property {Record<string, string>} [dependencies]
 * @property {Record<string, string>} [optionalDependencies]
 * @property {Record<string, string>} [devDependencies]
 * @property {Record<string, string>} [peerDependencies]
 */

/** @param {string} directory @returns {Manifest} */
export const manifestIn = (directory) => JSON.parse(readFileSync(join(directory, "package.json"), "utf8"))

/** All packages below `packages`. */
export const packages = readdirSync(join(root, "packages"), { withFileTypes: true })
  .filter((entry) => entry.isDirectory())
  .map(({ name }) => ({ folder: name, path: join(root, "packages", name) }))
  .map((found) => ({ ...found, manifest: manifestIn(found.path) }))

/**
 * Replaces the specifiers of our own packages in all modules and declarations below `directory`.
 * @param {string} directory
 * @param {(specifier: string, file: string) => string} replace
 */
export const replaceImports = (directory, replace) => {
  for (const name of readdirSync(directory, { recursive: true, encoding: "utf8" })) {
    if (!/\.(js|d\.ts)$/.test(name)) continue
    const file = join(directory, name)
    const text = readFileSync(file, "utf8")
    const replaced = text.replace(
      /(\bfrom |\bimport |\bimport\()"(@distkv\/[^"]+)"/g,
      (_, before, specifier) => `${before}"${replace(specifier, file)}"`
    )
    if (replaced !== text) writeFileSync(file, replaced)
  }
}

const privateName = `private-${manifestIn(root).version}`

/** @param {string} specifier */
export const toPrivate = (specifier) => specifier.replace(/\/internal(?=\/|$)/, `/${privateName}`)

/** @param {string} specifier */
export const fromPrivate = (specifier) => specifier.replace(/\/private-[^/]+/, "/internal")

/**
 * The files that the source of an entry point is built into.
 * @param {string} source
 * @returns {Target}
 */
export const toTarget = (source) => {
  const path = source.replace(/^\.\/src\/(.*)\.ts$/, "./dist/$1")
  return { types: `${path}.d.ts`, default: `${path}.js` }
}

/**
 * The internal entry points that published code imports, by their private names.
 * @param {Manifest["exports"]} exports
 */
const listPrivateEntries = (exports = {}) =>
  Object.fromEntries(
    Object.entries(exports).flatMap(([path, source]) =>
      typeof source === "string" && path.startsWith("./internal") && path !== "./internal/testing"
        ? [[toPrivate(path), toTarget(source)]]
        : []
    )
  )

/** @param {string} name */
const findVersion = (name) => {
  const found = packages.find(({ manifest }) => manifest.name === name)
  if (found === undefined || found.manifest.private === true) throw new Error(`${name} is not published`)
  return found.manifest.version
}

/** @param {Record<string, string>} dependencies */
const withVersions = (dependencies) =>
  Object.fromEntries(
    Object.entries(dependencies).map((
      [name, range]
    ) => [name, range.startsWith("workspace:") ? findVersion(name) : range])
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
  exports: { ...publishConfig?.exports ?? manifest.exports, ...listPrivateEntries(manifest.exports) },
  ...(manifest.dependencies && { dependencies: withVersions(manifest.dependencies) }),
  ...(manifest.peerDependencies && { peerDependencies: withVersions(manifest.peerDependencies) })
})

/** The manifest of `@distkv/promises`. The one in its folder describes the sources, which are not published. */
export const describePromises = () => {
  const { dependencies = {}, engines, exports = {}, license, optionalDependencies, version } = manifestIn(root)
  const [entry, adapters, register] = ["./promises", "./adapters", "./register"].map((path) =>
    JSON.parse(JSON.stringify(exports[path]).replaceAll("dist/promises/", "dist/"))
  )
  return {
    name: "@distkv/promises",
    version,
    license,
    description: "A strongly consistent key-value store that a Node service carries inside itself, with Promises",
    keywords: ["distkv", "raft", "key-value", "distributed", "embedded", "lock", "leader-election"],
    type: "commonjs",
    sideEffects: false,
    main: entry.default.default,
    types: entry.default.types,
    exports: { ".": entry, "./adapters": adapters, "./register": register, "./package.json": "./package.json" },
    typesVersions: { "*": { adapters: [adapters.default.types] } },
    engines,
    dependencies: { lmdb: dependencies["lmdb"] },
    optionalDependencies
  }
}
