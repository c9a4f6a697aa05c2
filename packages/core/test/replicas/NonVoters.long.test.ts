import { simulateNonVoters } from "@distkv/simulator/internal"
import { assert, it } from "vitest"

it("10,000 jobs with voter: false, a tenth of them killed, leave the membership as small as it was", () => {
  const report = simulateNonVoters(10_000)
  assert.deepInclude(report, { killed: 1000, members: 3, tombstones: 0 })
  assert.isBelow(report.bytes, 2500)
}, 3_600_000)
