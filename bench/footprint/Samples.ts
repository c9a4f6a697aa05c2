/** The figures of the section `footprint` that are no rates of calls. */
import type { Found } from "../report/Figures.ts"
import type { Table } from "../report/Report.ts"
import { median } from "../report/Summary.ts"
import { release } from "./Installs.ts"

/** The targets for a start: its rival, and the highest ratios of processor time and memory. */
export const startRatios: ReadonlyArray<readonly [contender: string, rival: string, cpu: number, memory: number]> = [
  ["connect", "ioredis", 1.5, 1],
  ["open", `open, ${release}`, 0.4, 0.45],
  ["thread", `thread, ${release}`, 0.35, 0.4]
]

export const units = {
  cpu: "processor time to the first write, ms",
  memory: "resident memory above bare Node, MiB",
  idleCpu: "idle, % of a processor",
  idleMemory: "idle, resident memory above bare Node, MiB",
  size: "installed, MB"
} as const

export type Figure = keyof typeof units

export interface Sample {
  readonly figure: Figure
  readonly contender: string
  readonly round: number
  readonly value: number
}

const select = (raw: unknown, figure: Figure, contender: string): ReadonlyArray<Sample> =>
  (raw as { readonly samples: ReadonlyArray<Sample> }).samples
    .filter((one) => one.figure === figure && one.contender === contender)

/** The median of the ratios within a round. */
export const findSampleRatio =
  (figure: Figure, contender: string, rival: string) => (raw: unknown): Found | undefined => {
    const rivals = select(raw, figure, rival)
    const ratios = select(raw, figure, contender).flatMap((own) =>
      rivals.filter(({ round }) => round === own.round).map(({ value }) => own.value / value)
    )
    return ratios.length === 0 ? undefined : { value: median(ratios), rounds: ratios.length, errors: 0 }
  }

/** A size is exact, and needs no rounds. */
export const findSize = (contender: string) => (raw: unknown): Found | undefined =>
  select(raw, "size", contender).map(({ value }) => ({ value, rounds: Number.POSITIVE_INFINITY, errors: 0 }))[0]

/** The medians of some figures, with a row for each contender that has them. */
export const makeSampleTable = (
  title: string,
  figures: ReadonlyArray<Figure>,
  samples: ReadonlyArray<Sample>
): Table => ({
  title,
  heads: ["", ...figures.map((figure) => units[figure])],
  rows: [...new Set(samples.filter(({ figure }) => figures.includes(figure)).map(({ contender }) => contender))]
    .map((contender) => [
      contender,
      ...figures.map((figure) =>
        median(select({ samples }, figure, contender).map(({ value }) => value)).toFixed(figure === "idleCpu" ? 2 : 1)
      )
    ])
})
