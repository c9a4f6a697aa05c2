// Reads the bugs of other systems from bugs.txt, and finds the tests that cover them.
import { readFileSync } from "node:fs"
import { join } from "node:path"

/** @import { Mutant } from "../../mutants/list.mjs" */
/** @import { Play } from "./tests.mjs" */

/**
 * @typedef {object} Bug
 * @property {string} id
 * @property {string} description
 * @property {string | null} absence The reason why it cannot happen here.
 * @property {string | null} otherTests Tests that cover it, other than scripts and mutants.
 */

/** @returns {ReadonlyArray<Bug>} */
const readBugs = () => {
  /** @type {Array<Bug>} */
  const bugs = []
  for (const line of readFileSync(join(import.meta.dirname, "bugs.txt"), "utf8").split("\n")) {
    const [, id, description] = /^(B\d\d) (.*)$/.exec(line) ?? []
    if (id !== undefined && description !== undefined) bugs.push({ id, description, absence: null, otherTests: null })
    const last = bugs.at(-1)
    if (last === undefined || !/^[=~] /.test(line)) continue
    last[line.startsWith("=") ? "absence" : "otherTests"] = line.slice(2)
  }
  return bugs
}

const findScripts = (/** @type {string} */ id, /** @type {ReadonlyArray<Play>} */ plays) =>
  plays.filter(({ bugs }) => bugs.includes(id)).map(({ path }) => path.replace(/^.*\//, "").replace(/\.script$/, ""))

const findMutants = (/** @type {string} */ id, /** @type {ReadonlyArray<Mutant>} */ mutants) =>
  mutants.filter(({ bug }) => bug.includes(id)).map(({ name }) => name)

/**
 * Bugs that have neither a test nor a reason, and scripts and mutants that name a bug that is not listed.
 * @param {ReadonlyArray<Play>} plays
 * @param {ReadonlyArray<Mutant>} mutants
 */
export const missingBugs = (plays, mutants) => {
  const bugs = readBugs()
  const naming = [
    ...plays.map(({ bugs: named, path }) => ({ named, by: path })),
    ...mutants.map(({ bug, name }) => ({ named: bug, by: `the mutant ${name}` }))
  ]
  const unlisted = naming.flatMap(({ by, named }) =>
    named.filter((id) => !bugs.some((bug) => bug.id === id)).map((id) => `${by}: there is no bug ${id}`)
  )
  const uncovered = bugs.filter(({ absence, otherTests, id }) =>
    absence === null && otherTests === null && findScripts(id, plays).length === 0 &&
    findMutants(id, mutants).length === 0
  )
  return [
    ...unlisted,
    ...uncovered.map(({ id }) => `the bug ${id} has no test, and tests/simulation/scenarios/bugs.txt gives no reason`)
  ]
}

/**
 * The lines of the table.
 * @param {ReadonlyArray<Play>} plays
 * @param {ReadonlyArray<Mutant>} mutants
 */
export const bugLines = (plays, mutants) => {
  const lines = [
    "## Bugs of other systems",
    "",
    "Found in production systems. The scripts listed with a bug would find it here; the mutants reproduce it.",
    "",
    "| id | bug | scripts | mutants |",
    "|---|---|---|---|"
  ]
  for (const { absence, otherTests, id, description } of readBugs()) {
    const scripts = findScripts(id, plays).map((name) => `\`${name}\``)
    const named = findMutants(id, mutants).map((name) => `\`${name}\``)
    const where = [...scripts, ...(otherTests === null ? [] : [otherTests])].join("<br>")
    lines.push(`| ${id} | ${description} | ${absence === null ? where : `– ${absence}`} | ${named.join("<br>")} |`)
  }
  return lines
}
