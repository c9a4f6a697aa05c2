// Reads the mutants, each a known fault, from the text files in `bugs`:
//
//   commits-older-terms: A leader commits entries of earlier terms by counting copies.
//     bug: B15
//     breaks: I12
//     @ packages/core/src/raft/rules/Commitment.ts
//     - index > committed && replication.termAt(index) === term ?
//     + index > committed ?
//
// `@` names a file. The text of its `-` lines must occur there once, and is replaced by that of the `+` lines; white
// space does not matter. The fault must be caught by:
//
//   breaks: I12, I7        one of these invariants, or any other, in randomized fault runs
//   fails: packages/…      a test of this file
//
// and by every test or script with the line `fails-with: commits-older-terms`. A timeout counts as a catch only if
// the mutant has a line such as `hangs: the read never ends`.
// `bug` names bugs of tests/simulation/scenarios/bugs.txt, and `with` other mutants whose changes are applied too.
import { readdirSync, readFileSync } from "node:fs"
import { basename, join } from "node:path"

/**
 * @typedef {object} Mutant
 * @property {string} name
 * @property {string} subject The name of its file, without the extension.
 * @property {string} says A description of the fault.
 * @property {ReadonlyArray<string>} bug The bugs of other systems that it reproduces.
 * @property {ReadonlyArray<string>} breaks Any one of these invariants must break in simulated storms.
 * @property {ReadonlyArray<string>} fails At most one test file.
 * @property {ReadonlyArray<string>} hangs What never ends with it, if anything.
 * @property {ReadonlyArray<string>} with
 * @property {Array<Change>} changes
 *
 * @typedef {{ path: string, from: string, to: string }} Change
 */

const keys = /** @type {const} */ (["bug", "breaks", "fails", "hangs", "with"])

/**
 * Adds the mutants of one file.
 * @param {Map<string, Mutant>} mutants
 * @param {string} file
 */
const readInto = (mutants, file) => {
  /** @type {Mutant | undefined} */
  let mutant
  readFileSync(join(import.meta.dirname, "bugs", file), "utf8").split("\n").forEach((line, i) => {
    if (line === "" || line.startsWith("#")) return
    const [, name, says] = /^([a-z0-9-]+): (.+)$/.exec(line) ?? []
    if (name !== undefined && says !== undefined) {
      if (mutants.has(name)) throw new Error(`there are two mutants ${name}`)
      const subject = basename(file, ".txt")
      mutant = { name, subject, says, bug: [], breaks: [], fails: [], hangs: [], with: [], changes: [] }
      mutants.set(name, mutant)
      return
    }
    const content = line.slice(4).trim()
    const change = mutant?.changes.at(-1)
    const key = keys.find((one) => line.startsWith(`  ${one}: `))
    if (mutant !== undefined && key !== undefined) mutant[key] = line.slice(key.length + 4).split(", ")
    else if (line.startsWith("  @ ")) mutant?.changes.push({ path: content, from: "", to: "" })
    else if (change !== undefined && line.startsWith("  -")) change.from += `${content}\n`
    else if (change !== undefined && line.startsWith("  +")) change.to += `${content}\n`
    else throw new Error(`tests/mutants/bugs/${file}:${i + 1} is invalid: ${line}`)
  })
}

/** @returns {ReadonlyMap<string, Mutant>} */
export const readMutants = () => {
  /** @type {Map<string, Mutant>} */
  const mutants = new Map()
  for (const file of readdirSync(join(import.meta.dirname, "bugs")).sort()) readInto(mutants, file)
  for (const mutant of mutants.values()) {
    for (const name of mutant.with) {
      const other = mutants.get(name)
      if (other === undefined || other.with.length > 0) {
        throw new Error(`${mutant.name} cannot be combined with ${name}`)
      }
      mutant.changes = [...mutant.changes, ...other.changes]
    }
  }
  return mutants
}

export const escapePattern = (/** @type {string} */ text) => text.replace(/[.*+?^${}()|[\]\\]/g, "\\$&")

/**
 * The changed files. Throws if the text of a change does not occur exactly once.
 * @param {Mutant} mutant
 * @param {(path: string) => string} read
 * @returns {ReadonlyMap<string, string>}
 */
export const mutate = ({ changes, name }, read) => {
  /** @type {Map<string, string>} */
  const files = new Map()
  for (const { from, path, to } of changes) {
    const source = files.get(path) ?? read(path)
    const pattern = new RegExp(from.trim().split(/\s+/).map(escapePattern).join("\\s+"), "g")
    const places = source.match(pattern)?.length ?? 0
    if (from.trim() === "" || places !== 1) throw new Error(`the mutant ${name} fits ${places} places of ${path}`)
    files.set(path, source.replace(pattern, () => to.trim()))
  }
  if (files.size === 0) throw new Error(`the mutant ${name} changes nothing`)
  return files
}
