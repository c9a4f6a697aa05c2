/** Draws charts as SVG with d3, without a browser. */
import { maximum, minimum } from "@distkv/harness"
import { scaleLinear, scaleLog } from "d3-scale"
import { line } from "d3-shape"
import type { Chart, Series } from "./Report.ts"

const width = 760
const height = 400
const margin = { top: 56, right: 170, bottom: 56, left: 64 }
const area = { left: margin.left, right: width - margin.right, top: margin.top, bottom: height - margin.bottom }
/** Between the area's edges and the first and last point. */
const inset = 14

/** Each series also has its own dash pattern, so that charts work without colour. */
const colours = ["#0072b2", "#d55e00", "#009e73", "#cc79a7", "#b07d00", "#3a9bd1", "#555555"]
const dashes = ["", "6 3", "2 3", "8 3 2 3", "12 4", "4 2", "1 2"]

/** An opaque background keeps the chart readable on light and dark pages. */
export const page = "#ffffff"
export const ink = { text: "#222222", axis: "#555555", grid: "#e2e2e2" }

type Position = (value: number) => number

interface Axis {
  readonly at: Position
  readonly ticks: ReadonlyArray<number>
}

/** Up to this many values, such as numbers of clients, are used as the ticks. */
const fewValues = 8

/** The shortest run of 1, 2, 5, 10, … that covers both bounds, which must be positive. */
const stepsBetween = (min: number, max: number): ReadonlyArray<number> => {
  const first = Math.floor(Math.log10(min))
  const decades = Array.from({ length: Math.ceil(Math.log10(max)) - first + 1 }, (_, i) => first + i)
  const steps = decades.flatMap((power) => [1, 2, 5].map((digit) => Number(`${digit}e${power}`)))
  const [from, to] = [steps.findLastIndex((step) => step <= min), steps.findIndex((step) => step >= max)]
  return steps.slice(from, to + 1)
}

const makeXAxis = ({ scale }: Chart["x"], values: ReadonlyArray<number>): Axis => {
  const [min, max] = [minimum(values), maximum(values)]
  const range = [area.left + inset, area.right - inset]
  const own = [...new Set(values)].sort((a, b) => a - b)
  const isFew = own.length <= fewValues
  if (scale === "log") {
    const at = scaleLog([min, Math.max(max, min * 1.01)], range)
    return { at, ticks: isFew ? own : stepsBetween(min, max).filter((step) => step >= min && step <= max) }
  }
  const at = scaleLinear([isFew ? min : 0, max === min ? max + 1 : max], range)
  return { at, ticks: isFew ? own : at.ticks(fewValues) }
}

const makeYAxis = ({ scale }: Chart["y"], values: ReadonlyArray<number>): Axis => {
  const [min, max] = [minimum(values), maximum(values)]
  const range = [area.bottom, area.top]
  if (scale === "linear") {
    const at = scaleLinear([0, max * 1.05], range).nice(6)
    return { at, ticks: at.ticks(6) }
  }
  // Whole decades would leave most of the area empty.
  const ticks = stepsBetween(min, max)
  return { at: scaleLog([ticks[0] ?? min, ticks.at(-1) ?? max], range), ticks }
}

const formatTick = (value: number): string => {
  if (value >= 1e6) return `${Number((value / 1e6).toPrecision(3))} M`
  if (value >= 1e3) return `${Number((value / 1e3).toPrecision(3))} k`
  return String(Number(value.toPrecision(3)))
}

const escape = (text: string): string => text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;")

export const text = (x: number, y: number, content: string, attributes = ""): string =>
  `<text x="${x.toFixed(1)}" y="${y.toFixed(1)}" ${attributes}>${escape(content)}</text>`

export const rule = (x1: number, y1: number, x2: number, y2: number, attributes: string): string =>
  `<line x1="${x1.toFixed(1)}" y1="${y1.toFixed(1)}" x2="${x2.toFixed(1)}" y2="${y2.toFixed(1)}" ${attributes}/>`

/** Shifts each series slightly, so that bars at the same value do not overlap. */
const offset = (i: number, of: number) => (i - (of - 1) / 2) * 2.5

const drawSeries = ({ name, points }: Series, i: number, shift: number, x: Position, y: Position): string => {
  const colour = colours[i % colours.length] ?? ""
  const path = line<Series["points"][number]>().x((point) => Math.round((x(point.x) + shift) * 10) / 10)
    .y((point) => Math.round(y(point.y) * 10) / 10)([...points])
  const dash = dashes[i % dashes.length]
  const spread = points.map(({ high, low, x: at }) =>
    low === undefined || high === undefined
      ? ""
      : rule(x(at) + shift, y(low), x(at) + shift, y(high), `stroke="${colour}" stroke-width="1.5" opacity="0.5"`)
  )
  const dots = points.length > 3 * fewValues ?
    [] :
    points.map((point) =>
      `<circle cx="${(x(point.x) + shift).toFixed(1)}" cy="${y(point.y).toFixed(1)}" r="3.5" fill="${colour}"/>`
    )
  const legend = area.top + 10 + i * 22
  const left = area.right + 16
  return [
    `<path d="${path ?? ""}" fill="none" stroke="${colour}" stroke-width="2" stroke-dasharray="${dash}"/>`,
    ...spread,
    ...dots,
    rule(left, legend - 4, left + 26, legend - 4, `stroke="${colour}" stroke-width="2" stroke-dasharray="${dash}"`),
    `<circle cx="${left + 13}" cy="${legend - 4}" r="3.5" fill="${colour}"/>`,
    text(left + 33, legend, name)
  ].join("\n")
}

/** Renders a chart. The bar through a point spans the minimum and maximum of the rounds. */
export const plot = (chart: Chart): string => {
  const points = chart.series.flatMap((series) => series.points)
  const xAxis = makeXAxis(chart.x, points.map(({ x }) => x))
  const yAxis = makeYAxis(chart.y, points.flatMap(({ high, low, y }) => [low ?? y, high ?? y]))
  const parts = [
    text(area.left, 22, chart.title, `font-size="15" font-weight="bold"`),
    text(area.left - 8, area.top - 16, chart.y.label, `text-anchor="end"`),
    ...yAxis.ticks.map((tick) =>
      rule(area.left, yAxis.at(tick), area.right, yAxis.at(tick), `stroke="${ink.grid}"`) +
      text(area.left - 8, yAxis.at(tick) + 4, formatTick(tick), `text-anchor="end"`)
    ),
    ...xAxis.ticks.map((tick) =>
      rule(xAxis.at(tick), area.bottom, xAxis.at(tick), area.bottom + 5, `stroke="${ink.axis}"`) +
      text(xAxis.at(tick), area.bottom + 19, formatTick(tick), `text-anchor="middle"`)
    ),
    rule(area.left, area.bottom, area.right, area.bottom, `stroke="${ink.axis}"`),
    text((area.left + area.right) / 2, height - 14, chart.x.label, `text-anchor="middle"`),
    ...chart.series.map((series, i) => drawSeries(series, i, offset(i, chart.series.length), xAxis.at, yAxis.at))
  ]
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" font-family="sans-serif" font-size="12"` +
    ` fill="${ink.text}">`,
    `<rect width="${width}" height="${height}" rx="6" fill="${page}"/>`,
    ...parts,
    "</svg>\n"
  ].join("\n")
}
