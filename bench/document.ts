/** Writes the tables and plots of all results to one page in their directory. */
import { Violation } from "@distkv/harness"
import { existsSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import type { Options } from "./Options.ts"
import { drawOverview } from "./report/Overview.ts"
import { plot } from "./report/Plot.ts"
import {
  type Chart,
  type Encryption,
  type Machine,
  readReport,
  type Report,
  resultsFile,
  resultsFolder,
  type Table
} from "./report/Report.ts"
import { allTargets, targetsTitle } from "./report/Targets.ts"

const cell = (text: string) => text.replaceAll("|", "\\|")

const formatTable = ({ heads, rows, title }: Table): string => {
  const row = (cells: ReadonlyArray<string>) => `| ${cells.map(cell).join(" | ")} |`
  const numeric = heads.map((_, column) =>
    column > 0 && rows.some((cells) => cells[column] !== "") &&
    rows.every((cells) =>
      /^[\d.,–—<−-]*( ?[\w%/ .,]*)?$/.test(cells[column] ?? "") && !/^[a-z]/i.test(cells[column] ?? "")
    )
  )
  return [`**${title}**`, "", row(heads), row(numeric.map((is) => is ? "---:" : "---")), ...rows.map(row)].join("\n")
}

const formatMachine = ({ cpu, cpus, disk, linux, loadBefore, memoryGiB, node }: Machine): string =>
  `${cpus} × ${cpu}, ${memoryGiB} GiB, Linux ${linux}, ${disk}, Node ${node}; load before: ${loadBefore.toFixed(1)}`

const hasPoints = ({ series }: Chart) => series.some(({ points }) => points.length > 0)

/** Both kinds of encryption produce charts with the same names. Those for JavaScript, the default, are shown. */
const selectCharts = ({ charts, encryption }: Report): ReadonlyArray<Chart> =>
  encryption === "native" ? [] : charts.filter(hasPoints)

const formatSection = (report: Report): string =>
  [
    `## ${report.title}${report.encryption === "native" ? ", with ssh2's native addon" : ""}`,
    `\`${report.command}\` at ${report.at.slice(0, 16).replace("T", " ")} UTC, ${report.minutes} minutes, ` +
    `commit ${report.commit}, servers and commands from ${report.runs}. ` +
    `${report.etcd === undefined ? "" : `The peer is etcd ${report.etcd}. `}${formatMachine(report.machine)}.`,
    report.notes.map((note) => `- ${note}`).join("\n"),
    // The targets are at the top of the page.
    ...report.tables.filter(({ title }) => !title.startsWith(targetsTitle)).map(formatTable),
    ...selectCharts(report).map(({ file, title }) => `![${title}](${file}.svg)`)
  ].join("\n\n")

const loadReport = (file: string): ReadonlyArray<Report> => {
  if (!existsSync(file)) return []
  const report = readReport(file)
  if (report.quick) throw new Violation(`${file} is from a quick run, which says nothing about speed`)
  return [report]
}

export const document = ({ from = resultsFolder }: Options, names: ReadonlyArray<string>): void => {
  const read = (name: string, by: Encryption) => loadReport(resultsFile(name, by, from))
  const reports = names.flatMap((name) => [...read(name, "JavaScript"), ...read(name, "native")])
  if (reports.length === 0) throw new Violation(`${from} has no results: run \`npm run bench\` first`)
  const targets = allTargets((name, by) => read(name, by)[0])
  for (const chart of reports.flatMap(selectCharts)) writeFileSync(join(from, `${chart.file}.svg`), plot(chart))
  const overview = drawOverview((name) => read(name, "JavaScript")[0])
  if (overview !== null) writeFileSync(join(from, "performance.svg"), overview)
  const page = join(from, "results.md")
  writeFileSync(page, `${["# Results", formatTable(targets), ...reports.map(formatSection)].join("\n\n")}\n`)
  console.log(page)
}
