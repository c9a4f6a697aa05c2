/** Makes the error and the HTML report of a run that has failed. */
import { mkdirSync, mkdtempSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join, resolve } from "node:path"
import { pathToFileURL } from "node:url"
import { describeError } from "../service/Errors.ts"
import { toLine } from "../service/Texts.ts"
import { hashText } from "../world/Prng.ts"
import { ExplorationFailed } from "./Contract.ts"
import type { Journal } from "./Journal.ts"
import type { Settings } from "./Options.ts"
import { drawPage } from "./Page.ts"
import { tellStory } from "./Story.ts"

const showFields = (fields: object): string =>
  Object.entries(fields).filter(([, value]) => value !== undefined)
    .map(([name, value]) => `${name}: ${JSON.stringify(value)}`).join(", ")

const showOptions = ({ nodes: { length }, seed, settleMs }: Settings, { rounds, steps }: Journal): string => {
  const recovery = rounds.length > 0 || undefined
  const list = steps.map((step) => `\n  { ${showFields(step)} }`).join(",")
  return `{ ${showFields({ seed, nodes: length === 3 ? undefined : length, settleMs, recovery })}, steps: [${list}\n] }`
}

/** A report that cannot be written must not hide the failure. */
const savePage = ({ reportDir, seed }: Settings, page: string): readonly [file: string | null, remark?: string] => {
  if (reportDir === false) return [null]
  try {
    const folder = reportDir ?? mkdtempSync(join(tmpdir(), "distkv-explore-"))
    const file = resolve(folder, `${seed}-${hashText(page).toString(36)}.html`)
    mkdirSync(folder, { recursive: true })
    writeFileSync(file, page)
    return [file, `Report: ${pathToFileURL(file).href}`]
  } catch (error) {
    return [null, `The report could not be written: ${describeError(error)}`]
  }
}

const unrepeatable =
  "The same steps gave another result the second time. So the test depends on something outside of " +
  "the simulation, such as a variable that outlives a run. Make all state and fakes inside the function that you " +
  "pass to explore."

export const reportFailure = (
  settings: Settings,
  journal: Journal,
  origin: string,
  repeats: boolean
): ExplorationFailed => {
  const { finding, steps } = journal
  const { cause, message, reason } = finding!
  const title = repeats ? message : `a failure does not repeat: ${message}`
  const options = showOptions(settings, journal)
  const [reportFile, remark] = savePage(settings, drawPage(journal, settings.nodes, { title, origin, options }))
  const advice = repeats ? "To repeat it, pass these options to explore:" : unrepeatable
  return new ExplorationFailed(
    [toLine(title, 1000), tellStory(journal), `${origin}. ${advice}`, options, remark].filter(Boolean).join("\n\n"),
    { reason: repeats ? reason : "unrepeatable", seed: settings.seed, steps, reportFile },
    cause === undefined ? undefined : { cause }
  )
}
