/** A sample of what `npm run explore` checks. The many runs keep it independent of the seed's luck. */
import type { ExplorationFailed } from "distkv/promises/testing"
import { expect, it } from "vitest"
import { bugs, repairs } from "./Catalogue.ts"

it.each(["readme", "cache", "users", "busy", "login"])("runs the program %s, also after a restart", async (name) => {
  const explore = repairs.get(`program.${name}`)!
  const calls = Object.keys((await explore({ steps: [], settleMs: 0 })).actions).map((call) => ({
    at: 1000,
    node: "n2",
    call
  }))
  const { actions } = await explore({
    steps: [{ at: 500, node: "n2", fault: "restart", ms: 1 }, ...calls],
    settleMs: 0
  })
  expect(Object.values(actions)).toEqual(calls.map(() => ({ succeeded: 1, failed: 0 })))
})

const names = ["effectBank.unfencedLock", "promiseBank.doublePayout", "settlement", "prices", "interest"]

it.each(names)("finds and shrinks the bug of %s, whose repair passes those steps", async (name) => {
  const options = { seed: 1, runs: 500, reportDir: false } as const
  const { reason, steps } = await bugs.get(name)!(options).catch((error: unknown) => error) as ExplorationFailed
  expect(["always", "model", "verify"]).toContain(reason)
  expect(steps.length).toBeLessThanOrEqual(6)
  await repairs.get(name.split(".")[0]!)!({ ...options, steps })
})
