/** Random runs with all faults, to which the clients of counters are added. `DISTKV_SEEDS` is the number of seeds. */
import { isFull, listSeeds } from "@distkv/harness"
import { drawPlan, simulatePlan } from "@distkv/simulator/internal"
import { assert, it } from "@effect/vitest"

const seeds = listSeeds(isFull ? 50 : 2)

// fails-with: summed-calls-get-one-value
it("counters return no value twice within a window", () => {
  const happened = new Set<string>()
  for (const seed of seeds) {
    const plan = drawPlan(seed, { nodes: 3, faultMs: 6000 })
    const { happenings, timeline, violation } = simulatePlan({
      ...plan,
      begin: "founded",
      hasCalm: false,
      workload: { ...plan.workload, counters: true, thinkMs: 200 }
    })
    assert.isNull(violation, `seed ${seed}: ${JSON.stringify(violation)}\n${timeline}`)
    for (const name of Object.keys(happenings)) happened.add(name)
  }
  assert.includeMembers([...happened], ["increment answered"])
}, 900_000)
