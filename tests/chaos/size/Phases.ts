/** Measures and judges each phase of a scenario, and prints its line at once. */
import { maximum } from "@distkv/harness"
import { statSync } from "node:fs"
import { join } from "node:path"
import { MiB } from "../disks/Volumes.ts"
import { type Figure, info } from "../run/Report.ts"
import { secondsSince } from "../sandbox/Sandbox.ts"
import { awaitLeader, type Deployment } from "./Deployment.ts"
import { ask, takeUsage, unexpectedEnd, type Usage } from "./Processes.ts"

export const figures: Array<Figure> = []
/** Elections and the bystander's troubles do not end a scenario, so that one long run shows them all. */
export const problems: Array<string> = []

let lastTerm: number | undefined
let mostBytes = 0
let longestWriteMs = 0

export interface PhaseOptions {
  /** The phase stops or starts a leader, so the term may change, and the bystander may wait. */
  readonly elects?: boolean
  /** Its times go into the report, for a comparison. */
  readonly isCompared?: boolean
}

const describeUsage = ({ nodes }: Deployment, seconds: number, { cpuSeconds, peakBytes, readBytes }: Usage): string => {
  const list = (all: ReadonlyArray<number | undefined>): string =>
    `${all.map((bytes) => Math.round((bytes ?? 0) / MiB)).join("/")} MiB`
  const sizes = nodes.map(({ directory }) => statSync(join(directory, "state.mdb"), { throwIfNoEntry: false })?.size)
  const peaks = nodes.map(({ name }) => peakBytes.get(name))
  return `${seconds.toFixed(1).padStart(6)} s, CPU ${cpuSeconds.toFixed(1)} s, memory ${list(peaks)}, ` +
    `state.mdb ${list(sizes)}, read ${list([readBytes])}`
}

const judge = async (deployment: Deployment, name: string, elects: boolean): Promise<string> => {
  const { bystander, loader } = deployment
  if (bystander === undefined || loader === undefined) return "no node runs"
  const { term } = await awaitLeader(deployment)
  const { longestMs, problems: seen } = await ask(bystander, "observe")
  const found = [...new Set(seen)].slice(0, 5).map((one) => `${one} (${seen.filter((x) => x === one).length} times)`)
  if (!elects && term !== lastTerm) found.push(`the term rose from ${lastTerm} to ${term}`)
  if (!elects) longestWriteMs = Math.max(longestWriteMs, longestMs)
  lastTerm = term
  problems.push(...found.map((problem) => `${name}: ${problem}`))
  const line = `bystander ${longestMs.toFixed(0)} ms, ${await ask(loader, "takeRefusals")} refusals, term ${term}`
  return [line, ...found].join("\n    PROBLEM ")
}

export const phase = async (
  deployment: Deployment,
  name: string,
  run: () => Promise<unknown>,
  { elects = false, isCompared = false }: PhaseOptions = {}
): Promise<Usage> => {
  const began = performance.now()
  let [seconds, verdict, usage]: [number?, string?, Usage?] = []
  try {
    await Promise.race([unexpectedEnd, run()])
    seconds = secondsSince(began)
    verdict = await Promise.race([unexpectedEnd, judge(deployment, name, elects)])
  } finally {
    usage = takeUsage()
    mostBytes = maximum([mostBytes, ...usage.peakBytes.values()])
    const used = describeUsage(deployment, seconds ?? secondsSince(began), usage)
    console.log(`  ${new Date().toISOString().slice(11, 19)} ${name.padEnd(26)} ${used}, ${verdict ?? "FAILED"}`)
  }
  if (isCompared) figures.push(info(name, seconds, "s"), info(`${name}, CPU`, usage.cpuSeconds, "s"))
  return usage
}

export const listTargets = (): ReadonlyArray<Figure> => [
  info("most anonymous memory", mostBytes / MiB, "MiB (target: 600)"),
  info("the bystander's longest write", longestWriteMs, "ms (target: 500)")
]
