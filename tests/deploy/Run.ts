/** The paths and the output of a run. */
import { join } from "node:path"

export const deployFolder: string = join(import.meta.dirname, "..", "..", "deploy")
export const repository: string = join(deployFolder, "..")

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

/** The time limit of each wait. It is generous, because the check measures no speed. */
export const patienceMs = 120_000
