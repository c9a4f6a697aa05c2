/** The meter's tables for one result, or for one beside an earlier one. */
import type { Table } from "../report/Report.ts"
import { computeCost, type Costs, events, redisThread, type Result, type RowCounts } from "./Counts.ts"
import type { RowName } from "./Rows.ts"

/** A row whose cost has grown by more than this factor is a regression. */
export const maxRatio = 1.03

export interface Compared {
  readonly name: RowName
  readonly now: RowCounts
  readonly before: RowCounts | undefined
}

export const needRow = ({ rows, subject }: Result, name: RowName): RowCounts => {
  const row = rows[name]
  if (row === undefined) {
    throw new Error(`the result of ${subject} has no row ${name}, only ${Object.keys(rows).join()}`)
  }
  return row
}

export const isRegression = ({ before, now }: Compared): boolean =>
  before !== undefined && computeCost(now) > maxRatio * computeCost(before)

const format = (value: number): string => value < 100 ? value.toFixed(1) : Math.round(value).toLocaleString("en-US")

const columns: ReadonlyArray<(row: RowCounts) => number> = [
  computeCost,
  ...[...events, "polls" as const].map((name) => (row: RowCounts) => row[name])
]

export const tabulateTotals = (title: string, rows: ReadonlyArray<Compared>): Table => ({
  title,
  heads: ["row", "cost", "instructions", "cold lines of code", "of data", "system calls", "polls"],
  rows: rows.map(({ before, name, now }) => [
    name,
    ...columns.map((read) => format(read(now)) + (before ? ` ×${(read(now) / read(before)).toFixed(3)}` : ""))
  ])
})

const views = [
  { title: "file", costs: "sources", hasFunctions: false },
  { title: "function", costs: "sources", hasFunctions: true },
  { title: "kind of machine code", costs: "kinds", hasFunctions: false },
  { title: "native function", costs: "kinds", hasFunctions: true }
] as const

const sumBy = (costs: Costs, label: (key: string) => string): ReadonlyMap<string, number> => {
  const sums = new Map<string, number>()
  for (const [key, cost] of Object.entries(costs)) sums.set(label(key), (sums.get(label(key)) ?? 0) + cost)
  return sums
}

/** The `top` entries of each view: those that changed most, or without an earlier result those that cost most. */
export const tabulateTop = ({ before, name, now }: Compared, top: number): ReadonlyArray<Table> => {
  // If one side cannot name the files of Redis' thread, each of them would seem new.
  const isThreadWhole = [now, before].some((row) => row?.sources[`${redisThread}\t`] !== undefined)
  return views.map(({ costs, hasFunctions, title }) => {
    const label = (key: string): string => {
      if (isThreadWhole && key.startsWith(redisThread)) return redisThread
      const [group = "", member = ""] = key.split("\t")
      return hasFunctions ? `${group}: ${member || "(no name)"}` : group
    }
    const [own, earlier] = [sumBy(now[costs], label), sumBy(before?.[costs] ?? {}, label)]
    const entries = Array.from(new Set([...own.keys(), ...earlier.keys()]), (key) => {
      const cost = own.get(key) ?? 0
      return { key, cost, change: cost - (earlier.get(key) ?? 0) }
    })
    const total = computeCost(before ?? now)
    return {
      title: `${name}: the largest ${before ? "changes" : "costs"} by ${title}`,
      heads: [title, "cost", ...before ? ["change"] : [], "% of the row"],
      rows: entries.toSorted((a, b) => Math.abs(b.change) - Math.abs(a.change)).slice(0, top).map((entry) => {
        const figures = [entry.cost, ...before ? [entry.change] : [], 100 * entry.change / total]
        return [entry.key, ...figures.map((figure) => figure.toFixed(2))]
      })
    }
  })
}
