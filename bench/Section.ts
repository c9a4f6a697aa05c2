/** A part of the benchmarks that can be run by itself. */
import type { Cluster, Contender } from "./Contender.ts"
import type { Options } from "./Options.ts"
import { type Findings, reporter } from "./report/Report.ts"
import { type ChartAxis, makeCharts, summarize, type Summary, summaryTable, whole } from "./report/Summary.ts"
import {
  describeWarmUp,
  estimateMinutes,
  fillAll,
  type Group,
  type Measurement,
  type Plan,
  run,
  type Testbed,
  withTestbed
} from "./Rounds.ts"
import { findTools } from "./Tools.ts"

export interface Section {
  readonly name: string
  readonly title: string
  /** One line for the list of sections. */
  readonly about: string
  readonly run: (options: Options) => Promise<void>
}

/** The definition of a comparison. */
export interface Comparison {
  readonly plan: Plan
  readonly groups: ReadonlyArray<Group>
  /** True if each group has clusters of its own, and all its rounds before the next begins. */
  readonly isSequential?: boolean
  /** The clusters whose keys must be written first, because the load reads them. */
  readonly filled: ReadonlyArray<Cluster>
  readonly chooseRival: (contender: string, label: string) => string
  /** The heading of the first column. */
  readonly axis: string
  /** The x axis of the charts. Without it there are none. */
  readonly over?: ChartAxis
  /** Further tables. */
  readonly conclude?: (measurements: ReadonlyArray<Measurement>) => Pick<Findings, "tables">
  readonly notes?: ReadonlyArray<string>
}

/** Drops contenders that were not selected, or whose programs are missing. */
export const selectContenders = (groups: ReadonlyArray<Group>, options: Options): ReadonlyArray<Group> => {
  const tools = findTools()
  const isAvailable = ({ clusters, describe, name }: Contender) =>
    (options.only?.includes(name) ?? true) && (tools.wrk || !describe.includes("wrk")) &&
    (tools.etcd || !clusters.some((cluster) => cluster.name === "etcd"))
  return groups.map((group) => ({ ...group, contenders: group.contenders.filter(isAvailable) }))
    .filter(({ contenders }) => contenders.length > 0)
}

/** Warnings about contenders with failed calls. */
const listFailures = (summaries: ReadonlyArray<Summary>): ReadonlyArray<string> =>
  summaries.filter(({ errors }) => errors > 0)
    .map(({ contender, errors, label }) => `unreliable: ${contender} at ${label}, ${whole(errors)} calls failed`)

const stopClusters = async (testbed: Testbed, groups: ReadonlyArray<Group>): Promise<void> => {
  const clusters = new Set(groups.flatMap(({ contenders }) => contenders).flatMap((one) => one.clusters))
  for (const cluster of clusters) await testbed.stop(cluster)
}

/** A section that compares contenders in rounds. */
export const defineComparison = (
  name: string,
  title: string,
  about: string,
  compose: (testbed: Testbed, options: Options) => Comparison
): Section => ({
  name,
  title,
  about,
  run: (options) =>
    withTestbed(options, async (testbed) => {
      const comparison = compose(testbed, options)
      const groups = selectContenders(comparison.groups, options)
      const { axis, over, plan, chooseRival } = comparison
      const contenders = [...new Map(groups.flatMap(({ contenders }) => contenders).map((one) => [one.name, one]))
        .values()]
      if (contenders.length === 0) throw new Error(`${name}: no contender is selected and available`)
      console.error(`${name}: about ${Math.ceil(estimateMinutes(groups, plan))} minutes`)
      const { print, save } = reporter(name, title, options)
      const needed = contenders.flatMap(({ clusters }) => clusters)
      const [level] = groups.map((group) => group.level)
      const filled = comparison.filled.filter((cluster) => needed.includes(cluster))
      if (level !== undefined) await fillAll(testbed, filled, level.keys, level.valueBytes)
      const conclude = (measurements: ReadonlyArray<Measurement>) => {
        const summaries = summarize(measurements, chooseRival)
        return save({
          notes: [
            ...contenders.map((one) => `${one.name}: ${one.describe}`),
            `${plan.rounds} ${plan.rounds === 1 ? "round" : "rounds"} of ${plan.seconds} s, after ${
              describeWarmUp(plan)
            } (1 s from the second round on)`,
            ...comparison.notes ?? [],
            ...options.only === undefined ? [] : ["only some of the contenders"],
            ...listFailures(summaries)
          ],
          tables: [summaryTable(title, axis, summaries), ...comparison.conclude?.(measurements).tables ?? []],
          charts: over === undefined ? [] : makeCharts(name, title, over, summaries),
          raw: measurements
        })
      }
      const measurements: Array<Measurement> = []
      for (const some of comparison.isSequential === true ? groups.map((group) => [group]) : [groups]) {
        measurements.push(...await run(testbed, some, plan, (further) => conclude([...measurements, ...further])))
        // Paused clusters keep their memory, and with large values an etcd node takes several GB.
        if (comparison.isSequential === true && !options.quick) await stopClusters(testbed, some)
      }
      print(conclude(measurements))
    })
})
