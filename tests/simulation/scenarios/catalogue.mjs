// Reads the catalogue of scenarios from catalogue.txt.
import { readFileSync } from "node:fs"
import { join } from "node:path"

/**
 * @typedef {object} Scenario
 * @property {string} id
 * @property {string} title
 * @property {boolean} isGrave It has caused data loss, a split or a permanent hang in a production system.
 * @property {string | null} absence The reason why no test covers it.
 * @property {string | null} gap The part that is not covered.
 *
 * @typedef {{ title: string, scenarios: Array<Scenario> }} Chapter
 */

/** @returns {ReadonlyArray<Chapter>} */
export const readCatalogue = () => {
  const text = readFileSync(join(import.meta.dirname, "catalogue.txt"), "utf8")
  /** @type {Array<Chapter>} */
  const chapters = []
  for (const line of text.split("\n")) {
    const chapter = chapters.at(-1)
    const [, id, grave, title] = /^([A-Z]+\d+)(!?) (.*)$/.exec(line) ?? []
    if (line.startsWith("## ")) chapters.push({ title: line.slice(3), scenarios: [] })
    else if (id !== undefined && title !== undefined && chapter !== undefined) {
      chapter.scenarios.push({ id, title, isGrave: grave === "!", absence: null, gap: null })
    } else if (/^[=~] /.test(line)) {
      const last = chapter?.scenarios.at(-1)
      if (last !== undefined) last[line.startsWith("=") ? "absence" : "gap"] = line.slice(2)
    }
  }
  return chapters
}
