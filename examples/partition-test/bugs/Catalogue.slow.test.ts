/** A sample of what `npm run explore` checks. The many runs keep it independent of the seed's luck. */
import type { ExplorationFailed } from "distkv/promises/testing"
import { expect, it } from "vitest"
import { bugs, repairs } from "./Catalogue.ts"

const programs = ["readme", "cache", "users", "busy", "login", "website", "redis.sessions", "redis.limits"]

it.each(programs)("runs the program %s, also after a restart", async (name) => {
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

it("finds the crash between SETNX and EXPIRE, whose repair passes those steps", async () => {
  const options = { seed: 1, reportDir: false, recovery: true } as const
  const failure = await bugs.get("program.redis.export")!(options).catch((error: unknown) => error) as ExplorationFailed
  expect(failure.reason).toBe("unrecovered")
  await repairs.get("program.redis.export")!({ ...options, steps: failure.steps })
})

it("passes the repaired charges when ioredis adds a job twice, after it has lost the reply", async () => {
  const cut = { at: 0, node: "n2", fault: "isolate", ms: 40_000, when: "during EVAL" } as const
  const options = { seed: 257_506_909, steps: [{ at: 0, node: "n2", call: "order" }, cut], reportDir: false } as const
  await expect(bugs.get("program.redis.charges")!(options)).rejects.toThrow("order(1) → '2'")
  await repairs.get("program.redis.charges")!(options)
})
