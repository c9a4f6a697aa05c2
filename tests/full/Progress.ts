/** Runs parts in turn, and remembers in a folder which have passed. */
import { randomInt } from "node:crypto"
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import type { Part } from "./Parts.ts"

export interface Verdict {
  readonly name: string
  readonly result: "passed" | "passed before" | "FAILED"
  readonly seconds: number
}

export const forgetParts = (folder: string, parts: ReadonlyArray<Part>): void => {
  for (const { name } of parts) rmSync(join(folder, name), { recursive: true, force: true })
}

const completeScript = (folder: string, { drawsSeeds, keepsResults, script }: Part): Part["script"] => {
  const seedFile = join(folder, "seed")
  if (drawsSeeds && !existsSync(seedFile)) writeFileSync(seedFile, String(randomInt(1_000_000, 1_000_000_000)))
  return [
    ...script,
    ...drawsSeeds ? ["--from", readFileSync(seedFile, "utf8")] : [],
    ...keepsResults ? ["--results", join(folder, "results.json")] : []
  ]
}

/** Skips the parts that have passed, and goes on after a failure. `runScript` returns true for a success. */
export const runParts = async (
  folder: string,
  parts: ReadonlyArray<Part>,
  runScript: (script: Part["script"]) => Promise<boolean>
): Promise<ReadonlyArray<Verdict>> => {
  const verdicts: Array<Verdict> = []
  for (const part of parts) {
    const { name } = part
    const mark = join(folder, name, "passed")
    if (existsSync(mark)) {
      verdicts.push({ name, result: "passed before", seconds: 0 })
      continue
    }
    mkdirSync(join(folder, name), { recursive: true })
    const began = performance.now()
    const isPassed = await runScript(completeScript(join(folder, name), part))
    if (isPassed) writeFileSync(mark, "")
    verdicts.push({ name, result: isPassed ? "passed" : "FAILED", seconds: (performance.now() - began) / 1000 })
  }
  return verdicts
}
