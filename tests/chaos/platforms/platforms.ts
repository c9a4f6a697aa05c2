/** `npm run chaos -- platforms`: a service without persistent disks survives what platforms do to it. */
import { bundleProgram, hasS3Server, missingS3Server } from "@distkv/harness"
import { join } from "node:path"
import { workIn } from "../access/Setup.ts"
import { bundleService } from "../replicas/Bundle.ts"
import type { TrialSetup } from "../replicas/Trial.ts"
import { readOwnOptions, UsageError } from "../run/Options.ts"
import { type Outcome, playInSandbox } from "../sandbox/Sandbox.ts"
import { describeSeries, runSeries, seriesOptions } from "../sandbox/Series.ts"
import { scenarios } from "./Scenarios.ts"

const help = `usage: npm run chaos -- platforms [options]\n\n${describeSeries(scenarios)}`

export const platforms = async (args: ReadonlyArray<string>): Promise<void> => {
  const values = readOwnOptions(args, seriesOptions, help)
  if (values === undefined) return
  if (!hasS3Server()) throw new UsageError(missingS3Server)
  await runSeries("platforms", scenarios, values, async (chosen, directory) => {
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
