/** The rows of the section `indexes`. Each divides one time by another, in every round. */
import type { Found } from "./Figures.ts"
import { computeInterval } from "./Interval.ts"
import { median } from "./Summary.ts"

export const indexRows = {
  single: { label: "CPU time of a write with two indexes / handwritten, one caller", most: 1 },
  concurrent: { label: "CPU time of a write with two indexes / handwritten, 64 callers", most: 1 },
  page: { label: "time of a page of 20, large store / a thousand records", most: 2 }
} as const

export type IndexRounds = Readonly<
  Record<keyof typeof indexRows, Array<{ readonly own: number; readonly rival: number }>>
>

export const findIndexRatio = (row: string) => (raw: unknown): Found | undefined => {
  const ratios = (raw as Partial<IndexRounds>)[row as keyof IndexRounds]?.map(({ own, rival }) => own / rival) ?? []
  if (ratios.length === 0) return undefined
  const { high, low } = computeInterval(ratios)
  const found = { value: median(ratios), rounds: ratios.length, errors: 0 }
  return ratios.length === 1 ? found : { ...found, detail: `${low.toFixed(2)} to ${high.toFixed(2)}` }
}
