/** `npm run chaos -- client`: the packed client under load hides the failure of any one node. */
import { join, resolve } from "node:path"
import { workIn } from "../access/Setup.ts"
import { readOwnOptions, UsageError } from "../run/Options.ts"
import { trySystem } from "../run/Resources.ts"
import { type Outcome, playInSandbox } from "../sandbox/Sandbox.ts"
import { checkNames, describeSeries, runSeries, seriesOptions } from "../sandbox/Series.ts"
import { faults } from "./Faults.ts"
import { installRelease, installTarball, packCheckout, withVersionsOf } from "./Projects.ts"
import { scenarios } from "./Scenarios.ts"
import { routes, type TrialSetup } from "./Trial.ts"

const help = `usage: npm run chaos -- client [options]

  --route NAME     only the client of this route: ${routes.join(", ")}; repeatable
  --fault NAME     only this fault: ${Object.keys(faults).join(", ")}; repeatable
  --tarball FILE   install this package instead of packing the checkout
${describeSeries(scenarios)}`

const options = {
  ...seriesOptions,
  route: { type: "string", multiple: true },
  fault: { type: "string", multiple: true },
  tarball: { type: "string" }
} as const

export const client = async (args: ReadonlyArray<string>): Promise<void> => {
  const values = readOwnOptions(args, options, help)
  if (values === undefined) return
  checkNames("route", values.route, routes)
  checkNames("fault", values.fault, Object.keys(faults))
  const needsNginx = values.only?.every((name) => scenarios.get(name)?.isOnLoopback === true) !== true
  if (needsNginx && trySystem("nginx", "-v") === undefined) {
    throw new UsageError("client needs nginx: apt-get install nginx")
  }
  await runSeries("client", scenarios, values, async (chosen, directory) => {
    const tarball = values.tarball === undefined ? packCheckout(join(directory, "packed")) : resolve(values.tarball)
    const current = installTarball(join(directory, "current"), tarball, withVersionsOf("examples", "zod"))
    const versions = new Set(chosen.flatMap(([, { releases = [] }]) => releases))
    const releases = new Map(
      [...versions].map((version) => [version, installRelease(join(directory, version), version)])
    )
    workIn(directory)
    process.env["NODE_COMPILE_CACHE"] = join(directory, "compiled")

    const all: Array<Outcome> = []
    for (const [name, scenario] of chosen) {
      const setup: TrialSetup = {
        directory: join(directory, name),
        current,
        release: releases.get(scenario.releases?.at(-1) ?? ""),
        founder: releases.get(scenario.releases?.[0] ?? ""),
        routes: values.route,
        faults: values.fault
      }
      all.push(await playInSandbox(join(import.meta.dirname, "play.ts"), name, setup))
    }
    return all
  })
}
