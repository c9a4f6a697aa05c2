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

/** Why a failure cannot be trusted. */
export const doubts = {
  otherResult: "The same steps gave another result the second time. So the test depends on something outside of " +
    "the simulation, such as a variable that outlives a run. Make all state and fakes inside the function that you " +
    "pass to explore.",
  earlierRuns: "The first run had passed, but now fails or goes differently. So earlier runs have left state behind, " +
    "and these steps may pass in a new process. The likely cause is state in a package, such as the counts of a rate " +
    "limiter, since all runs share what is in node_modules. Keep that state in the store or in an object that the " +
    "service makes, and make all fakes inside the function that you pass to explore."
} as const

export const reportFailure = (
  settings: Settings,
  journal: Journal,
  origin: string,
  doubt?: keyof typeof doubts
): ExplorationFailed => {
  const repeats = doubt === undefined
  const { finding, steps } = journal
  const { cause, message, reason } = finding!
  const title = repeats ? message : `a failure does not repeat: ${message}`
  const options = showOptions(settings, journal)
  const [reportFile, remark] = savePage(settings, drawPage(journal, settings.nodes, { title, origin, options }))
  const advice = repeats ? "To repeat it, pass these options to explore:" : doubts[doubt]
  return new ExplorationFailed(
    [toLine(title, 1000), tellStory(journal), `${origin}. ${advice}`, options, remark].filter(Boolean).join("\n\n"),
    { reason: repeats ? reason : "unrepeatable", seed: settings.seed, steps, reportFile },
    cause === undefined ? undefined : { cause }
  )
}
