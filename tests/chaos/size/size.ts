/** `npm run chaos -- size`: the installed package keeps more data than its containers have memory. */
import { checkOut } from "@distkv/harness"
import { readdirSync, rmSync, statSync } from "node:fs"
import { basename, join, resolve } from "node:path"
import { installTarball, linkProject, packCheckout, type Project, withVersionsOf } from "../client/Projects.ts"
import { parsePositive, readOwnOptions, UsageError } from "../run/Options.ts"
import { isPassed } from "../run/Report.ts"
import { type Outcome, playInSandbox } from "../sandbox/Sandbox.ts"
import { describeSeries, runSeries, seriesOptions } from "../sandbox/Series.ts"
import { limitMemory, withContainers } from "../service/Cgroups.ts"
import { lastRelease } from "../upgrades/Releases.ts"
import type { Setup } from "./Deployment.ts"
import { scenarios } from "./Scenarios.ts"

const help = `usage: npm run chaos -- size [options]

The stores are large, so without --keep only the logs remain after a failure.

  --package PATH   a packed file, or a project that has installed one and zod (default: pack the checkout)
  --against PATH   the same for the other package in compared (default: pack ${lastRelease})
  --scale X        multiplies the number of records (default 1)
  --nodes N        1 or 3 (the default), where a scenario has a choice
  --container MIB  the memory of each node (default 1024)
  --iops N         the reads, and the writes, of a throttled disk (default 3000)
  --lifetime S     from the start of expiring until its records end (default: 890 for one node, 1690 for three)
  --timeout MS     of the bystander's writes, for a busy machine (default: the product's)
  --election-timeout MS  the same for the servers' elections
${describeSeries(scenarios)}`

const options = {
  ...seriesOptions,
  package: { type: "string" },
  against: { type: "string" },
  scale: { type: "string", default: "1" },
  nodes: { type: "string", default: "3" },
  container: { type: "string", default: "1024" },
  iops: { type: "string", default: "3000" },
  lifetime: { type: "string" },
  timeout: { type: "string" },
  "election-timeout": { type: "string" }
} as const

const install = (directory: string, path: string): Project => {
  const programs = join(import.meta.dirname, "programs")
  return statSync(path).isDirectory()
    ? linkProject(directory, resolve(path), programs)
    : installTarball(directory, resolve(path), withVersionsOf("examples", "zod"), programs)
}

const playAndClean = async (name: string, setup: Setup, keep: boolean): Promise<Outcome> => {
  console.log(`${basename(setup.directory)}: ${setup.project.program}`)
  const outcome = await playInSandbox(join(import.meta.dirname, "play.ts"), name, setup)
  for (const file of readdirSync(setup.directory).map((one) => join(setup.directory, one))) {
    if (file.endsWith(".log") && !isPassed(outcome)) console.log(`  see ${file}`)
    if (!file.endsWith(".log") && !keep) rmSync(file, { recursive: true })
  }
  return outcome
}

/** The other package need not pass, but it must get far enough to give every figure. */
const compare = (own: Outcome, other: Outcome): Outcome => {
  const problems = [...own.problems]
  console.log("this package, divided by the other:")
  for (const { name, value } of own.figures) {
    const base = other.figures.find((figure) => figure.name === name)?.value
    if (base === undefined) problems.push(`the other package has no figure for ${name}`)
    else console.log(`  ${name.padEnd(44)} ${value.toFixed(2)} / ${base.toFixed(2)} = ${(value / base).toFixed(2)}`)
  }
  const others = other.figures.map((figure) => ({ ...figure, name: `${figure.name}, other package` }))
  return { figures: [...own.figures, ...others], problems }
}

export const size = async (args: ReadonlyArray<string>): Promise<void> => {
  const values = readOwnOptions(args, options, help)
  if (values === undefined) return
  if (!["1", "3"].includes(values.nodes)) throw new UsageError("--nodes must be 1 or 3")
  const readOptional = (name: "election-timeout" | "lifetime" | "timeout"): number | undefined =>
    values[name] === undefined ? undefined : parsePositive(values[name], name)
  const containerMiB = parsePositive(values.container, "container")
  const common = {
    scale: parsePositive(values.scale, "scale"),
    iops: parsePositive(values.iops, "iops"),
    lifetimeSeconds: readOptional("lifetime"),
    timeoutMs: readOptional("timeout"),
    electionTimeoutMs: readOptional("election-timeout")
  }
  await runSeries("size", scenarios, { only: ["million"], ...values }, async (chosen, root) => {
    const own = install(join(root, "project"), values.package ?? packCheckout(join(root, "packed")))
    const outcomes: Array<Outcome> = []
    for (const [name, { nodes: length = Number(values.nodes) }] of chosen) {
      const playWith = (project: Project, folder: string): Promise<Outcome> =>
        withContainers(() => {
          const containers = Array.from(
            { length },
            (_, i) => limitMemory(`n${i + 1}`, containerMiB, [process.execPath])
          )
          return playAndClean(name, { ...common, containers, project, directory: join(root, folder) }, values.keep)
        })
      const playOther = (): Promise<Outcome> => {
        const path = values.against ?? packCheckout(join(root, "other-packed"), checkOut(lastRelease).root)
        return playWith(install(join(root, "other-project"), path), `${name}-other`)
      }
      const outcome = await playWith(own, name)
      outcomes.push(name === "compared" ? compare(outcome, await playOther()) : outcome)
    }
    return outcomes
  })
}
