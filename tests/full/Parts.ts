/** The parts of the third tier of tests. */
import { releases, system } from "@distkv/harness"
import { join } from "node:path"
import { scenarios } from "../chaos/service/Scenarios.ts"
import { targets } from "../fuzz/Targets.ts"

export interface Part {
  readonly name: string
  /** The npm script, and its arguments. */
  readonly script: readonly [name: string, ...args: ReadonlyArray<string>]
  /** It takes `--results FILE`, and continues from there after an interruption. */
  readonly keepsResults?: true
  /** It takes `--from SEED`, and gets fresh seeds unless it continues. */
  readonly drawsSeeds?: true
}

const chaosCommands = system(process.execPath, join(import.meta.dirname, "..", "chaos", "main.ts"), "--list").trim()
  .split("\n")

const lastRelease = [...releases.keys()].at(-1)!

/** Its long form needs the machine for itself. */
const misuse = "admission/Misuse.long.test.ts"

/** In the order in which they run. */
export const parts: ReadonlyArray<Part> = [
  { name: "long-forms", script: ["test", "--full", `--exclude=**/${misuse}`] },
  { name: "misuse", script: ["test", "--full", misuse] },
  { name: "sim-nodes", script: ["sim", "--seeds", "1000"], drawsSeeds: true, keepsResults: true },
  { name: "sim-failovers", script: ["sim", "--failovers", "--seeds", "200"], drawsSeeds: true },
  { name: "sim-replicas", script: ["sim", "--replicas", "--seeds", "100"], drawsSeeds: true },
  { name: "sim-deployments", script: ["sim", "--deployments", "--seeds", "100"], drawsSeeds: true },
  { name: "sim-bucket", script: ["sim", "--bucket", "--seeds", "300"], drawsSeeds: true },
  { name: "sim-clients", script: ["sim", "--clients", "--seeds", "100"], drawsSeeds: true },
  { name: "explore", script: ["explore"], keepsResults: true },
  ...targets.map(({ name }): Part => ({ name: `fuzz-${name}`, script: ["fuzz", name] })),
  { name: "mutants", script: ["mutants"], keepsResults: true },
  { name: "scenarios", script: ["scenarios", "--prove"] },
  ...[...releases.keys()].map((old): Part => ({ name: `upgrade-${old}`, script: ["mixed", "--old", old] })),
  ...chaosCommands.map((name): Part => ({ name: `chaos-${name}`, script: ["chaos", name] })),
  ...[...scenarios.keys()].map((name): Part => ({
    name: `jobs-${name}`,
    script: ["chaos", "service", "--only", name]
  })),
  { name: "soak", script: ["chaos", "service", "--minutes", "60", "--container", "512"] },
  { name: "meter", script: ["bench", "meter", "--against", lastRelease, "--again"] },
  { name: "judges", script: ["judges"] },
  { name: "runtimes", script: ["runtimes"] },
  { name: "toolchains", script: ["toolchains"] },
  { name: "site", script: ["docs"] },
  { name: "deploy", script: ["deploy:check"] }
]
