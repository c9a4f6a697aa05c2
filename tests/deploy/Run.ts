/** The paths and the steps of a run. */
import { readFileSync } from "node:fs"
import { join } from "node:path"

export const deployFolder: string = join(import.meta.dirname, "..", "..", "deploy")
export const repository: string = join(deployFolder, "..")
export const version: string = JSON.parse(readFileSync(join(repository, "package.json"), "utf8")).version

export interface Check {
  /** The programs that must be on the `PATH`. */
  readonly programs: ReadonlyArray<string>
  readonly run: () => Promise<void>
}

/** Makes a value when the first check needs it. */
export const once = <A>(make: () => A): () => A => {
  let value: A | undefined
  return () => value ??= make()
}

/** Runs one step, and prints a line if it succeeds. */
export const step = async <A>(description: string, run: () => Promise<A> | A): Promise<A> => {
  const began = performance.now()
  try {
    const result = await run()
    console.log(`  ok    ${description} (${((performance.now() - began) / 1000).toFixed(1)} s)`)
    return result
  } catch (error) {
    console.log(`  FAIL  ${description}`)
    throw error
  }
}

/** The pattern of `--step`, and the number of steps that it has matched. */
export const selection: { pattern: RegExp | undefined; matches: number } = { pattern: undefined, matches: 0 }

/** A step that leaves all its state on the machine, so that `--step` can run it without the others. */
export const repeatableStep = async (description: string, run: () => Promise<unknown>): Promise<void> => {
  if (selection.pattern?.test(description) === false) return
  selection.matches++
  await step(description, run)
}

/** The time limit of each wait. It is generous, because the check measures no speed. */
export const patienceMs = 120_000
