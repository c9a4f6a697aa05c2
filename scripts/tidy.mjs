// Checks what no linter does: the sizes of files and folders, forbidden words, the comments of Raft's rules, exact
// versions, URLs in the lockfile, links, and paths in configurations and texts. Prints every problem, and fails if
// there is one.
import { execFileSync } from "node:child_process"
import { existsSync, readFileSync, statSync } from "node:fs"
import { basename, dirname, join } from "node:path"
import { fileURLToPath } from "node:url"
import { checkConfigurations } from "./tidy/configuration.mjs"
import { checkFolderSizes, checkGlobs, checkMentionedPaths, Tree } from "./tidy/paths.mjs"

const root = join(dirname(fileURLToPath(import.meta.url)), "..")
const lines = { wanted: 300, max: 400 }
const columns = 120

const rulesFolder = "packages/core/src/raft/rules"

/** @import { File, Problem } from "./tidy/paths.mjs" */

/** All files that are committed, or would be by `git add`. */
const listFiles = () =>
  execFileSync("git", ["ls-files", "--cached", "--others", "--exclude-standard", "-z"], { cwd: root, encoding: "utf8" })
    .split("\0")
    .filter((path) => path !== "" && statSync(join(root, path), { throwIfNoEntry: false })?.isFile())

const isCode = (/** @type {File} */ { path }) => /\.(tsx?|mts|mjs|css)$/.test(path)

const unfinished = /\b(TODO|FIXME|XXX|HACK)\b/
const disabledCheck = /@ts-(ignore|nocheck)|(oxlint|eslint)-disable/
const machinePath = /(?<![\w.:/-])\/(work|root|home)\/[\w.-]/
const isComment = /^\s*(\/\/|\/?\*)/
const vagueName = /^(utils?|helpers?|types|common|misc|shared)\.(ts|mjs)$/i

/** @param {File} file @returns {ReadonlyArray<Problem>} */
const checkLines = ({ path, text }) => {
  if (path === "pnpm-lock.yaml" || path === "scripts/tidy.mjs") return [] // these contain the words as data
  const code = isCode({ path, text })
  return text.split("\n").flatMap((content, i) => {
    const problem = (/** @type {string} */ message) => ({ path, line: i + 1, message })
    return [
      ...(unfinished.test(content) ? [problem("marks unfinished work: finish it")] : []),
      ...(code && disabledCheck.test(content) ? [problem("disables a check: fix the code instead")] : []),
      ...(machinePath.test(content) ? [problem("contains a machine-specific path")] : []),
      // The formatter wraps code, but not comments.
      ...(code && isComment.test(content) && content.length > columns
        ? [problem(`has ${content.length} columns; at most ${columns}`)]
        : [])
    ]
  })
}

/** @param {File} file @returns {ReadonlyArray<Problem>} */
const checkFile = (file) => {
  const { path, text } = file
  const problems = []
  const length = text.split("\n").length - 1
  if (isCode(file) && length > lines.max) {
    problems.push({ path, message: `has ${length} lines; at most ${lines.max}` })
  }
  if (vagueName.test(basename(path))) problems.push({ path, message: "has a name that does not describe its content" })
  if (dirname(path) === rulesFolder) {
    const comments = (text.match(/\/\*\*[\s\S]*?\*\//g) ?? []).join("\n")
    if (!/\bInvariants?\b/.test(comments)) problems.push({ path, message: "a rule file must state its Invariant" })
    if (!comments.includes("§")) {
      problems.push({ path, message: "a rule file must name its section (§) of the paper, thesis or contract" })
    }
  }
  if (path === "pnpm-lock.yaml" && /https?:\/\/|tarball:/.test(text)) {
    problems.push({ path, message: "contains a URL, which is specific to the machine that wrote it" })
  }
  return problems
}

/**
 * Versions must be exact, so that a commit always gives the same program. Peer dependencies are ranges, since the user
 * chooses them.
 * @param {File} file
 * @returns {ReadonlyArray<Problem>}
 */
const checkManifest = ({ path, text }) => {
  if (basename(path) !== "package.json") return []
  const manifest = JSON.parse(text)
  const exact = /^(workspace:.*\*|(npm:[\w-]+@)?\d+\.\d+\.\d+[\w.-]*)$/
  return ["dependencies", "devDependencies", "optionalDependencies"].flatMap((kind) =>
    Object.entries(manifest[kind] ?? {})
      .filter(([, version]) => !exact.test(version))
      .map(([name, version]) => ({ path, message: `${kind}: ${name} ${version} is not an exact version` }))
  )
}

/** Links to files of the repository must resolve. @param {File} file @returns {ReadonlyArray<Problem>} */
const checkLinks = ({ path, text }) => {
  if (!path.endsWith(".md")) return []
  return [...text.replace(/```[\s\S]*?```/g, "").matchAll(/\]\(([^)\s]+)\)/g)].flatMap(([, link = ""]) => {
    const [file = ""] = link.split("#")
    if (file === "" || /^[a-z]+:/.test(file) || existsSync(join(root, dirname(path), file))) return []
    return [{ path, message: `the link ${link} is broken` }]
  })
}

const tree = new Tree(listFiles())
const all = tree.files.filter((path) => !/\.(png|svg|ico|woff2?)$/.test(path))
  .map((path) => ({ path, text: readFileSync(join(root, path), "utf8") }))
const problems = [
  ...[checkFile, checkLines, checkManifest, checkLinks].flatMap((check) => all.flatMap(check)),
  ...all.flatMap((file) => checkMentionedPaths(tree, file)),
  ...checkFolderSizes(tree),
  ...checkGlobs(tree, "scripts/tidy.mjs", [`${rulesFolder}/*`]),
  ...checkConfigurations(tree, all)
]
for (const file of all.filter(isCode)) {
  const length = file.text.split("\n").length - 1
  if (length > lines.wanted && length <= lines.max) console.log(`long: ${file.path} has ${length} lines`)
}
for (const { line, message, path } of problems) {
  console.error(`${path}${line === undefined ? "" : `:${line}`}: ${message}`)
}
if (problems.length > 0) process.exitCode = 1
