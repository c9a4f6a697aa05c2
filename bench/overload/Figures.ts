/** The results of the section `overload`, as lines, tables and a chart. */
import type { Chart, Findings } from "../report/Report.ts"
import { whole } from "../report/Summary.ts"

type Errors = Readonly<Record<string, number>>

/** What callers achieve that wait for their answers. */
export interface Speed {
  readonly perSecond: number
  readonly meanMs: number
  readonly errors: Errors
}

/** Arrivals at one multiple of the capacity. */
export interface Stage {
  readonly factor: number
  readonly capacity: Speed
  /** This and the goodput are calls per second, in the second half of the stage. */
  readonly offered: number
  readonly goodput: number
  /** The share of all calls whose outcome is unknown. */
  readonly unknown: number
  readonly errors: Errors
  readonly bystanderMs: number
  readonly bystanderErrors: number
  readonly anonymousMiB: number
  /** Five seconds later; null if there was no overload. */
  readonly after: Speed | null
}

export interface RowResult {
  readonly row: string
  /** The quota and the duration, since rows of different runs are shown together. */
  readonly conditions: string
  readonly stages: Array<Stage>
  /** How the retries or the bursts went. */
  readonly outcomes: Array<string>
  readonly violations: Array<string>
}

export const formatErrors = (errors: Errors): string =>
  Object.entries(errors).map(([code, count]) => `${whole(count)} ${code}`).join(", ") || "none"

const listMisses = (stage: Stage): ReadonlyArray<string> => {
  const { after, capacity: { perSecond }, factor, goodput, offered } = stage
  const misses = {
    "load not reached": offered < 0.9 * factor * perSecond,
    goodput: goodput < (factor <= 3 ? 0.8 : 0.5) * perSecond,
    unknown: stage.unknown >= 0.01,
    bystander: stage.bystanderMs >= 1000 || stage.bystanderErrors > 0,
    recovery: after !== null && after.perSecond < 0.8 * perSecond
  }
  return Object.entries(misses).flatMap(([name, isMissed]) => isMissed ? name : [])
}

const columns = Object.entries<(stage: Stage) => string>({
  load: ({ capacity, factor }) => `${factor} × ${whole(capacity.perSecond)}/s`,
  offered: ({ capacity, offered }) => `${(offered / capacity.perSecond).toFixed(1)} (${whole(offered)}/s)`,
  goodput: ({ capacity, goodput }) => (goodput / capacity.perSecond).toFixed(2),
  unknown: (stage) => `${(100 * stage.unknown).toFixed(1)} %`,
  bystander: ({ bystanderErrors: n, bystanderMs }) => `${whole(bystanderMs)} ms${n > 0 ? `, ${n} failed` : ""}`,
  memory: ({ anonymousMiB }) => `${whole(anonymousMiB)} MiB`,
  "rate after": ({ after, capacity }) => after ? (after.perSecond / capacity.perSecond).toFixed(2) : "–",
  "latency after": ({ after, capacity }) => after?.perSecond ? (after.meanMs / capacity.meanMs).toFixed(2) : "–",
  missed: (stage) => listMisses(stage).join(", ") || "none",
  errors: ({ errors }) => formatErrors(errors)
})

export const formatStage = (stage: Stage): string => columns.map(([head, cell]) => `${head} ${cell(stage)}`).join(" | ")

/** A plot has seven colours. */
export const chartedRows: ReadonlyArray<string> = [
  ...["transactions", "sets", "lists", "lock"].map((load) => `client/${load}`),
  ...["sets", "lists", "lock"].map((load) => `etcd/${load}`)
]

export const makeChart = (results: ReadonlyArray<RowResult>, rows: ReadonlyArray<string>): Chart => ({
  file: "overload",
  title: "Calls that succeed in time, as a share of the capacity",
  x: { label: "offered load, as a multiple of the capacity", scale: "linear" },
  y: { label: "goodput", scale: "linear" },
  series: results.filter(({ row, stages }) => rows.includes(row) && stages.length > 0).map(({ row, stages }) => ({
    name: row.replace("client", "distkv").replace("/", ", "),
    points: stages.map(({ capacity: { perSecond }, goodput, offered }) => ({
      x: offered / perSecond,
      y: goodput / perSecond
    }))
  }))
})

export const conclude = (results: ReadonlyArray<RowResult>): Findings => ({
  notes: [
    "offered and goodput are multiples of the capacity, in the second half of a stage",
    "after: waiting callers five seconds after the overload, relative to before it",
    "embedded callers share their node's thread, memory and quota"
  ],
  tables: [{
    title: "Overload",
    heads: ["row", ...columns.map(([head]) => head)],
    rows: results.flatMap(({ row, stages }) => stages.map((stage) => [row, ...columns.map(([, cell]) => cell(stage))]))
  }, {
    title: "Checks",
    heads: ["row", "conditions", "violations", "retries or bursts"],
    rows: results.map(({ conditions, outcomes, row, violations }) => [
      row,
      conditions,
      violations.map((text) => text.split("\n")[0]).join("; ") || "none",
      outcomes.join("; ")
    ])
  }],
  charts: [makeChart(results, chartedRows)],
  raw: results
})
