// Checks that paths exist. After a move, a rule for the old path would pass silently, and a document would mislead.
import { posix } from "node:path"

/**
 * @typedef {{ path: string, text: string }} File
 * @typedef {{ path: string, line?: number, message: string }} Problem
 */

export const maxFilesInFolder = 30

/** The files and folders of the repository. */
export class Tree {
  /** @param {ReadonlyArray<string>} files */
  constructor(files) {
    this.files = files
    /** @type {Set<string>} */
    this.paths = new Set()
    /** Every run of segments that ends a path. @type {Set<string>} */
    this.suffixes = new Set()
    for (const file of files) {
      for (let path = file; path !== "." && !this.paths.has(path); path = posix.dirname(path)) {
        this.paths.add(path)
        path.split("/").forEach((_, i, segments) => this.suffixes.add(segments.slice(i).join("/")))
      }
    }
  }

  /** True if the pattern matches a file. @param {string} glob */
  matches(glob) {
    const [fixed = ""] = glob.split(/[*{?[]/)
    return this.files.some((file) => file.startsWith(fixed) && posix.matchesGlob(file, glob))
  }
}

/** `a/{b,c}/**` gives two patterns, since both folders must exist. @param {string} glob @returns {Array<string>} */
const expandFolders = (glob) => {
  const [, before, choices, after] = /^(.*?)\{([^}]*)\}(\/.*)$/.exec(glob) ?? []
  return choices === undefined ? [glob] : choices.split(",").flatMap((one) => expandFolders(`${before}${one}${after}`))
}

/**
 * Each pattern in the configuration file `path` must match a file.
 * @param {Tree} tree
 * @param {string} path
 * @param {ReadonlyArray<string>} globs
 * @returns {ReadonlyArray<Problem>}
 */
export const checkGlobs = (tree, path, globs) =>
  globs.flatMap(expandFolders).filter((glob) => !tree.matches(posix.normalize(glob)))
    .map((glob) => ({ path, message: `${glob} matches no file` }))

const isGenerated = /(^|\/)(dist|node_modules|results)(\/|$)/
const isFromRoot = /^(packages|scripts|bench|deploy|tests|docs|examples)\//
/** A bare name in lower case, such as `app.ts`, may be a file of the reader's. */
const isSourceFile = /(\/[\w.-]+|^[A-Z][\w.-]*)\.(tsx?|mjs|md|script)$/

/**
 * Checks the paths in backticks in documents and comments, and the quoted paths in scripts. A path that does not start
 * at the root may be the end of any path, since texts leave out the folders that their context implies.
 * @param {Tree} tree
 * @param {File} file
 * @returns {ReadonlyArray<Problem>}
 */
export const checkMentionedPaths = (tree, { path, text }) => {
  const isDocument = path.endsWith(".md")
  if (!isDocument && !/\.(tsx?|mjs)$/.test(path)) return []
  const isScript = /^(scripts|tests)\/.*(?<!\.test)\.mjs$/.test(path)
  /** @param {string} name */
  const exists = (name) => tree.suffixes.has(name) || tree.paths.has(posix.join(posix.dirname(path), name))
  return text.split("\n").flatMap((content, i) => {
    const isProse = isDocument || /^\s*(\/\/|\/?\*)/.test(content)
    if (!isProse && !isScript) return []
    return [...content.matchAll(isProse ? /`([\w.][\w./-]*)`/g : /"([\w][\w./-]*)"/g)]
      .map(([, name = ""]) => name)
      .filter((name) => isFromRoot.test(name) || (isProse && isSourceFile.test(name)))
      .filter((name) => !isGenerated.test(name) && !exists(name.replace(/\/$/, "")))
      .map((name) => ({ path, line: i + 1, message: `${name} does not exist` }))
  })
}

/**
 * A folder of the product with too many files needs subfolders by subject.
 * @param {Tree} tree
 * @returns {ReadonlyArray<Problem>}
 */
export const checkFolderSizes = (tree) => {
  const product = tree.files.filter((file) => /^packages\/[^/]+\/(src|bin|dashboard)\//.test(file))
  return [...Map.groupBy(product, (file) => posix.dirname(file))]
    .filter(([, { length }]) => length > maxFilesInFolder)
    .map(([path, { length }]) => ({ path, message: `has ${length} files; at most ${maxFilesInFolder}` }))
}
