/** `npm run chaos -- host`: nodes go on working inside services that take no care of them. */
import { bundleProgram } from "@distkv/harness"
import { join } from "node:path"
import { workIn } from "../access/Setup.ts"
import { bundleService } from "../replicas/Bundle.ts"
import type { TrialSetup } from "../replicas/Trial.ts"
import { readOwnOptions } from "../run/Options.ts"
import { type Outcome, playInSandbox } from "../sandbox/Sandbox.ts"
import { describeSeries, runSeries, seriesOptions } from "../sandbox/Series.ts"
import { scenarios } from "./Scenarios.ts"

const help = `usage: npm run chaos -- host [options]\n\n${describeSeries(scenarios)}`

export const host = async (args: ReadonlyArray<string>): Promise<void> => {
  const values = readOwnOptions(args, seriesOptions, help)
  if (values === undefined) return
  await runSeries("host", scenarios, values, async (chosen, directory) => {
    bundleProgram()
    const service = await bundleService(directory, join(import.meta.dirname, "service.ts"))
    workIn(directory)
    const outcomes: Array<Outcome> = []
    for (const [name] of chosen) {
      const setup: TrialSetup = { directory: join(directory, name), service, oldProgram: "" }
      outcomes.push(await playInSandbox(join(import.meta.dirname, "play.ts"), name, setup))
    }
    return outcomes
  })
}
