/** The plan of a run with indexes. */
import type { PlanOverrides, SimPlan } from "../SimPlan.ts"
import { makePrng } from "../world/Prng.ts"

/** Small clusters allow more runs. */
export const drawIndexOverrides = (seed: number, { nodes, ...rest }: PlanOverrides): PlanOverrides => ({
  ...rest,
  nodes: nodes ?? makePrng(seed).fork("indexes").pick([1, 2, 3, 3, 3, 3, 4])
})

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
