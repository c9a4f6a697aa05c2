/** What the tests of `explore` in this folder share. */
import { assert } from "vitest"
import { ExplorationFailed, type ExploreOptions, type Step } from "../../src/testing/index.ts"

export const call = (at: number = 1000, node: string = "n2"): Step => ({ at, node, call: "act" })

export const play = (...steps: ReadonlyArray<Step>): ExploreOptions => ({ steps, settleMs: 0, reportDir: false })

export const catchFailure = async (exploration: Promise<unknown>): Promise<ExplorationFailed> => {
  const result: unknown = await exploration.catch((error: unknown) => error)
  assert.instanceOf(result, ExplorationFailed)
  return result
}
