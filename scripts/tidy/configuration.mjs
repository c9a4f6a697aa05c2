// Checks that the configurations of the linters still refer to existing files, modules and entry points.
import { posix } from "node:path"
import { arrows, entryPoints, locateFile, testEntryPoints, typesOnly } from "../lint/modules.mjs"
import { checkPackageCircles } from "./circles.mjs"
import { checkGlobs } from "./paths.mjs"

/** @import { File, Problem, Tree } from "./paths.mjs" */

/**
 * @param {Tree} tree
 * @param {ReadonlyArray<File>} files
 * @returns {ReadonlyArray<Problem>}
 */
const checkImportRules = (tree, files) => {
  const sources = tree.files.map((file) => locateFile("\0", file)).filter(({ folder }) => folder === "src")
  const exported = files.filter(({ path }) => posix.basename(path) === "package.json").flatMap(({ text }) => {
    const { exports = {}, name } = JSON.parse(text)
    return Object.keys(exports).map((entry) => posix.join(name, entry))
  })
  const existing = new Set([...sources.map(({ module }) => module), ...exported])
  const named = new Set([...Object.entries(arrows), ...Object.entries(typesOnly), entryPoints, testEntryPoints].flat(2))
  return [...named].filter((name) => !existing.has(name))
    .map((name) => ({ path: "scripts/lint/modules.mjs", message: `${name} is neither a module nor an entry point` }))
}

/**
 * @param {Tree} tree
 * @param {ReadonlyArray<File>} files
 * @returns {ReadonlyArray<Problem>}
 */
export const checkConfigurations = (tree, files) => {
  /** @param {string} name */
  const read = (name) => JSON.parse(files.find(({ path }) => path === name)?.text ?? "null")
  /** @type {{ overrides: ReadonlyArray<{ files: ReadonlyArray<string> }> }} */
  const { overrides } = read(".oxlintrc.json")
  /** @type {{ workspaces: Record<string, { entry?: ReadonlyArray<string>, project?: ReadonlyArray<string> }> }} */
  const { workspaces } = read("knip.json")
  const knipGlobs = Object.entries(workspaces).flatMap(([folder, { entry = [], project = [] }]) =>
    ["package.json", ...entry, ...project].map((glob) => posix.join(folder, glob.replace(/^!|!$/, "")))
  )
  /** @type {Record<string, string>} */
  const commands = read("package.json").scripts
  const programs = Object.values(commands).flatMap((command) => command.match(/[\w./-]+\.(ts|mjs)\b/g) ?? [])
  return [
    ...checkGlobs(tree, ".oxlintrc.json", overrides.flatMap((override) => override.files)),
    ...checkGlobs(tree, "knip.json", knipGlobs),
    ...checkGlobs(tree, "package.json", [...new Set(programs)]),
    ...checkImportRules(tree, files),
    ...checkPackageCircles(arrows)
  ]
}
