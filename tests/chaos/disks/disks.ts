/** `npm run chaos -- disks`: a cluster heals on volumes that its own data fill, and goes on with slow ones. */
import { join } from "node:path"
import { canTrace } from "../faults/Injection.ts"
import { parsePositive, readOwnOptions, UsageError } from "../run/Options.ts"
import { type Outcome, playInSandbox } from "../sandbox/Sandbox.ts"
import { describeSeries, runSeries, seriesOptions } from "../sandbox/Series.ts"
import { scenarios } from "./Scenarios.ts"
import type { TrialSetup } from "./Trial.ts"

const help = `usage: npm run chaos -- disks [options]

  --volume MIB     the size of each volume (default: see below)
  --reserve MIB    the nodes' reserve, at least 64 (default: 256 on volumes of 1024 or more, else 64)
  --round-trip MS  of the distant node (default 80)
  --rounds N       of filling (default 4)
  --state MIB      the size of the values in distant (default 256)
  --writers N      in distant (default 16)
  --iops N         of the disks in throttled (default 120)
  --seconds N      of throttled (default 300)
  --seed N         the seed of sizes and kills; printed at the start
  --election-timeout MS  default 1000
${describeSeries(scenarios)}`

const options = {
  ...seriesOptions,
  volume: { type: "string" },
  reserve: { type: "string" },
  "round-trip": { type: "string", default: "80" },
  rounds: { type: "string", default: "4" },
  state: { type: "string", default: "256" },
  writers: { type: "string", default: "16" },
  iops: { type: "string", default: "120" },
  seconds: { type: "string", default: "300" },
  seed: { type: "string" },
  "election-timeout": { type: "string", default: "1000" }
} as const

export const disks = async (args: ReadonlyArray<string>): Promise<void> => {
  const values = readOwnOptions(args, options, help)
  if (values === undefined) return
  const read = (name: Exclude<keyof typeof options, keyof typeof seriesOptions>, otherwise?: number): number =>
    parsePositive(values[name] ?? otherwise?.toString(), name)
  const traced = ["filling", "stalled"].find((name) => values.only?.includes(name) ?? true)
  if (traced !== undefined && !canTrace()) throw new UsageError(`${traced} needs strace`)
  const seed = read("seed", 1 + Math.floor(Math.random() * 2 ** 30))
  console.log(`seed ${seed}`)
  await runSeries("disks", scenarios, values, async (chosen, directory) => {
    const outcomes: Array<Outcome> = []
    for (const [name, scenario] of chosen) {
      const volumeMiB = read("volume", scenario.volumeMiB)
      const setup: TrialSetup = {
        directory: join(directory, name),
        seed,
        volumeMiB,
        reserveMiB: read("reserve", volumeMiB >= 1024 ? 256 : 64),
        stateMiB: read("state"),
        roundTripMs: read("round-trip"),
        writers: read("writers"),
        iops: read("iops"),
        seconds: read("seconds"),
        rounds: read("rounds"),
        electionTimeoutMs: read("election-timeout")
      }
      outcomes.push(await playInSandbox(join(import.meta.dirname, "play.ts"), name, setup))
    }
    return outcomes
  })
}
