/** A sample of what `npm run explore` checks. The many runs keep it independent of the seed's luck. */
import type { ExplorationFailed } from "distkv/promises/testing"
import { expect, it } from "vitest"
import { bugs, repairs } from "./Catalogue.ts"

const names = ["effectBank.unfencedLock", "promiseBank.doublePayout", "settlement", "prices", "interest"]

it.each(names)("finds and shrinks the bug of %s, whose repair passes those steps", async (name) => {
  const options = { seed: 1, runs: 500, reportDir: false } as const
  const { reason, steps } = await bugs.get(name)!(options).catch((error: unknown) => error) as ExplorationFailed
  expect(["always", "model", "verify"]).toContain(reason)
  expect(steps.length).toBeLessThanOrEqual(6)
  await repairs.get(name.split(".")[0]!)!({ ...options, steps })
})
