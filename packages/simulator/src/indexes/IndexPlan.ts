/** The plan of a run with indexes. */
import type { SimPlan } from "../SimPlan.ts"
import { makePrng } from "../world/Prng.ts"

/** One storm with the plan's faults. With short turns, a few records take several steps to fill. */
export const withIndexes = (plan: SimPlan): SimPlan => ({
  ...plan,
  workload: { ...plan.workload, indexes: true, thinkMs: plan.electionTimeoutMs },
  faultMs: plan.overrides.faultMs ?? plan.pace.stormMs,
  hasCalm: false,
  pace: { ...plan.pace, quietMs: 0 },
  turnWork: makePrng(plan.seed).fork("steps").pick([2000, 10_000, 10_000, plan.turnWork])
})
