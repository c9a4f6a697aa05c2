/** Draws the manual's chart: each way into distkv beside etcd, one bar for each load. */
import { maximum, minimum } from "@distkv/harness"
import { scaleLog } from "d3-scale"
import { listRatios } from "./Figures.ts"
import { ink, page, rule, text } from "./Plot.ts"
import type { Report } from "./Report.ts"
import { median } from "./Summary.ts"

interface Way {
  readonly title: string
  readonly section: string
  readonly contender: string
  readonly loads: Readonly<Record<string, string>>
}

const calls = {
  "64 writing": "writes, 64 callers",
  "256 writing": "writes, 256 callers",
  "64 reading": "reads, 64 callers",
  "256 reading": "reads, 256 callers"
}

const ways: ReadonlyArray<Way> = [
  { title: "The client", section: "client", contender: "client", loads: { ...calls, "1 locking": "locks, 1 caller" } },
  {
    title: "HTTP",
    section: "peers",
    contender: "http",
    loads: { "1 writing": "writes, 1 caller", "1 reading": "reads, 1 caller", ...calls }
  },
  {
    title: "HTTP, 64 callers",
    section: "values",
    contender: "http",
    loads: {
      "64 writing 4 KiB": "writes of 4 KiB",
      "64 writing 64 KiB": "writes of 64 KiB",
      "64 writing 256 KiB": "writes of 256 KiB"
    }
  },
  {
    title: "etcd's protocol",
    section: "etcd",
    contender: "distkv",
    loads: {
      "64 putting": "puts, 64 callers",
      "64 updating": "Kubernetes' txn, 64 callers",
      "64 getting": "gets, 64 callers",
      "pages": "pages of 100,000 keys",
      "1,000 seeing": "a write to 1,000 watchers",
      "1,000 resuming": "1,000 watchers resume",
      "lists": "ten lists of 200 MB"
    }
  }
]

const [width, top, rowHeight] = [760, 64, 20]
const ticks = [0.25, 0.5, 1, 2, 4, 8]
const x = scaleLog([0.2, 8], [220, width - 70]).clamp(true)

const drawLoad = (name: string, ratios: ReadonlyArray<number>, y: number): string => {
  const ratio = median(ratios)
  const [from, to] = [x(Math.min(1, ratio)), x(Math.max(1, ratio))]
  return [
    text(32, y + 4, name),
    `<rect x="${from.toFixed(1)}" y="${y - 7}" width="${(to - from).toFixed(1)}" height="14" fill="${
      ratio >= 1 ? "#56a4d6" : "#e8904a"
    }"/>`,
    rule(x(minimum(ratios)), y, x(maximum(ratios)), y, `stroke="${ink.text}"`),
    text(width - 16, y + 4, ratio.toFixed(2), `text-anchor="end"`)
  ].join("\n")
}

/** Loads without a result are left out. Null if there is none at all. */
export const drawOverview = (findReport: (section: string) => Report | undefined): string | null => {
  const rows = ways.flatMap(({ contender, loads, section, title }) => {
    const bars = Object.entries(loads).flatMap(([label, name]) => {
      const ratios = listRatios(findReport(section)?.raw, label, contender, "etcd")
      return ratios.length === 0 ? [] : [(y: number) => drawLoad(name, ratios, y)]
    })
    return bars.length === 0 ? [] : [(y: number) => text(16, y + 4, title, `font-weight="bold"`), ...bars]
  })
  if (rows.length === 0) return null
  const version = [...new Set(ways.flatMap(({ section }) => findReport(section)?.etcd ?? []))].join(", ")
  const bottom = top + rows.length * rowHeight
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${bottom + 24}" font-family="sans-serif"` +
    ` font-size="12" fill="${ink.text}">`,
    `<rect width="${width}" height="${bottom + 24}" rx="6" fill="${page}"/>`,
    text(16, 24, `Calls per second, as a multiple of etcd ${version} with its Go client`, `font-size="15"`),
    text(16, 42, "Bars are medians; lines span the rounds. To the left of 1, etcd is faster.", `fill="${ink.axis}"`),
    ...ticks.map((tick) =>
      rule(x(tick), top - 8, x(tick), bottom - 6, `stroke="${tick === 1 ? ink.axis : ink.grid}"`) +
      text(x(tick), bottom + 10, String(tick), `text-anchor="middle"`)
    ),
    ...rows.map((draw, i) => draw(top + i * rowHeight)),
    "</svg>\n"
  ].join("\n")
}
