/** Random runs with all faults and the clients of indexes. `npm run sim -- --indexes` plays more of them. */
import { isFull, listSeeds } from "@distkv/harness"
import { drawPlan, simulateBucket, simulatePlan } from "@distkv/simulator/internal"
import { assert, it } from "@effect/vitest"

const rare = [
  "lookup by null",
  "bound leaves out a null",
  "limit of 4 indexes",
  "limit of 16 indexes",
  "indexes rise from level 5"
]

// fails-with: transaction-misses-a-phantom
it("I300 to I303 hold under all faults", () => {
  const happened = new Set<string>()
  for (const seed of listSeeds(isFull ? 500 : 6)) {
    const { happenings, timeline, token, violation } = simulatePlan(drawPlan(seed, { indexes: true }))
    assert.isNull(violation, `npm run sim -- --replay ${token}: ${JSON.stringify(violation)}\n${timeline}`)
    for (const name of Object.keys(happenings)) happened.add(name)
  }
  const refusals = ["duplicate", "overlong", "closed", "tooDeep"].map((flaw) => `index refuses: ${flaw}`)
  assert.includeMembers([...happened], [
    ...refusals,
    "step of an index",
    "lookup with records",
    "lookup in a transaction",
    "write of a collection",
    "lookup finds a default",
    "lookup finds a null",
    // Fewer than half of the runs reach each of these.
    ...isFull ? rare : []
  ])
}, 3_600_000)

it("I300 and I303 hold through starts from a bucket, and in restores", () => {
  const reports = listSeeds(isFull ? 100 : 3).map((seed) => simulateBucket(seed, undefined, true))
  assert.isTrue(reports.some(({ counts, epochs }) => epochs > 1 && counts.get("audits of ready indexes")! > 5))
}, 3_600_000)
