/** Extracts single figures from the results of sections. A ratio is the median of the ratios of all rounds. */
import { maximum } from "@distkv/harness"
import type { Measurement } from "../Rounds.ts"
import type { HistorySize } from "../sections/history.ts"
import type { WatchRound } from "./ClientTables.ts"
import { computeInterval } from "./Interval.ts"
import { median, millis, whole } from "./Summary.ts"

export interface Found {
  readonly value: number
  /** Shown after the value. */
  readonly detail?: string
  /** The number of rounds behind the value. */
  readonly rounds: number
  /** Calls that failed while it was measured. */
  readonly errors: number
}

type Pick = (measurement: Measurement) => number

/** Calls per second. */
export const rate: Pick = ({ perSecond }) => perSecond
const p99: Pick = ({ latency }) => latency.p99

const selectMeasurements = (raw: unknown, label: string, contender: string): ReadonlyArray<Measurement> => {
  const all: unknown = typeof raw === "object" && raw !== null && "measurements" in raw ? raw.measurements : raw
  return Array.isArray(all)
    ? (all as ReadonlyArray<Measurement>).filter((one) => one.label === label && one.contender === contender)
    : []
}

const countErrors = (measurements: ReadonlyArray<Measurement>) =>
  measurements.reduce((sum, { errors }) => sum + errors, 0)

/** The median of one figure over the rounds. */
export const findMedian = (label: string, contender: string, pick: Pick) => (raw: unknown): Found | undefined => {
  const own = selectMeasurements(raw, label, contender)
  return own.length === 0
    ? undefined
    : { value: median(own.map(pick)), rounds: own.length, errors: countErrors(own) }
}

const pairByRound = (raw: unknown, label: string, contender: string, rival: string) => {
  const rivals = selectMeasurements(raw, label, rival)
  return selectMeasurements(raw, label, contender).flatMap((own) => {
    const other = rivals.find(({ round }) => round === own.round)
    return other === undefined ? [] : [[own, other] as const]
  })
}

/** A contender's figure divided by its rival's. */
export const findRatio =
  (label: string, contender: string, rival: string, pick = rate) => (raw: unknown): Found | undefined => {
    const pairs = pairByRound(raw, label, contender, rival)
    return pairs.length === 0
      ? undefined
      : {
        value: median(pairs.map(([own, other]) => pick(own) / pick(other))),
        rounds: pairs.length,
        errors: countErrors(pairs.flat())
      }
  }

/** The ratio of the rates in each round. */
export const listRatios = (raw: unknown, label: string, contender: string, rival: string): ReadonlyArray<number> =>
  pairByRound(raw, label, contender, rival).map(([own, other]) => rate(own) / rate(other))

/** The same as `findRatio` for rates, with the 95 % confidence interval as the detail. */
export const findRatioWithInterval =
  (label: string, contender: string, rival: string) => (raw: unknown): Found | undefined => {
    const found = findRatio(label, contender, rival)(raw)
    if (found === undefined || found.rounds === 1) return found
    const { high, low } = computeInterval(listRatios(raw, label, contender, rival))
    return { ...found, detail: `${low.toFixed(2)} to ${high.toFixed(2)}` }
  }

/** The processors that a client's idle watches take, in the client and all servers. */
export const findWatchCost = (raw: unknown): Found | undefined => {
  const { watchRounds = [] } = raw as { readonly watchRounds?: ReadonlyArray<WatchRound> }
  const costs = watchRounds.map(({ plain, watched }) => watched.client + watched.servers - plain.client - plain.servers)
  if (costs.length === 0) return undefined
  const detail = `${whole(watchRounds[0]?.watches ?? 0)} watches; highest ${maximum(costs).toFixed(3)}`
  return { value: median(costs), rounds: costs.length, errors: 0, detail }
}

/** The 99th percentile divided by the rival's, with both values as the detail. */
export const findLatencyRatio =
  (label: string, contender: string, rival: string) => (raw: unknown): Found | undefined => {
    const found = findRatio(label, contender, rival, p99)(raw)
    if (found === undefined) return undefined
    const [own, other] = [contender, rival].map((name) => median(selectMeasurements(raw, label, name).map(p99)))
    return {
      ...found,
      detail: `${millis(own ?? Number.NaN)} / ${millis(other ?? Number.NaN)} ms`
    }
  }

/** Microseconds of processor time per call: the leader's, or the mean of the others. */
export const cpuTime = (whose: "leader" | "follower"): Pick => ({ cpuMicros }) => {
  const [leader, ...followers] = cpuMicros.map(({ perOperation }) => perOperation)
  const sum = followers.reduce((total, micros) => total + micros, 0)
  return (whose === "leader" ? leader : sum / followers.length) ?? Number.NaN
}

/** The resident memory of a node without data, in MB. */
export const findIdleMemory = (raw: unknown): Found | undefined => {
  const { idles = [] } = raw as {
    readonly idles?: ReadonlyArray<{ readonly cluster: string; readonly residentMb: number }>
  }
  const own = idles.filter(({ cluster }) => cluster === "http").map(({ residentMb }) => residentMb)
  return own.length === 0 ? undefined : { value: median(own), rounds: own.length, errors: 0 }
}

/** The largest state file while the history was at its limit, in MiB. */
export const findStateFileSize = (keysPerRevision: number) => (raw: unknown): Found | undefined => {
  const { sizes = [] } = raw as { readonly sizes?: ReadonlyArray<HistorySize> }
  const files = sizes.filter((size) => size.keysPerRevision === keysPerRevision).map(({ fileMib }) => fileMib)
  return files.length === 0 ? undefined : { value: maximum(files), rounds: files.length, errors: 0 }
}

/** The result of `growth` for one size of the data. */
interface SizeResult {
  readonly name: string
  readonly keys: number
  readonly when: string
  readonly weights: ReadonlyArray<{ readonly residentMb: number }>
}

/** The memory of a node with a million keys relative to etcd's: after writing them, or after the load. */
export const memoryAtMillion = (state: "filled" | "used") => (raw: unknown): Found | undefined => {
  const { sizes = [] } = raw as { readonly sizes?: ReadonlyArray<SizeResult> }
  const of = (wanted: string) =>
    sizes.filter(({ keys, name, when }) => keys === 1_000_000 && name === wanted && when === state)
      .flatMap(({ weights }) => weights.map(({ residentMb }) => residentMb))
  const [own, theirs] = [of("http"), of("etcd")]
  if (own.length === 0 || theirs.length === 0) return undefined
  const value = median(own) / median(theirs)
  const detail = `${whole(median(own))} / ${whole(median(theirs))} MB`
  return { value, rounds: own.length, errors: 0, detail }
}

/** The run time of `distkv status`, in milliseconds. */
export const findStartUpTime = (raw: unknown): Found | undefined => {
  const { starts = [] } = raw as {
    readonly starts?: ReadonlyArray<{ readonly name: string; readonly ms: ReadonlyArray<number> }>
  }
  const own = starts.find(({ name }) => name === "distkv status")?.ms ?? []
  return own.length === 0 ? undefined : { value: median(own), rounds: own.length, errors: 0 }
}
