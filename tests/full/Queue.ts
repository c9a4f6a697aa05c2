/** Runs as much of a round as fits into the time, and records it. */
import { randomInt } from "node:crypto"
import type { Part } from "./Parts.ts"
import { readRecord, type Run, updateRecord } from "./Record.ts"
import { compareText, estimateSeconds, type History, planRound, type Turn } from "./Round.ts"
import type { Variant } from "./Variants.ts"

/**
 * Yields the variants that go ahead for half of the time, and then those whose part ran longest ago. A variant starts
 * only if it fits into the remaining time. The oldest is exempt from that, or a long one might never get its turn.
 */
function* chooseVariants(round: ReadonlyArray<Turn>, runs: History["runs"], seconds: number): Generator<Variant> {
  const began = performance.now()
  const fits = (variant: Variant, limit: number): boolean =>
    (performance.now() - began) / 1000 + estimateSeconds(variant, runs) <= limit
  const others: Array<Turn> = []
  for (const turn of round) {
    if (turn.reason !== "oldest" && fits(turn.variant, seconds / 2)) yield turn.variant
    else others.push(turn)
  }
  others.sort((a, b) => compareText(a.since, b.since))
  for (const [i, { variant }] of others.entries()) if (i === 0 || fits(variant, seconds)) yield variant
}

export type Outcome = Pick<Run, "result" | "cpuSeconds">

export interface QueueOptions extends Pick<History, "hasChanged"> {
  readonly recordFile: string
  readonly commit: string
  readonly seconds: number
  readonly runVariant: (variant: Variant, seed: number) => Promise<Outcome>
}

/** Records each variant when it has ended, so an interrupted one stays due. Returns the runs of this call. */
export const runQueue = async (
  parts: ReadonlyArray<Part>,
  { commit, hasChanged, recordFile, runVariant, seconds }: QueueOptions
): Promise<ReadonlyMap<string, Run>> => {
  const before = readRecord(recordFile)
  const done = new Map<string, Run>()
  for (const variant of chooseVariants(planRound(parts, { runs: before, hasChanged }), before, seconds)) {
    const { name } = variant
    const last = before.get(name)
    // With fresh seeds, a failed variant could pass although its bug is still there.
    const seed = last?.result === "failed" ? last.seed : randomInt(1_000_000, 1_000_000_000)
    const began = performance.now()
    const outcome = await runVariant(variant, seed)
    const took = Math.round((performance.now() - began) / 1000)
    updateRecord(recordFile, (runs) => {
      const failures = (runs.get(name)?.failures ?? 0) + Number(outcome.result === "failed")
      const run = { ...outcome, commit, endedAt: new Date().toISOString(), seconds: took, failures, seed }
      runs.set(name, run)
      done.set(name, run)
    })
  }
  return done
}
