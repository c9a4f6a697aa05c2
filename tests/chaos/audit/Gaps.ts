/** The periods in which no client's write is acknowledged. */
import type { Call } from "../workloads/Protocol.ts"

export const isWrite = ({ input }: Call): boolean => input.op !== "get"

/**
 * The milliseconds between consecutive acknowledgements in a window of monotonic microseconds. The ends of the window
 * count as acknowledgements, so there is at least one gap.
 */
export const gapsBetweenWrites = (calls: ReadonlyArray<Call>, from: number, to: number): ReadonlyArray<number> => {
  const times = calls.filter((call) => isWrite(call) && call.outcome._tag === "Answered")
    .map(({ returned }) => returned).filter((at) => at >= from && at <= to).sort((a, b) => a - b)
  return [...times, to].map((at, i) => (at - (times[i - 1] ?? from)) / 1000)
}
