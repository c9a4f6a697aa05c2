/** What the commands that play scenarios in sandboxes have in common: options, directory and report. */
import { tmpdir } from "node:os"
import { resolve } from "node:path"
import { UsageError } from "../run/Options.ts"
import { conclude, isPassed } from "../run/Report.ts"
import { makeDirectory, removeLeftovers } from "../run/Resources.ts"
import { needSandbox, type Outcome, secondsSince } from "./Sandbox.ts"

export const seriesOptions = {
  only: { type: "string", multiple: true },
  dir: { type: "string", default: tmpdir() },
  keep: { type: "boolean", default: false }
} as const

/** The end of a command's help: the common options, and the scenarios. */
export const describeSeries = (scenarios: ReadonlyMap<string, { readonly description: string }>): string =>
  `  --only NAME      run only this scenario; repeatable
  --dir DIR        the parent of the data directories (default: the system's temporary directory)
  --keep           keep the data and the logs (they are always kept after a failure)

${[...scenarios].map(([name, { description }]) => `  ${name.padEnd(16)} ${description}`).join("\n")}
`

export const checkNames = (
  kind: string,
  given: ReadonlyArray<string> | undefined,
  known: ReadonlyArray<string>
): void => {
  const unknown = given?.find((name) => !known.includes(name))
  if (unknown !== undefined) throw new UsageError(`there is no ${kind} ${unknown}; there are ${known.join(", ")}`)
}

/** Calls `playAll` with the chosen scenarios and a directory for them, and reports their outcomes. */
export const runSeries = async <Scenario>(
  command: string,
  scenarios: ReadonlyMap<string, Scenario>,
  { dir, keep, only }: { readonly only?: ReadonlyArray<string>; readonly dir: string; readonly keep: boolean },
  playAll: (chosen: ReadonlyArray<[string, Scenario]>, directory: string) => Promise<ReadonlyArray<Outcome>>
): Promise<void> => {
  checkNames("scenario", only, [...scenarios.keys()])
  needSandbox(command)
  const began = performance.now()
  removeLeftovers(resolve(dir))
  let isKept = keep
  const directory = makeDirectory(resolve(dir), () => isKept)
  const all = await playAll([...scenarios].filter(([name]) => only?.includes(name) ?? true), directory)
  isKept ||= !all.every(isPassed)
  if (isKept) console.log(`the data and logs are kept in ${directory}`)
  conclude({
    command,
    seed: null,
    seconds: secondsSince(began),
    figures: all.flatMap(({ figures }) => figures),
    counts: { scenarios: all.length },
    problems: all.flatMap(({ problems }) => problems)
  }, ({ kept }) => kept === false)
}
