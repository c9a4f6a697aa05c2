/** The rows and measurements of the section `ordinary`, and the figures that follow from them. */
import type { Latency } from "../Contender.ts"
import type { Found } from "../report/Figures.ts"
import { summarizeRounds } from "./Turns.ts"

/**
 * The rows, by their names for `--rows`. `rate` counts the calls or jobs for a second of a turn, `warm` those of the
 * warm-up, and `most` is the target for the ratio to Redis. The limiters are last, because their keys expire later.
 */
export const ordinaryRows = {
  sets: { label: "50 sets a second", rate: 50, warm: 3000, most: 6 },
  gets: { label: "200 gets a second", rate: 200, warm: 3000, most: 3.5 },
  stale: { label: "200 stale gets a second", rate: 200, warm: 3000, most: null },
  jobs: { label: "30 jobs a second", rate: 30, warm: 900, most: 3 },
  idle: { label: "an idle second, with five queues and a schedule", rate: 1, warm: 0, most: 8 },
  backlog: { label: "a backlog of jobs", rate: 700, warm: 4500, most: 2.5 },
  hits: { label: "200 hits of a limiter a second", rate: 200, warm: 1500, most: null },
  inexact: { label: "200 hits a second with exact: false", rate: 200, warm: 3000, most: 2 }
} as const
export type OrdinaryRow = keyof typeof ordinaryRows

/** The names for `--only`. */
export const allSides = ["distkv", "threadless", "protocol", "release", "redis"] as const
export type SideName = typeof allSides[number]

/** One side in one row. The amounts are for one call, job or idle second. */
export interface Costs {
  readonly row: OrdinaryRow
  readonly side: SideName
  /** By round. */
  readonly micros: ReadonlyArray<number>
  readonly packets: ReadonlyArray<number>
  readonly diskBytes: number
  readonly latency: Latency | null
}

const findCosts = (raw: unknown, row: string, side: SideName): Costs | undefined =>
  (raw as ReadonlyArray<Costs>).find((one) => one.row === row && one.side === side)

export const findCostRatio = (row: string, side: SideName, rival: SideName) => (raw: unknown): Found | undefined => {
  const [own, other] = [findCosts(raw, row, side), findCosts(raw, row, rival)]
  return own && other && summarizeRounds(own.micros.map((micros, round) => micros / other.micros[round]!))
}

export const findIdlePackets = (raw: unknown): Found | undefined =>
  summarizeRounds(findCosts(raw, "idle", "distkv")?.packets ?? [])

export const findSetKilobytes = (raw: unknown): Found | undefined => {
  const costs = findCosts(raw, "sets", "distkv")
  return costs && summarizeRounds(costs.micros.map(() => costs.diskBytes / 1000))
}
