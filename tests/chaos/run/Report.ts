/** The result of a run, printed and saved as JSON. */
import { mkdirSync, writeFileSync } from "node:fs"
import { arch, cpus, loadavg, release } from "node:os"
import { join } from "node:path"
import { fileURLToPath } from "node:url"

/** A measured figure, with its bound if it has one. */
export interface Figure {
  readonly name: string
  readonly value: number
  readonly unit: string
  /** Both are absent if the figure is only informative. */
  readonly bound?: string | undefined
  readonly kept?: boolean | undefined
}

export interface Report {
  readonly command: string
  readonly seed: number | null
  readonly seconds: number
  readonly figures: ReadonlyArray<Figure>
  readonly counts: Readonly<Record<string, number>>
  /** Empty if the run passed. */
  readonly problems: ReadonlyArray<string>
  /** Faults and checks that this run could not do. */
  readonly skipped?: ReadonlyArray<string>
  /** One line for each round. */
  readonly timeline?: ReadonlyArray<string>
}

const results = fileURLToPath(new URL("../results/", import.meta.url))

export const atMost = (name: string, value: number, bound: number, unit: string): Figure => ({
  name,
  value,
  unit,
  bound: `≤ ${bound}`,
  kept: value <= bound
})

export const atLeast = (name: string, value: number, bound: number, unit: string): Figure => ({
  name,
  value,
  unit,
  bound: `≥ ${bound}`,
  kept: value >= bound
})

export const info = (name: string, value: number, unit: string): Figure => ({ name, value, unit })

/** The nearest-rank percentile. */
export const percentile = (values: ReadonlyArray<number>, percent: number): number => {
  const sorted = [...values].sort((a, b) => a - b)
  return sorted[Math.min(sorted.length - 1, Math.max(0, Math.ceil(sorted.length * percent / 100) - 1))] ?? Number.NaN
}

export const isPassed = ({ figures, problems }: Pick<Report, "figures" | "problems">): boolean =>
  problems.length === 0 && figures.every(({ kept }) => kept !== false)

export const printFigures = (figures: ReadonlyArray<Figure>): void => {
  for (const { bound, kept, name, unit, value } of figures) {
    const shown = Number.isInteger(value) ? String(value) : value.toFixed(1)
    const verdict = bound === undefined ? "" : `  (${`${bound} ${unit}`.trim()}: ${kept === true ? "ok" : "FAILED"})`
    console.log(`  ${name.padEnd(44)} ${shown} ${unit}${verdict}`)
  }
}

/** Prints a report, and saves it as JSON with all its figures. Sets the exit status to 1 if the run failed. */
export const conclude = (report: Report, isShown: (figure: Figure) => boolean = () => true): void => {
  const machine = { cpus: cpus().length, model: cpus()[0]?.model ?? "", arch: arch(), kernel: release() }
  mkdirSync(results, { recursive: true })
  const file = join(results, `${report.command}-${new Date().toISOString().replaceAll(":", "")}.json`)
  writeFileSync(file, JSON.stringify({ ...report, machine, load: loadavg() }, null, 2))
  const seed = report.seed === null ? "" : `, seed ${report.seed}`
  console.log(`\n${report.command}: ${report.seconds.toFixed(0)} s${seed}`)
  printFigures(report.figures.filter(isShown))
  for (const [name, count] of Object.entries(report.counts)) console.log(`  ${name.padEnd(44)} ${count}`)
  for (const line of report.timeline ?? []) console.log(`  ${line}`)
  for (const one of report.skipped ?? []) console.log(`  SKIPPED ${one}`)
  for (const problem of report.problems.slice(0, 20)) console.error(`  PROBLEM ${problem.slice(0, 6000)}`)
  if (report.problems.length > 20) console.error(`  … and ${report.problems.length - 20} more`)
  const passed = isPassed(report)
  console.log(passed ? "  passed" : "  FAILED")
  console.log(`  ${file}`)
  if (!passed) process.exitCode = 1
}
