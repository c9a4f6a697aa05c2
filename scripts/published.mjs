/**
 * The packages that are published, and how their manifests differ from those in the repository: there `exports` leads
 * to the sources, and packages depend on each other as parts of one workspace. npm knows neither `workspace:` nor
 * `publishConfig.exports`, which pnpm would put in their places.
 *
 * The `internal` entry points are closed to users. The package `distkv` does not need them: its parts import each other
 * by relative paths. The `@distkv/*` packages do, and Node cannot open an entry point to some packages only. So they
 * import it by a private name that changes with every version, such as `@distkv/core/private-1.2.3`.
 *
 * Jobs, the backup and the simulator are not published by themselves. `@distkv/core` was released with their names, so
 * it includes them in `dist/included`, and the other packages import them from there.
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

/** The packages that the published `@distkv/core` includes. */
export const includedInCore = ["backup", "jobs", "simulator"].map((name) => {
  const found = packages.find(({ folder }) => folder === name)
  if (found === undefined) throw new Error(`packages/${name} does not exist`)
  return found
})

/** @param {string} specifier */
const isIncluded = (specifier) => includedInCore.some(({ folder }) => specifier.split("/")[1] === folder)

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
export const toPrivate = (specifier) =>
  isIncluded(specifier)
    ? specifier.replace("@distkv/", `@distkv/core/${privateName}/included/`)
    : specifier.replace(/\/internal(?=\/|$)/, `/${privateName}`)

/** @param {string} specifier */
export const fromPrivate = (specifier) =>
  specifier.replace(/\/core\/private-[^/]+\/included\//, "/").replace(/\/private-[^/]+/, "/internal")

/**
 * The files that the source of an entry point is built into.
 * @param {string} source
 * @param {string} folder
 * @returns {Target}
 */
export const toTarget = (source, folder = "dist") => {
  const path = source.replace(/^\.\/src\/(.*)\.ts$/, `./${folder}/$1`)
  return { types: `${path}.d.ts`, default: `${path}.js` }
}

/**
 * The internal entry points that published code imports, by their private names.
 * @param {Manifest["exports"]} exports
 */
const listPrivateEntries = (exports = {}) =>
  Object.fromEntries(
    Object.entries(exports).flatMap(([path, source]) =>
      typeof source === "string" && path.startsWith("./internal") ? [[toPrivate(path), toTarget(source)]] : []
    )
  )

/** The entry points of the included packages, by their private names in `@distkv/core`. */
const listIncludedEntries = () =>
  Object.fromEntries(
    includedInCore.flatMap(({ folder, manifest: { exports = {} } }) =>
      Object.entries(exports).map(([path, source]) => [
        `./${privateName}/included/${folder}${path.slice(1)}`,
        toTarget(/** @type {string} */ (source), `dist/included/${folder}`)
      ])
    )
  )

/** What the included packages depend on outside of this repository. */
const listIncludedDependencies = () =>
  Object.fromEntries(
    includedInCore.flatMap(({ manifest }) => Object.entries(manifest.dependencies ?? {}))
      .filter(([, range]) => !range.startsWith("workspace:"))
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
    Object.entries(dependencies).filter(([name]) => !isIncluded(name)).map((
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
) => {
  const isCore = manifest.name === "@distkv/core"
  return {
    ...manifest,
    exports: {
      ...publishConfig?.exports ?? manifest.exports,
      ...listPrivateEntries(manifest.exports),
      ...(isCore && listIncludedEntries())
    },
    dependencies: withVersions({ ...manifest.dependencies, ...(isCore && listIncludedDependencies()) }),
    ...(manifest.peerDependencies && { peerDependencies: withVersions(manifest.peerDependencies) })
  }
}

/** The manifest of `@distkv/promises`. The one in its folder describes the sources, which are not published. */
export const describePromises = () => {
  const { dependencies = {}, engines, exports = {}, license, optionalDependencies, version } = manifestIn(root)
  const paths = ["./promises", "./adapters", "./register", "./promises/testing"]
  const [entry, adapters, register, testing] = paths.map((path) =>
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
    exports: {
      ".": entry,
      "./adapters": adapters,
      "./register": register,
      "./testing": testing,
      "./package.json": "./package.json"
    },
    typesVersions: { "*": { adapters: [adapters.default.types], testing: [testing.default.types] } },
    bin: { distkv: "program/bin/distkv.mjs" },
    engines,
    // Only the program needs ssh2.
    dependencies: { lmdb: dependencies["lmdb"], ssh2: dependencies["ssh2"] },
    optionalDependencies
  }
}
