/** The tables of the section `client`. */
import { maximum, minimum } from "@distkv/harness"
import { clientProcess } from "../clusters/Clients.ts"
import type { Measurement } from "../Rounds.ts"
import type { Table } from "./Report.ts"
import { median, millis, whole } from "./Summary.ts"

/** Processors in use during one round without calls. */
export interface IdleUse {
  readonly client: number
  readonly servers: number
}

/** Two clusters with a client each, at the same time. */
export interface WatchRound {
  readonly watches: number
  readonly plain: IdleUse
  readonly watched: IdleUse
}

const sumMicros = ({ cpuMicros }: Measurement, ofClient: boolean): number =>
  cpuMicros.filter(({ name }) => (name === clientProcess) === ofClient)
    .reduce((sum, { perOperation }) => sum + perOperation, 0)

const findClientMicros = (one: Measurement): number =>
  one.generatorMicros === undefined ? sumMicros(one, true) : one.generatorMicros / Math.max(1, one.operations)

const formatRow = (own: ReadonlyArray<Measurement>): ReadonlyArray<string> => {
  const rates = own.map(({ perSecond }) => perSecond)
  const errors = own.reduce((sum, one) => sum + one.errors, 0)
  return [
    own[0]?.label ?? "",
    own[0]?.contender ?? "",
    whole(median(rates)),
    `${whole(minimum(rates))}–${whole(maximum(rates))}`,
    millis(median(own.map(({ latency }) => latency.p50))),
    millis(median(own.map(({ latency }) => latency.p99))),
    median(own.map(findClientMicros)).toFixed(1),
    median(own.map((one) => sumMicros(one, false))).toFixed(1),
    errors === 0 ? "" : whole(errors)
  ]
}

export const makeCallTable = (measurements: ReadonlyArray<Measurement>): Table => ({
  title: "Calls, and processor time for each",
  heads: ["callers", "", "calls/s", "min–max", "p50 ms", "p99", "client µs", "servers µs", "errors"],
  rows: [...Map.groupBy(measurements, ({ contender, label }) => `${label}/${contender}`).values()].map(formatRow)
})

export const makeWatchTable = (rounds: ReadonlyArray<WatchRound>): Table => ({
  title: "Processors in use without calls",
  heads: ["idle watches", "client", "servers"],
  rows: rounds.length === 0 ? [] : (["plain", "watched"] as const).map((side) => [
    whole(side === "plain" ? 0 : rounds[0]?.watches ?? 0),
    median(rounds.map((round) => round[side].client)).toFixed(3),
    median(rounds.map((round) => round[side].servers)).toFixed(3)
  ])
})
