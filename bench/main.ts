/** `npm run bench`: the benchmarks, all of them or by name. */
import { describeError, Violation } from "@distkv/harness"
import { withBundle } from "./clusters/Bundle.ts"
import { document } from "./document.ts"
import { manualRuns, needAllPeers } from "./Manual.ts"
import { help, type Options, parseOptions } from "./Options.ts"
import { closeShared } from "./Rounds.ts"
import type { Section } from "./Section.ts"
import { client } from "./sections/client.ts"
import { cost } from "./sections/cost.ts"
import { etcdProtocol } from "./sections/etcd/protocol.ts"
import { failover } from "./sections/failover.ts"
import { footprint } from "./sections/footprint.ts"
import { growth } from "./sections/growth.ts"
import { history } from "./sections/history.ts"
import { indexes } from "./sections/indexes.ts"
import { jobs } from "./sections/jobs.ts"
import { meter } from "./sections/meter.ts"
import { ordinary } from "./sections/ordinary.ts"
import { overload } from "./sections/overload.ts"
import { peers } from "./sections/peers.ts"
import { profile } from "./sections/profile.ts"
import { redis } from "./sections/redis.ts"
import { ttl } from "./sections/ttl.ts"
import { values } from "./sections/values.ts"
import { workflows } from "./sections/workflows.ts"
import { installTools } from "./Tools.ts"

/** In the order in which they run. */
const everything: ReadonlyArray<Section> = [
  peers,
  values,
  client,
  etcdProtocol,
  ttl,
  history,
  indexes,
  workflows,
  ordinary,
  jobs,
  redis,
  failover,
  overload,
  footprint,
  cost,
  growth,
  profile
]
const byName = new Map([...everything, meter].map((section) => [section.name, section]))

const usage = [
  help,
  "  manual           runs what the manual's page on performance needs, and then document",
  "  document         writes the tables and plots of all results to results.md in their directory",
  ...[...byName.values()].map(({ about, name }) => `  ${name.padEnd(16)} ${about}`)
].join("\n")

/** The sections in a comma-separated list; all if it is empty. */
const selectSections = (names: string): ReadonlyArray<Section> =>
  names === "" ? everything : names.split(",").map((name) => {
    const section = byName.get(name)
    if (section === undefined) throw new Error(`unknown benchmark: ${name}`)
    return section
  })

/** The manual's sections, each with its own arguments. Those of the command line come later, and so win. */
const listManualSections = (): ReadonlyArray<Section> =>
  manualRuns.map(([name, ...own]) => {
    const section = byName.get(name!)!
    return { ...section, run: ({ args }) => section.run(parseOptions([...own, ...args])) }
  })

/** Runs the sections in order, and continues after a failure. */
const runAll = async (sections: ReadonlyArray<Section>, options: Options): Promise<void> => {
  const ends = performance.now() + (options.minutes ?? Number.POSITIVE_INFINITY) * 60_000
  const failures: Array<string> = []
  for (const section of sections) {
    if (performance.now() > ends) {
      console.error(`${section.name}: skipped, the ${options.minutes} minutes are over`)
      continue
    }
    const began = performance.now()
    try {
      await section.run(options)
      console.error(`${section.name}: ${Math.round((performance.now() - began) / 1000)} s`)
    } catch (error) {
      failures.push(section.name)
      console.error(`${section.name}: ${describeError(error)}`)
    }
  }
  if (failures.length > 0) throw new Violation(`failed: ${failures.join(", ")}`)
}

/** Parses the command line. On a mistake, prints the usage and exits with status 2. */
const readCommandLine = (): {
  readonly options: Options
  readonly chosen: ReadonlyArray<Section> | "document" | "manual"
} => {
  const [first = "", ...rest] = process.argv.slice(2)
  const named = first !== "" && !first.startsWith("-")
  try {
    const options = parseOptions(named ? rest : process.argv.slice(2))
    if (first === "document" || first === "manual") return { options, chosen: first }
    return { options, chosen: options.help ? [] : selectSections(named ? first : "") }
  } catch (error) {
    console.error(`${error instanceof Error ? error.message : String(error)}\n\n${usage}`)
    return process.exit(2)
  }
}

const main = async (): Promise<void> => {
  const { chosen, options } = readCommandLine()
  if (options.help) return console.log(usage)
  if (chosen === "document") return document(options, [...everything, meter].map(({ name }) => name))
  if (options.install) installTools()
  if (chosen === "manual") needAllPeers()
  const sections = chosen === "manual" ? listManualSections() : chosen
  try {
    const run = (): Promise<void> => runAll(sections, options)
    // The meter makes a bundle of its own, and `overload` runs an installed package.
    await (sections.every((section) => section === meter || section === overload) ? run() : withBundle(run))
  } finally {
    await closeShared()
  }
  if (chosen === "manual" && !options.quick) document(options, sections.map(({ name }) => name))
}

try {
  await main()
} catch (error) {
  console.error(describeError(error))
  process.exitCode = 1
}
