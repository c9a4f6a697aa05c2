/** `npm run chaos -- client`: the packed client under load hides the failure of any one node. */
import { tmpdir } from "node:os"
import { join, resolve } from "node:path"
import { workIn } from "../access/Setup.ts"
import { needSandbox, playInSandbox } from "../replicas/Sandbox.ts"
import { type Outcome, secondsSince } from "../replicas/Trial.ts"
import { readOwnOptions, UsageError } from "../run/Options.ts"
import { conclude, isPassed } from "../run/Report.ts"
import { makeDirectory, removeLeftovers, trySystem } from "../run/Resources.ts"
import { faults } from "./Faults.ts"
import { installRelease, installTarball, packCheckout } from "./Projects.ts"
import { scenarios } from "./Scenarios.ts"
import { routes, type TrialSetup } from "./Trial.ts"

const help = `usage: npm run chaos -- client [options]

  --only NAME      run only this scenario; repeatable
  --route NAME     only the client of this route: ${routes.join(", ")}; repeatable
  --fault NAME     only this fault: ${Object.keys(faults).join(", ")}; repeatable
  --tarball FILE   install this package instead of packing the checkout
  --dir DIR        the parent of the data directories (default: the system's temporary directory)
  --keep           keep the data and the logs (they are always kept after a failure)

${[...scenarios].map(([name, { description }]) => `  ${name.padEnd(16)} ${description}`).join("\n")}
`

const options = {
  only: { type: "string", multiple: true },
  route: { type: "string", multiple: true },
  fault: { type: "string", multiple: true },
  tarball: { type: "string" },
  dir: { type: "string", default: tmpdir() },
  keep: { type: "boolean", default: false }
} as const

const checkNames = (kind: string, given: ReadonlyArray<string> | undefined, known: ReadonlyArray<string>): void => {
  const unknown = given?.find((name) => !known.includes(name))
  if (unknown !== undefined) throw new UsageError(`there is no ${kind} ${unknown}\n\n${help}`)
}

export const client = async (args: ReadonlyArray<string>): Promise<void> => {
  const values = readOwnOptions(args, options, help)
  if (values === undefined) return
  checkNames("scenario", values.only, [...scenarios.keys()])
  checkNames("route", values.route, routes)
  checkNames("fault", values.fault, Object.keys(faults))
  needSandbox("client")
  if (trySystem("nginx", "-v") === undefined) throw new UsageError("client needs nginx: apt-get install nginx")
  const began = performance.now()
  const chosen = [...scenarios].filter(([name]) => values.only?.includes(name) ?? true)
  const parent = resolve(values.dir)
  removeLeftovers(parent)
  let isKept = values.keep
  const directory = makeDirectory(parent, () => isKept)
  const tarball = values.tarball === undefined ? packCheckout(join(directory, "packed")) : resolve(values.tarball)
  const current = installTarball(join(directory, "current"), tarball)
  const versions = new Set(chosen.flatMap(([, { release }]) => release ?? []))
  const releases = new Map([...versions].map((version) => [version, installRelease(join(directory, version), version)]))
  workIn(directory)
  process.env["NODE_COMPILE_CACHE"] = join(directory, "compiled")

  const all: Array<Outcome> = []
  for (const [name, scenario] of chosen) {
    const setup: TrialSetup = {
      directory: join(directory, name),
      current,
      release: releases.get(scenario.release ?? ""),
      routes: values.route,
      faults: values.fault
    }
    all.push(await playInSandbox(join(import.meta.dirname, "play.ts"), name, setup))
  }
  isKept ||= !all.every(isPassed)
  if (isKept) console.log(`the data and logs are kept in ${directory}`)
  conclude({
    command: "client",
    seed: null,
    seconds: secondsSince(began),
    figures: all.flatMap(({ figures }) => figures),
    counts: { scenarios: all.length },
    problems: all.flatMap(({ problems }) => problems)
  }, ({ kept }) => kept === false)
}
