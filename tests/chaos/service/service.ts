/** Runs the Express example from the tarball, and kills and updates its replicas in turn under load. */
import { describeError, endAll } from "@distkv/harness"
import { tmpdir } from "node:os"
import { join, resolve } from "node:path"
import { countRoundsWithoutKills, minRounds } from "../audit/MemoryAudit.ts"
import { packCheckout } from "../client/Projects.ts"
import { parsePositive, readOwnOptions, UsageError } from "../run/Options.ts"
import { conclude, type Figure, isPassed } from "../run/Report.ts"
import { makeDirectory, removeLeftovers } from "../run/Resources.ts"
import { checkNames } from "../sandbox/Series.ts"
import { withContainers } from "./Cgroups.ts"
import { auditFootprints, type Footprint, formatFootprints, measureFootprint } from "./Footprint.ts"
import { makeMailer } from "./Programs.ts"
import { installService, type Replica, startReplicas } from "./Replicas.ts"
import { scenarios } from "./Scenarios.ts"
import { Trial } from "./Trial.ts"

const longRoundMs = 20_000
/** Receipts, ids and history pile up for this many rounds of a long run before they are deleted as fast. */
const warmUpRounds = 9
const leastMinutes = (warmUpRounds + minRounds) * longRoundMs / 60_000

const help =
  `npm run chaos -- service [options]: three replicas of examples/mailer with BullMQ, killed and updated in turn

  --jobs N               default 100000, or 50 a second with --minutes
  --minutes N            spread the jobs over this time (at least ${leastMinutes}), and check that memory, descriptors and
                         disk space level off. A fault comes every 20 s, but not in the last third. It needs Linux
  --container MIB        run each replica in a memory cgroup of this size. It needs the right to make one
  --tarball FILE         install this file, instead of packing the checkout
  --releases DIR         take the tarballs of releases from this folder, instead of packing them
  --dir DIR              the parent of the data directories (default: the system's temporary directory)
  --only NAME            instead, play one of these scenarios with the README's program or with BullMQ:

${[...scenarios].map(([name, { description }]) => `  ${name.padEnd(22)} ${description}`).join("\n")}
`

const options = {
  jobs: { type: "string" },
  minutes: { type: "string" },
  container: { type: "string" },
  only: { type: "string" },
  tarball: { type: "string" },
  releases: { type: "string" },
  dir: { type: "string", default: tmpdir() }
} as const

const play = async (
  trial: Trial,
  replicas: ReadonlyArray<Replica>,
  jobs: number,
  minutes: number
): Promise<ReadonlyArray<Figure>> => {
  const isLong = minutes > 0
  const rounds = Math.ceil(isLong ? minutes * 60_000 / longRoundMs : Math.max(6, jobs / 4000))
  const calmRounds = isLong ? countRoundsWithoutKills(rounds) : 0
  const samples: Array<Footprint> = []
  for (let round = 1; round <= rounds; round++) {
    const isStormy = round <= rounds - calmRounds
    await trial.playRound(Math.round(jobs * round / rounds), isLong ? longRoundMs : 0, isStormy)
    console.log(`round ${round} of ${rounds}: ${trial.counts.jobs} jobs added, ${trial.ledger.mails.size} committed`)
    // While a job still crashes processes, one may end during its measurement.
    if (!isLong || trial.timed.mayCrash) continue
    const footprints = await Promise.all(replicas.map((replica) => measureFootprint(replica, isStormy)))
    console.log(`  ${formatFootprints(footprints)}`)
    if (round > warmUpRounds) samples.push(...footprints)
  }
  await trial.finish()
  return isLong ? auditFootprints(samples) : []
}

export const service = async (args: ReadonlyArray<string>): Promise<void> => {
  const values = readOwnOptions(args, options, help)
  if (values === undefined) return
  if (values.only !== undefined) checkNames("scenario", [values.only], [...scenarios.keys()])
  const scenario = scenarios.get(values.only ?? "")
  if (
    scenario !== undefined &&
    (scenario.usesRedis === true ? values.minutes : values.jobs ?? values.minutes) !== undefined
  ) {
    throw new UsageError("a scenario has its own jobs: leave out --jobs and --minutes")
  }
  if (scenario !== undefined && values.container !== undefined) {
    throw new UsageError("a scenario has its own limits on memory: leave out --container")
  }
  const containerMiB = values.container === undefined ? undefined : parsePositive(values.container, "container")
  const minutes = values.minutes === undefined ? 0 : parsePositive(values.minutes, "minutes")
  if (minutes > 0 && minutes < leastMinutes) throw new UsageError(`--minutes must be at least ${leastMinutes}`)
  const jobs = parsePositive(values.jobs ?? String(minutes > 0 ? minutes * 60 * 50 : 100_000), "jobs")
  const problems: Array<string> = []
  let figures: ReadonlyArray<Figure> = []
  let trial: Trial | undefined
  removeLeftovers(values.dir)
  const directory = makeDirectory(resolve(values.dir), () => !isPassed({ figures, problems }))
  const tarball = resolve(values.tarball ?? packCheckout(join(directory, "packed")))
  const began = performance.now()
  const playMailer = async (project: string): Promise<ReadonlyArray<Figure>> => {
    const replicas = await startReplicas(project, makeMailer(minutes > 0), containerMiB)
    const { connect } = await import("distkv/promises")
    await using kv = await connect({ endpoints: replicas.map(({ storeUrl }) => storeUrl), logLevel: "error" })
    trial = new Trial(kv, replicas)
    const observed = trial.observe(await trial.begin()).then(() => Promise.reject(new Error("the watch has ended")))
    return await Promise.race([observed, play(trial, replicas, jobs, minutes)])
  }
  try {
    const project = join(directory, "project")
    installService(project, tarball, scenario?.libraries)
    const givenJobs = values.jobs === undefined ? undefined : jobs
    figures = scenario === undefined
      ? await withContainers(() => playMailer(project))
      : await scenario.play(project, givenJobs, values.releases)
  } catch (error) {
    problems.push(describeError(error))
  }
  await endAll()
  if (!isPassed({ figures, problems })) problems.push(`the data and logs are kept in ${directory}`)
  const counts = trial === undefined ? {} : {
    ...trial.counts,
    ...trial.users.counts,
    ...trial.timed.counts,
    ...trial.bull.counts,
    "jobs committed once": trial.ledger.mails.size,
    "instants committed once": trial.ledger.reports.size,
    "instants skipped during a job or an outage": trial.ledger.skipped
  }
  const command = scenario === undefined ? "service" : `service-${values.only}`
  conclude({ command, seed: null, seconds: (performance.now() - began) / 1000, figures, counts, problems })
}
