/** `npm run chaos -- replicas`: identical replicas form a cluster and keep it whole, without an operator. */
import { bundleProgram, checkOut } from "@distkv/harness"
import { join } from "node:path"
import { workIn } from "../access/Setup.ts"
import { readOwnOptions } from "../run/Options.ts"
import { type Outcome, playInSandbox } from "../sandbox/Sandbox.ts"
import { describeSeries, runSeries, seriesOptions } from "../sandbox/Series.ts"
import { lastRelease } from "../upgrades/Releases.ts"
import { bundleService } from "./Bundle.ts"
import { scenarios } from "./Scenarios.ts"
import type { TrialSetup } from "./Trial.ts"

const help = `usage: npm run chaos -- replicas [options]\n\n${describeSeries(scenarios)}`

export const replicas = async (args: ReadonlyArray<string>): Promise<void> => {
  const values = readOwnOptions(args, seriesOptions, help)
  if (values === undefined) return
  await runSeries("replicas", scenarios, values, async (chosen, directory) => {
    bundleProgram()
    const service = await bundleService(directory)
    const oldProgram = chosen.some(([, { needsOldProgram }]) => needsOldProgram === true)
      ? checkOut(lastRelease).program
      : ""
    workIn(directory)

    const outcomes: Array<Promise<Outcome>> = []
    for (const [name, { isIdle }] of chosen) {
      const setup: TrialSetup = { directory: join(directory, name), service, oldProgram }
      outcomes.push(playInSandbox(join(import.meta.dirname, "play.ts"), name, setup))
      if (isIdle !== true) await outcomes.at(-1)
    }
    return Promise.all(outcomes)
  })
}
