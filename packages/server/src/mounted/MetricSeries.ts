/** Converts our metrics to the series of Effect's metric registry. */
import { Array as Arr, Function, type Metric, Record } from "effect"
import { escapeControls, type Family, type Labels } from "../http/metrics/Exposition.ts"

export type Series = Metric.Metric.Metadata<unknown, unknown>

/** The extremes are not measured, so they are the bounds of the outermost buckets that have values. */
const toHistogram = (samples: Family["samples"]): Metric.HistogramState => {
  const read = (wanted: string): number => samples.find(([suffix]) => suffix === wanted)![2]
  const buckets = samples
    .filter(([suffix, { le }]) => suffix === "_bucket" && le !== "+Inf")
    .map(([, { le }, below]): [number, number] => [Number(le), below])
  const [count, sum] = [read("_count"), read("_sum")]
  const max = Math.min(sum, buckets.find(([, below]) => below === count)?.[0] ?? sum)
  return { buckets, count, sum, min: Math.min(max, buckets.findLast(([, below]) => below === 0)?.[0] ?? 0), max }
}

/** Each series gets the `common` attributes beside its labels. */
export const listSeries = ({ help, name, samples, type }: Family, common: Labels): ReadonlyArray<Series> => {
  const make = (kind: Metric.Metric.Type, labels: Labels, state: unknown): Series => ({
    id: name,
    type: kind,
    description: help,
    attributes: { ...common, ...Record.map(labels, escapeControls) },
    hooks: { get: () => state, update: Function.constVoid, modify: Function.constVoid }
  })
  if (type === "counter") {
    return samples.map(([, labels, count]) => make("Counter", labels, { count, incremental: true }))
  }
  if (type !== "histogram") return samples.map(([, labels, value]) => make("Gauge", labels, { value }))
  const groups = Arr.groupBy(samples, ([, labels]) => JSON.stringify(Record.remove(labels, "le")))
  return Object.values(groups).map((group) => make("Histogram", Record.remove(group[0][1], "le"), toHistogram(group)))
}
