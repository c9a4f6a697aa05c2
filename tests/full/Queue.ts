/** Chooses which parts run, and in which order. */
import { hash, randomInt } from "node:crypto"
import type { Part } from "./Parts.ts"
import { readRecord, type Run, updateRecord } from "./Record.ts"

/** Parts that never ran come first. Their hashes mix the subjects. */
const sortByAge = (parts: ReadonlyArray<Part>, runs: ReadonlyMap<string, Run>): ReadonlyArray<Part> => {
  const rank = ({ name }: Part): string => `${runs.get(name)?.endedAt ?? ""} ${hash("sha1", name)}`
  return parts.toSorted((a, b) => rank(a) < rank(b) ? -1 : 1)
}

/**
 * Yields the failed parts for half of the time, and then those that ran longest ago. A part starts only if its last
 * duration fits into the remaining time. The oldest one is exempt from that, or a long part might never get its turn.
 */
export function* chooseParts(
  parts: ReadonlyArray<Part>,
  runs: ReadonlyMap<string, Run>,
  seconds: number
): Generator<Part> {
  const began = performance.now()
  const fits = ({ minutes = 0, name }: Part, limit: number): boolean =>
    (performance.now() - began) / 1000 + (runs.get(name)?.seconds ?? 60 * minutes) <= limit
  const others: Array<Part> = []
  for (const part of sortByAge(parts, runs)) {
    if (runs.get(part.name)?.result === "failed" && fits(part, seconds / 2)) yield part
    else others.push(part)
  }
  for (const [i, part] of others.entries()) if (i === 0 || fits(part, seconds)) yield part
}

export interface QueueOptions {
  readonly recordFile: string
  readonly commit: string
  readonly seconds: number
  readonly runPart: (part: Part, seed: number) => Promise<Run["result"]>
}

/** Records each part when it has ended, so an interrupted one stays due. Returns the runs of this call. */
export const runQueue = async (
  parts: ReadonlyArray<Part>,
  { commit, recordFile, runPart, seconds }: QueueOptions
): Promise<ReadonlyMap<string, Run>> => {
  const before = readRecord(recordFile)
  const done = new Map<string, Run>()
  for (const part of chooseParts(parts, before, seconds)) {
    const last = before.get(part.name)
    // With fresh seeds, a failed part could pass although its bug is still there.
    const seed = last?.result === "failed" ? last.seed : randomInt(1_000_000, 1_000_000_000)
    const began = performance.now()
    const result = await runPart(part, seed)
    const took = Math.round((performance.now() - began) / 1000)
    const run = { result, commit, endedAt: new Date().toISOString(), seconds: took, seed }
    updateRecord(recordFile, (runs) => runs.set(part.name, run))
    done.set(part.name, run)
  }
  return done
}
