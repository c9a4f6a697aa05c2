/** Latencies in a histogram of fixed size, so that the cost of measuring does not grow with the duration. */
import { build, decodeFromCompressedBase64, type Histogram } from "hdr-histogram-js"
import type { Latency } from "../Contender.ts"

const maxMicros = 60_000_000

/** Microseconds up to a minute, with three significant digits. */
export const histogram = (): Histogram =>
  build({ lowestDiscernibleValue: 1, highestTrackableValue: maxMicros, numberOfSignificantValueDigits: 3 })

/** Records a time in milliseconds, capped at a minute. */
export const record = (micros: Histogram, ms: number): void =>
  micros.recordValue(Math.min(maxMicros, Math.max(1, Math.round(ms * 1000))))

export const summarizeLatency = (micros: Histogram): Latency => {
  const at = (percentile: number) => micros.getValueAtPercentile(percentile) / 1000
  return { p50: at(50), p90: at(90), p99: at(99), p999: at(99.9), max: micros.maxValue / 1000 }
}

/** Merges the histograms of several processes. */
export const mergeHistograms = (encoded: ReadonlyArray<string>): Histogram => {
  const all = histogram()
  for (const one of encoded) all.add(decodeFromCompressedBase64(one))
  return all
}
