/** The last finished run of each part, in a text file with a line for each. */
import { readFileSync, renameSync, writeFileSync } from "node:fs"

export interface Run {
  readonly result: "passed" | "failed"
  readonly commit: string
  /** In ISO format, which sorts by time. */
  readonly endedAt: string
  readonly seconds: number
  /** Its first seed, if the part takes one. */
  readonly seed: number
}

const header = "# Written by `npm run test:full`: part, result, commit, end, seconds, first seed."

/** A merge keeps the lines of both branches (`.gitattributes`), so the later run of a part counts. */
export const readRecord = (file: string): Map<string, Run> => {
  const runs = new Map<string, Run>()
  for (const line of readFileSync(file, "utf8").split("\n")) {
    if (line === "" || line.startsWith("#")) continue
    const [, name = "", result, commit = "", endedAt = "", seconds, seed] =
      /^(\S+) +(\w+) (\w+) (\S+Z) +(\d+) (\d+)$/.exec(line) ?? []
    if (result !== "passed" && result !== "failed") throw new Error(`${file} has an invalid line: ${line}`)
    if (endedAt < (runs.get(name)?.endedAt ?? "")) continue
    runs.set(name, { result, commit, endedAt, seconds: Number(seconds), seed: Number(seed) })
  }
  return runs
}

export const formatRun = (name: string, { commit, endedAt, result, seconds, seed }: Run): string =>
  [name.padEnd(40), result, commit, endedAt, String(seconds).padStart(5), seed].join(" ")

/** Reads the file anew, since git or another queue may have changed it, and replaces it atomically. */
export const updateRecord = (file: string, change: (runs: Map<string, Run>) => unknown): void => {
  const runs = readRecord(file)
  change(runs)
  const lines = Array.from(runs, ([name, run]) => formatRun(name, run)).sort()
  writeFileSync(`${file}.${process.pid}`, [header, ...lines, ""].join("\n"))
  renameSync(`${file}.${process.pid}`, file)
}
