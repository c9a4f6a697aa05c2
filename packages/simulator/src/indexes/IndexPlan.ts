/** The plan of a run with indexes. */
import type { PlanOverrides, SimPlan } from "../SimPlan.ts"
import { makePrng } from "../world/Prng.ts"

/** Small clusters allow more runs. Few runs have an upgrade, since there are no indexes until it is finished. */
export const drawIndexOverrides = (seed: number, { nodes, off = [], ...rest }: PlanOverrides): PlanOverrides => {
  const random = makePrng(seed).fork("indexes")
  const [voters, mayUpgrade] = [random.pick([1, 2, 3, 3, 3, 3, 4]), random.chance(0.2)]
  return { ...rest, nodes: nodes ?? voters, off: mayUpgrade ? off : [...off, "upgrade"] }
}

/** One storm with the plan's faults, and few other clients. With short turns, a filling takes several steps. */
export const withIndexes = (plan: SimPlan): SimPlan => ({
  ...plan,
  clientsPerNode: 1,
  hasReaders: false,
  workload: { ...plan.workload, indexes: true, thinkMs: plan.electionTimeoutMs },
  faultMs: plan.overrides.faultMs ?? plan.pace.stormMs,
  hasCalm: false,
  pace: { ...plan.pace, quietMs: 0 },
  turnWork: makePrng(plan.seed).fork("steps").pick([2000, 10_000, 10_000, plan.turnWork])
})
