/** The mean of ratios from independent rounds, with its confidence interval. */

export interface Interval {
  readonly mean: number
  /** The ends of the 95 % confidence interval; not a number for a single round. */
  readonly low: number
  readonly high: number
}

/** Student's t for 95 %, by degrees of freedom. For more, the last one gives a slightly wider interval. */
const tValues = [Number.NaN, 12.71, 4.3, 3.18, 2.78, 2.57, 2.45, 2.36, 2.31, 2.26, 2.23, 2.2, 2.18, 2.16, 2.14, 2.13]

const sum = (values: ReadonlyArray<number>): number => values.reduce((total, value) => total + value, 0)

export const computeInterval = (ratios: ReadonlyArray<number>): Interval => {
  const logs = ratios.map(Math.log)
  const mean = sum(logs) / logs.length
  const variance = sum(logs.map((log) => (log - mean) ** 2)) / (logs.length - 1)
  const t = tValues[Math.min(logs.length, tValues.length) - 1] ?? Number.NaN
  const margin = t * Math.sqrt(variance / logs.length)
  return { mean: Math.exp(mean), low: Math.exp(mean - margin), high: Math.exp(mean + margin) }
}
