// The table of scenarios, made from the catalogue and from the names and comments of the tests.
import { bugLines } from "./bugs.mjs"

/** @import { Mutant } from "../../mutants/list.mjs" */
/** @import { Chapter } from "./catalogue.mjs" */
/** @import { Play } from "./tests.mjs" */

const cell = (/** @type {string} */ text) => text.replaceAll("|", "\\|")
const shortPath = (/** @type {string} */ path) => path.replace(/^packages\//, "").replace("/test/", ": ")

/** @param {ReadonlyArray<Mutant>} mutants @param {ReadonlyArray<Play>} plays */
const mutantLines = (mutants, plays) => [
  "## Mutants",
  "",
  "| name | fault | caught by |",
  "|---|---|---|",
  ...mutants.map(({ breaks, fails, name, says }) => {
    const paths = [...fails, ...plays.filter(({ failsWith }) => failsWith.includes(name)).map(({ path }) => path)]
    const tests = [...new Set(paths)].map((path) => `\`${shortPath(path)}\``)
    return `| \`${name}\` | ${cell(says)} | ${
      [...(breaks.length > 0 ? [breaks.join(", ")] : []), ...tests].join("<br>")
    } |`
  })
]

/**
 * @param {ReadonlyArray<Chapter>} chapters
 * @param {ReadonlyArray<Play>} plays
 * @param {ReadonlyArray<Mutant>} mutants
 */
export const formatTable = (chapters, plays, mutants) => {
  const of = (/** @type {string} */ id) => plays.filter(({ ids }) => ids.includes(id))
  const all = chapters.flatMap(({ scenarios }) => scenarios)
  const played = all.filter(({ id }) => of(id).length > 0)
  const grave = all.filter(({ isGrave }) => isGrave)
  const absent = all.filter(({ absence, id }) => absence !== null && of(id).length === 0)
  const lines = [
    "# Scenarios",
    "",
    "Failures of a replicated store, and the tests that cover them. **!** marks those that have caused data loss, a split",
    "or a permanent hang in a production system. *Fails with* names the mutants that make the test fail:",
    "`npm run mutants` tries them all. Brackets give the parts that are not covered, or covered differently.",
    "",
    `${played.length} of ${all.length} scenarios are covered, ${
      played.filter(({ isGrave }) => isGrave).length
    } of the ` +
    `${grave.length} that are marked; ${absent.length} do not apply.`,
    ""
  ]
  for (const { scenarios, title: heading } of chapters) {
    lines.push(`## ${heading}`, "", "| id | | scenario | covered by | fails with |", "|---|---|---|---|---|")
    for (const { absence, gap, id, isGrave, title } of scenarios) {
      const found = of(id)
      const where = [...new Set(found.map(({ path }) => `\`${shortPath(path)}\``))].join("<br>")
      const fails = [...new Set(found.flatMap(({ failsWith }) => failsWith))].map((name) => `\`${name}\``).join("<br>")
      const what = gap === null ? title : `${title} (${gap})`
      const why = found.length > 0 ? where : `– ${absence ?? "not automated yet"}`
      lines.push(`| ${id} | ${isGrave ? "**!**" : ""} | ${cell(what)} | ${why} | ${fails} |`)
    }
    lines.push("")
  }
  return `${[...lines, ...bugLines(plays, mutants), "", ...mutantLines(mutants, plays)].join("\n")}\n`
}
