/** The parts of `distkv bench` that need no cluster. */
import { assert, describe, it } from "@effect/vitest"
import { progressLine } from "../../src/cli/bench/progressLine.ts"
import { Tally } from "../../src/cli/bench/Tally.ts"

describe("the times of a benchmark", () => {
  it("are percentiles in milliseconds, from a call that took no time to one that took an hour", () => {
    const tally = new Tally()
    for (let ms = 0; ms < 1999; ms++) tally.succeeded(ms)
    tally.succeeded(3_600_000)
    const exact = { p50: 999, p90: 1799, p99: 1979, p999: 1997, max: 3_600_000 }
    for (const [name, ms] of Object.entries(tally.json(1).latencyMs)) {
      assert.closeTo(ms / exact[name as keyof typeof exact], 1, 0.002, name)
    }
  })

  it("are 0 if no call succeeded", () => {
    assert.deepStrictEqual(new Tally().json(1).latencyMs, { p50: 0, p90: 0, p99: 0, p999: 0, max: 0 })
  })

  it("failures are counted by their code and are in no rate", () => {
    const tally = new Tally()
    for (const ms of [1, 2, 3]) tally.succeeded(ms)
    for (const code of ["NoLeader", "no reply", "NoLeader"]) tally.failed(code)
    const { count, errors, perSecond } = tally.json(2)
    assert.deepStrictEqual({ count, errors, perSecond }, {
      count: 3,
      errors: { NoLeader: 2, "no reply": 1 },
      perSecond: 1.5
    })
    assert.strictEqual(tally.failures, 3)
  })
})

describe("the progress of a benchmark", () => {
  it("is a bar as long as the part that is done, however far the clock went", () => {
    const line = (part: number, errors = 0) => progressLine({ part, perSecond: 1234.4, p99Ms: 8.06, errors })
    assert.strictEqual(line(0.5), `${"█".repeat(15)}${"░".repeat(15)}  50 %  1,234 calls/s  p99 8.1 ms`)
    assert.strictEqual(line(0), `${"░".repeat(30)}   0 %  1,234 calls/s  p99 8.1 ms`)
    assert.strictEqual(line(1.2, 2), `${"█".repeat(30)} 100 %  1,234 calls/s  p99 8.1 ms  2 failed`)
  })
})
