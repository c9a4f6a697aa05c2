/** `npm run chaos -- platforms`: a service without persistent disks survives what platforms do to it. */
import { bundleProgram, describeMissingS3Server, hasS3Server } from "@distkv/harness"
import { join } from "node:path"
import { workIn } from "../access/Setup.ts"
import { bundleService } from "../replicas/Bundle.ts"
import type { TrialSetup } from "../replicas/Trial.ts"
import { readOwnOptions, UsageError } from "../run/Options.ts"
import { type Outcome, playInSandbox } from "../sandbox/Sandbox.ts"
import { describeSeries, runSeries, seriesOptions } from "../sandbox/Series.ts"
import { installReleases } from "./recipes/Releases.ts"
import { scenarios } from "./Scenarios.ts"

const help = `usage: npm run chaos -- platforms [options]

  --tarball FILE   for volumes-* and bucket-*: install this file, instead of packing the checkout
  --releases DIR   take the tarballs of releases from this folder, instead of packing them
${describeSeries(scenarios)}`

const options = {
  ...seriesOptions,
  tarball: { type: "string" },
  releases: { type: "string" }
} as const

export const platforms = async (args: ReadonlyArray<string>): Promise<void> => {
  const values = readOwnOptions(args, options, help)
  if (values === undefined) return
  if (!hasS3Server()) throw new UsageError(describeMissingS3Server())
  await runSeries("platforms", scenarios, values, async (chosen, directory) => {
    await installReleases(directory, new Set(chosen.flatMap(([, { releases = [] }]) => releases)), values)
    const needsBundles = chosen.some(([, { releases }]) => releases === undefined)
    if (needsBundles) bundleProgram()
    const service = needsBundles ? await bundleService(directory, join(import.meta.dirname, "service.ts")) : ""
    workIn(directory)
    const outcomes: Array<Outcome> = []
    for (const [name] of chosen) {
      const setup: TrialSetup = { directory: join(directory, name), service, oldProgram: "" }
      outcomes.push(await playInSandbox(join(import.meta.dirname, "play.ts"), name, setup))
    }
    return outcomes
  })
}
