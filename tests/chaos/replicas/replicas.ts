/** `npm run chaos -- replicas`: identical replicas form a cluster and keep it whole, without an operator. */
import { bundleProgram, checkOut } from "@distkv/harness"
import { tmpdir } from "node:os"
import { join, resolve } from "node:path"
import { workIn } from "../access/Setup.ts"
import { readOwnOptions, UsageError } from "../run/Options.ts"
import { conclude, isPassed } from "../run/Report.ts"
import { makeDirectory, removeLeftovers } from "../run/Resources.ts"
import { bundleService } from "./Bundle.ts"
import { needSandbox, playInSandbox } from "./Sandbox.ts"
import { scenarios } from "./Scenarios.ts"
import { type Outcome, secondsSince, type TrialSetup } from "./Trial.ts"

const help = `usage: npm run chaos -- replicas [options]

  --only NAME   run only this scenario; repeatable
  --dir DIR     the parent of the data directories (default: the system's temporary directory)
  --keep        keep the data and the logs of the replicas (they are always kept after a failure)

${[...scenarios].map(([name, { description }]) => `  ${name.padEnd(13)} ${description}`).join("\n")}
`

const options = {
  only: { type: "string", multiple: true },
  dir: { type: "string", default: tmpdir() },
  keep: { type: "boolean", default: false }
} as const

export const replicas = async (args: ReadonlyArray<string>): Promise<void> => {
  const values = readOwnOptions(args, options, help)
  if (values === undefined) return
  const unknown = values.only?.find((name) => !scenarios.has(name))
  if (unknown !== undefined) throw new UsageError(`there is no scenario ${unknown}\n\n${help}`)
  needSandbox("replicas")
  const began = performance.now()
  const chosen = [...scenarios].filter(([name]) => values.only?.includes(name) ?? true)
  const parent = resolve(values.dir)
  removeLeftovers(parent)
  let isKept = values.keep
  const directory = makeDirectory(parent, () => isKept)
  bundleProgram()
  const service = await bundleService(directory)
  const oldProgram = chosen.some(([, { needsOldProgram }]) => needsOldProgram === true) ? checkOut("0.2.0").program : ""
  workIn(directory)

  const outcomes: Array<Promise<Outcome>> = []
  for (const [name, { isIdle }] of chosen) {
    const setup: TrialSetup = { directory: join(directory, name), service, oldProgram }
    outcomes.push(playInSandbox(join(import.meta.dirname, "play.ts"), name, setup))
    if (isIdle !== true) await outcomes.at(-1)
  }
  const all = await Promise.all(outcomes)
  isKept ||= !all.every(isPassed)
  if (isKept) console.log(`the data and logs are kept in ${directory}`)
  conclude({
    command: "replicas",
    seed: null,
    seconds: secondsSince(began),
    figures: all.flatMap(({ figures }) => figures),
    counts: { scenarios: all.length },
    problems: all.flatMap(({ problems }) => problems)
  }, ({ kept }) => kept === false)
}
