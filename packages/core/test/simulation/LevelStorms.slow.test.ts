/** I140: random runs that upgrade older members and roll them back. `DISTKV_SEEDS` is the number of seeds. */
import { isFull, listSeeds } from "@distkv/harness"
import { drawPlan, simulatePlan } from "@distkv/simulator/internal"
import { assert, it } from "@effect/vitest"
import { ownFeatures } from "../../src/domain/Features.ts"

const seeds = listSeeds(isFull ? 50 : 12).map((seed) => seed + 1)

it("the level rises only when no older member is left", () => {
  const happened = new Set<string>()
  for (const seed of seeds) {
    const plan = drawPlan(seed, { nodes: 3, faultMs: 6000 })
    const { happenings, timeline, violation } = simulatePlan({
      ...plan,
      stored: [undefined, { features: ownFeatures, level: 4 }][seed % 2],
      hasCalm: false,
      clientsPerNode: 1,
      pace: { ...plan.pace, quietMs: 0, stormEventMs: plan.electionTimeoutMs },
      classes: new Set(["upgrade", "crash", "transfer", seed % 3 === 0 ? "remove" : "join"] as const),
      workload: { ...plan.workload, thinkMs: 1000 }
    })
    assert.isNull(violation, `seed ${seed}: ${JSON.stringify(violation)}\n${timeline}`)
    for (const name of Object.keys(happenings)) happened.add(name)
  }
  assert.includeMembers([...happened], ["upgrade finished", "upgrade not finished"])
}, 900_000)
