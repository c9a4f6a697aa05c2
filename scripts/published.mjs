/** The packages of this repository, and the manifests of the two that users install. */
import { readdirSync, readFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { fileURLToPath } from "node:url"

export const root = join(dirname(fileURLToPath(import.meta.url)), "..")

/**
 * @typedef {{ readonly types: string, readonly default: string }} Target
 * @typedef {object} Manifest
 * @property {string} name
 * @property {string} version
 * @property {string} [license]
 * @property {{ node: string }} [engines]
 * @property {Record<string, string | Target>} [exports]
 * @property {Record<string, string>} [scripts]
 * @property {Record<string, boolean>} [allowScripts]
 * @property {Record<string, string>} [dependencies]
 * @property {Record<string, string>} [optionalDependencies]
 * @property {Record<string, string>} [devDependencies]
 */

/** @param {string} directory @returns {Manifest} */
export const manifestIn = (directory) => JSON.parse(readFileSync(join(directory, "package.json"), "utf8"))

/** All packages below `packages`. */
export const packages = readdirSync(join(root, "packages"), { withFileTypes: true })
  .filter((entry) => entry.isDirectory())
  .map(({ name }) => ({ folder: name, path: join(root, "packages", name) }))
  .map((found) => ({ ...found, manifest: manifestIn(found.path) }))

/** The manifest of `distkv`: the root's, without what only a clone needs. */
export const describeDistKv = () => {
  const { allowScripts: _, devDependencies: _dev, scripts: _run, ...manifest } = manifestIn(root)
  return manifest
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
