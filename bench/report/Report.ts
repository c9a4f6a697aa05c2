/** The saved result of a benchmark: all measurements, and the tables and charts that show them. */
import { maximum } from "@distkv/harness"
import { encryption } from "@distkv/transport-ssh"
import { execFileSync } from "node:child_process"
import { mkdirSync, readFileSync, statfsSync, writeFileSync } from "node:fs"
import { cpus, loadavg, release, totalmem } from "node:os"
import { dirname, join } from "node:path"
import { defaultRuns, type Runs } from "../clusters/Bundle.ts"
import { readEtcdVersion } from "../clusters/EtcdCluster.ts"
import type { Options } from "../Options.ts"

/** Formatted cells. The first column names the row. */
export interface Table {
  readonly title: string
  readonly heads: ReadonlyArray<string>
  readonly rows: ReadonlyArray<ReadonlyArray<string>>
}

export interface Series {
  readonly name: string
  readonly points: ReadonlyArray<
    { readonly x: number; readonly y: number; readonly low?: number; readonly high?: number }
  >
}

export interface Chart {
  /** The file's name without its extension. */
  readonly file: string
  readonly title: string
  readonly x: { readonly label: string; readonly scale: "linear" | "log" }
  readonly y: { readonly label: string; readonly scale: "linear" | "log" }
  readonly series: ReadonlyArray<Series>
}

export interface Machine {
  readonly cpus: number
  readonly cpu: string
  readonly memoryGiB: number
  readonly linux: string
  readonly node: string
  /** The kind of file system that holds the data. */
  readonly disk: string
  /** The system's load before the benchmark began. */
  readonly loadBefore: number
}

/** The implementation that encrypts traffic between nodes: ssh2's addon, or JavaScript. */
export type Encryption = typeof encryption

export interface Report {
  readonly section: string
  readonly title: string
  readonly at: string
  readonly minutes: number
  /** True if the run only shows that the section works. */
  readonly quick: boolean
  readonly command: string
  readonly commit: string
  readonly encryption: Encryption
  readonly machine: Machine
  /** The version of etcd, if the section measured it. */
  readonly etcd?: string | undefined
  /** Lines that describe the method. */
  readonly notes: ReadonlyArray<string>
  readonly tables: ReadonlyArray<Table>
  readonly charts: ReadonlyArray<Chart>
  /** The code that `distkv` ran: the bundle, as for users, or the sources. */
  readonly runs: Runs
  /** Every measurement. */
  readonly raw: unknown
}

/** The part of a report that a section provides. */
export type Findings = Pick<Report, "notes" | "tables" | "charts" | "raw">

const tmpfsMagic = 0x01021994
const fileSystems = new Map([[tmpfsMagic, "tmpfs (memory!)"], [0xef53, "ext4"], [0x58465342, "xfs"], [
  0x9123683e,
  "btrfs"
], [0x794c7630, "overlay"]])

export const isInMemory = (folder: string): boolean => statfsSync(folder).type === tmpfsMagic

const describeMachine = (folder: string, loadBefore: number): Machine => ({
  cpus: cpus().length,
  cpu: cpus()[0]?.model ?? "unknown",
  memoryGiB: Math.round(totalmem() / 2 ** 30),
  linux: release(),
  node: process.version,
  disk: fileSystems.get(statfsSync(folder).type) ?? "another file system",
  loadBefore
})

export const readCommit = (): string => {
  try {
    return execFileSync("git", ["describe", "--always", "--dirty"], { cwd: import.meta.dirname, encoding: "utf8" })
      .trim()
  } catch {
    return "unknown"
  }
}

export const resultsFolder = join(import.meta.dirname, "..", "results")

/** Results with the native addon get their own file. */
export const resultsFile = (section: string, by: Encryption, folder: string): string =>
  join(folder, `${section}${by === "native" ? "-native" : ""}.json`)

/** Formats a table for a terminal. */
const formatTable = ({ heads, rows, title }: Table): string => {
  const all = [heads, ...rows]
  const widths = heads.map((_, column) => maximum(all.map((row) => row[column]?.length ?? 0)))
  const isText = heads.map((_, column) => rows.every((row) => !/^(-?\d|[–—<])/.test(row[column] ?? "")))
  const lines = all.map((row) =>
    row.map((cell, column) =>
      isText[column] === true || column === 0 ? cell.padEnd(widths[column] ?? 0) : cell.padStart(widths[column] ?? 0)
    ).join("  ").trimEnd()
  )
  return `${title}\n\n${lines.join("\n")}`
}

/** Drops the options that only name paths. */
const withoutPaths = (args: ReadonlyArray<string>): ReadonlyArray<string> =>
  args.filter((arg, i) => !/^--(dir|json)(=|$)/.test(arg) && !/^--(dir|json)$/.test(args[i - 1] ?? ""))

const addVersion = (chart: Chart, etcd: string): Chart => ({ ...chart, title: `${chart.title} (etcd ${etcd})` })

/** Saves and prints the results of a section. */
export const reporter = (section: string, title: string, options: Options, runs = defaultRuns) => {
  const began = performance.now()
  const load = loadavg()[0] ?? 0
  const folder = options.quick ? join(resultsFolder, "quick") : resultsFolder
  const file = options.json ?? resultsFile(section, encryption, folder)
  return {
    /** Writes the results so far. Sections call it after every round, so that an abort loses little. */
    save: (findings: Findings): Report => {
      // The names of all of etcd's contenders and clusters begin with "etcd".
      const etcd = JSON.stringify(findings.raw).includes('"etcd') ? readEtcdVersion() : undefined
      const report: Report = {
        section,
        title,
        at: new Date().toISOString(),
        minutes: Math.round((performance.now() - began) / 6_000) / 10,
        quick: options.quick,
        command: ["npm run bench --", section, ...withoutPaths(options.args)].join(" "),
        commit: readCommit(),
        encryption,
        runs,
        etcd,
        machine: describeMachine(options.dir, load),
        ...findings,
        charts: findings.charts.map((chart) => etcd === undefined ? chart : addVersion(chart, etcd))
      }
      mkdirSync(dirname(file), { recursive: true })
      writeFileSync(file, `${JSON.stringify(report, null, 1)}\n`)
      return report
    },
    print: ({ encryption, etcd, notes, runs, tables }: Report): void =>
      console.log([
        `ssh2 encrypts in ${encryption === "native" ? "native code" : encryption}`,
        `distkv's servers and commands run ${runs}`,
        ...etcd === undefined ? [] : [`the peer is etcd ${etcd}`],
        ...notes,
        "",
        ...tables.map((table) => `${formatTable(table)}\n`),
        file
      ].join("\n"))
  }
}

export const readReport = (file: string): Report => JSON.parse(readFileSync(file, "utf8")) as Report
