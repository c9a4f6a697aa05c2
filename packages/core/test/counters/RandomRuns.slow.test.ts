/** Random runs with all faults, to which the clients of counters are added. `DISTKV_SEEDS` is the number of seeds. */
import { isFull, listSeeds } from "@distkv/harness"
import { drawPlan, simulatePlan } from "@distkv/simulator/internal"
import { assert, it } from "@effect/vitest"
import { baseline, feature, ownFeatures } from "../../src/domain/Features.ts"

const seeds = listSeeds(isFull ? 50 : 2)

// fails-with: summed-calls-get-one-value
it.each([
  ["this version", ownFeatures, "increment in the store"],
  ["members without counters", ownFeatures & ~feature.counters, "increment by modify"],
  ["members of 0.2.0", 2 * feature.entryTtls - 1, "increment by modify"],
  ["members of 0.1.0", baseline, "increment by modify"]
])("counters return no value twice within a window, beginning with %s", (_, features, way) => {
  const happened = new Set<string>()
  for (const seed of seeds) {
    const plan = drawPlan(features + seed, { nodes: 3, faultMs: 6000 })
    const { happenings, timeline, violation } = simulatePlan({
      ...plan,
      features,
      begin: "founded",
      hasCalm: false,
      classes: new Set([...plan.classes, "upgrade"]),
      workload: { ...plan.workload, counters: true, thinkMs: 200 }
    })
    assert.isNull(violation, `seed ${seed}: ${JSON.stringify(violation)}\n${timeline}`)
    for (const name of Object.keys(happenings)) happened.add(name)
  }
  assert.includeMembers([...happened], [way, "increment answered"])
}, 900_000)
