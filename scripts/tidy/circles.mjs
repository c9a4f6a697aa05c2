// Checks that the allowed imports lead in no circle between packages. The linter holds the sources to those imports.

/** @import { Problem } from "./paths.mjs" */

/** @param {string} name A module, or an entry point. */
const toPackage = (name) => name.replace("@distkv/", "").replace(/\/.*/, "")

/**
 * @param {Readonly<Record<string, ReadonlyArray<string>>>} arrows The allowed imports of each module.
 * @returns {ReadonlyArray<Problem>}
 */
export const checkPackageCircles = (arrows) => {
  const imports = Object.entries(arrows)
    .flatMap(([module, allowed]) => allowed.map((name) => ({ from: toPackage(module), to: toPackage(name) })))
    .filter(({ from, to }) => from !== to)
  return [...new Set(imports.map(({ from }) => from))].flatMap((start) => {
    /** @type {Set<string>} */
    const reached = new Set()
    const follow = (/** @type {string} */ name) => imports.forEach(({ from, to }) => from === name && reached.add(to))
    follow(start)
    reached.forEach(follow)
    return reached.has(start)
      ? [{ path: "scripts/lint/modules.mjs", message: `${start} is in a circle of imports` }]
      : []
  })
}
