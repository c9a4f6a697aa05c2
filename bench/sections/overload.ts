/** Calls that arrive faster than the nodes can serve them, and do not wait for each other. */
import { describeError, Violation } from "@distkv/harness"
import { cpSync, existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs"
import { join, resolve } from "node:path"
import { readEtcdVersion } from "../clusters/EtcdCluster.ts"
import { install, packOwn, packRelease } from "../footprint/Installs.ts"
import { type Options, select } from "../Options.ts"
import { type Setup, withDeployment } from "../overload/Deployment.ts"
import { chartedRows, conclude, makeChart, type RowResult } from "../overload/Figures.ts"
import { rowNames, type Way } from "../overload/Loads.ts"
import { envelope, type Plan, type Play, playRow } from "../overload/Row.ts"
import { plot } from "../report/Plot.ts"
import { readReport, reporter, resultsFolder } from "../report/Report.ts"
import { type Testbed, withTestbed } from "../Rounds.ts"
import type { Section } from "../Section.ts"

const title = "Overload"

/** A name is a row, or a way or load that stands for all its rows. */
const selectRows = (given: ReadonlyArray<string> | undefined): ReadonlyArray<string> => {
  const listNames = (row: string): ReadonlyArray<string> => [row, ...row.split("/")]
  const names = select("--rows", [...new Set(rowNames.flatMap(listNames))], given)
  return rowNames.filter((row) => listNames(row).some((name) => names.includes(name)))
}

/** Each row has files of its own, so that separate runs add up. */
const locateRow = ({ against, from = resultsFolder, quick }: Options, row: string): string =>
  join(from, quick ? "quick" : "", against === undefined ? "overload" : "overload-against", row.replace("/", "-"))

const prepareProject = async (folder: string, { against, packed }: Options): Promise<string> => {
  const given = against ?? packed
  if (given !== undefined && existsSync(join(given, "node_modules", "distkv"))) return resolve(given)
  const file = given?.endsWith(".tgz")
    ? resolve(given)
    : (await (given === undefined ? packOwn() : packRelease(`${folder}-packed`, given))).distkv
  return (await install(folder, file)).root
}

const runRow = async (setup: Setup, plan: Plan, logs: string): Promise<RowResult> => {
  const { folder, load, way } = setup
  const conditions = `${plan.millicores / 1000} cores${load === "bursts" ? "" : `, ${plan.stageMs / 1000} s`}`
  const result: RowResult = { row: `${way}/${load}`, conditions, stages: [], outcomes: [], violations: [] }
  const say: Play["say"] = (line) => console.error(`${result.row}: ${line}`)
  const fail: Play["fail"] = (...violations) => {
    result.violations.push(...violations)
    for (const violation of violations) say(`FAILED: ${violation}`)
  }
  mkdirSync(folder)
  await withDeployment(setup, (deployment) => playRow({ deployment, plan, result, say, fail }, load))
    .catch((error: unknown) => fail(describeError(error)))
  rmSync(logs, { recursive: true, force: true })
  for (const name of readdirSync(folder)) if (name.endsWith(".log")) cpSync(join(folder, name), join(logs, name))
  if (result.violations.length > 0) say(`the logs are in ${logs}`)
  rmSync(folder, { recursive: true })
  return result
}

const run = async (testbed: Testbed, options: Options): Promise<void> => {
  const { quick, factors = quick ? [3] : [1, 3, 10], millicores = envelope.millicores, seconds = quick ? 1 : 20 } =
    options
  const warmUpMs = 1000 * (options.warmUp ?? Math.min(15, seconds))
  const plan: Plan = { factors, millicores, stageMs: 1000 * seconds, warmUpMs }
  const hasEtcd = readEtcdVersion() !== undefined
  if (!hasEtcd) console.error("etcd is not on the PATH, so its rows are skipped")
  const rows = selectRows(options.rows ?? (quick ? ["lists"] : undefined)).filter((row) =>
    hasEtcd || !row.startsWith("etcd/")
  )
  const { print, save } = reporter("overload", title, options)
  const project = await prepareProject(testbed.makePath("overload"), options)
  const results: Array<RowResult> = []
  for (const row of rows) {
    const [way, load] = row.split("/") as [Way, string]
    const path = locateRow(options, row)
    const own = reporter("overload", title, { ...options, json: `${path}.json` })
    const result = await runRow({ way, load, project, folder: testbed.makePath(`overload-${way}-${load}`) }, plan, path)
    own.save(conclude([result]))
    results.push(result)
  }
  print(save(conclude(results)))
  const failed = results.filter(({ row, violations }) => violations.length > 0 && !row.startsWith("etcd/"))
  if (failed.length > 0) throw new Violation(`checks failed in ${failed.map(({ row }) => row).join(", ")}`)
}

/** Prints and draws the latest result of each row. */
const combine = (file: string, options: Options): void => {
  const results = rowNames.map((row) => `${locateRow(options, row)}.json`).filter((path) => existsSync(path))
    .flatMap((path) => readReport(path).raw as ReadonlyArray<RowResult>)
  const chart = makeChart(results, selectRows(options.rows ?? chartedRows))
  if (chart.series.length === 0) throw new Violation("no row of the chart has a result: run the section first")
  const { print, save } = reporter("overload", title, options)
  print(save(conclude(results)))
  writeFileSync(file, plot(chart))
}

export const overload: Section = {
  name: "overload",
  title,
  about: "goodput at one, three and ten times the capacity of nodes with a CPU quota, beside etcd; needs root",
  run: async (options) => {
    if (options.chart !== undefined) return combine(options.chart, options)
    if (process.getuid?.() !== 0) return console.error("overload: skipped, since its cgroups need root")
    await withTestbed(options, (testbed) => run(testbed, options))
  }
}
