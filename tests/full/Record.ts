/** The last finished run of each variant, in a text file with a line for each. */
import { readFileSync, renameSync, writeFileSync } from "node:fs"

export interface Run {
  readonly result: "passed" | "failed"
  readonly commit: string
  /** In ISO format, which sorts by time. */
  readonly endedAt: string
  readonly seconds: number
  /** Undefined if it was not measured. The file then has a dash. */
  readonly cpuSeconds: number | undefined
  /** How many runs of the variant have failed so far, including this one. */
  readonly failures: number
  /** Its first seed, if the variant takes one. */
  readonly seed: number
}

const header =
  "# Written by `npm run test:full`: variant, result, commit, end, seconds, CPU seconds, failures, first seed."

/** A merge keeps the lines of both branches (`.gitattributes`), so the later run and the higher count win. */
export const readRecord = (file: string): Map<string, Run> => {
  const runs = new Map<string, Run>()
  for (const line of readFileSync(file, "utf8").split("\n")) {
    if (line === "" || line.startsWith("#")) continue
    // A merge may bring lines of an older branch, which have neither CPU time nor failures.
    const [, name = "", result, commit = "", endedAt = "", seconds, cpu = "-", count = result === "failed", seed] =
      /^(\S+) +(\w+) (\w+) (\S+Z) +(\d+)(?: +(\d+|-) +(\d+))? (\d+)$/.exec(line) ?? []
    if (result !== "passed" && result !== "failed") throw new Error(`${file} has an invalid line: ${line}`)
    const other = runs.get(name)
    const failures = Math.max(Number(count), other?.failures ?? 0)
    const cpuSeconds = cpu === "-" ? undefined : Number(cpu)
    const run = { result, commit, endedAt, seconds: Number(seconds), cpuSeconds, seed: Number(seed) } as const
    runs.set(name, { ...other !== undefined && endedAt < other.endedAt ? other : run, failures })
  }
  return runs
}

export const formatRun = (name: string, run: Run): string => {
  const { commit, cpuSeconds = "-", endedAt, failures, result, seconds, seed } = run
  const numbers = [seconds, cpuSeconds, failures].map((value) => String(value).padStart(5))
  return [name.padEnd(40), result, commit, endedAt, ...numbers, seed].join(" ")
}

/** Reads the file anew, since git or another queue may have changed it, and replaces it atomically. */
export const updateRecord = (file: string, change: (runs: Map<string, Run>) => unknown): void => {
  const runs = readRecord(file)
  change(runs)
  const lines = Array.from(runs, ([name, run]) => formatRun(name, run)).sort()
  writeFileSync(`${file}.${process.pid}`, [header, ...lines, ""].join("\n"))
  renameSync(`${file}.${process.pid}`, file)
}
