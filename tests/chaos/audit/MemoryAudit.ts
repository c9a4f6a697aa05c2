/**
 * Checks that the memory of nodes levels off. Each node is sampled after every round, when the store has about the
 * same size again. Two kinds of growth are judged separately:
 *
 * - With the age of the cluster, across restarts. This shows in the rounds with kills.
 * - With the age of a process. Kills hide such a leak, so the last third of the rounds has none.
 */
import { maximum, minimum } from "@distkv/harness"
import { atMost, type Figure } from "../run/Report.ts"

export interface MemorySample {
  readonly node: string
  readonly pid: number
  /** False in a round without kills. */
  readonly hadKills: boolean
  /** Objects and buffers after a full garbage collection. */
  readonly liveMiB: number
  /** Resident memory that no file backs. It includes native allocations, and free space in the heap. */
  readonly anonymousMiB: number
}

/** The fewest samples that give a trend. */
const minSamples = 4

/** A run needs this many rounds to have enough of both kinds. */
export const minRounds = 3 * minSamples

const limits = [["live", "liveMiB", 16], ["anonymous", "anonymousMiB", 64]] as const

/** The number of rounds without kills at the end of a run. */
export const countRoundsWithoutKills = (rounds: number): number => rounds < minRounds ? 0 : Math.floor(rounds / 3)

/** The amount by which all of the last third lie above all of the first third. Single peaks do not count. */
export const measureGrowth = (values: ReadonlyArray<number>): number => {
  const third = Math.ceil(values.length / 3)
  return Math.max(0, minimum(values.slice(-third)) - maximum(values.slice(0, third)))
}

/** The growth of the worst node, and the checks for which there were too few samples. */
export const auditMemory = (
  samples: ReadonlyArray<MemorySample>
): { readonly figures: ReadonlyArray<Figure>; readonly skipped: ReadonlyArray<string> } => {
  const trends = [
    ["across restarts", Map.groupBy(samples.filter(({ hadKills }) => hadKills), ({ node }) => node)],
    ["within a process", Map.groupBy(samples.filter(({ hadKills }) => !hadKills), ({ node, pid }) => `${node} ${pid}`)]
  ] as const
  const figures: Array<Figure> = []
  const skipped: Array<string> = []
  for (const [trend, groups] of trends) {
    const series = [...groups.values()].filter(({ length }) => length >= minSamples)
    if (series.length === 0) {
      skipped.push(`memory growth ${trend}: too few samples (a run of ${minRounds} rounds with all faults has enough)`)
      continue
    }
    for (const [name, field, limit] of limits) {
      const growth = maximum(series.map((one) => measureGrowth(one.map((sample) => sample[field]))))
      figures.push(atMost(`${name} memory growth ${trend}`, growth, limit, "MiB"))
    }
  }
  return { figures, skipped }
}

/** One round's samples as text. */
export const formatMemory = (samples: ReadonlyArray<MemorySample>): string =>
  samples.map(({ anonymousMiB, liveMiB, node }) => `${node} ${liveMiB.toFixed(1)}/${anonymousMiB.toFixed(0)}`)
    .join(", ")
