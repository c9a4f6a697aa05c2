/** The plan of a run with indexes. */
import { ownFeatures } from "@distkv/core"
import type { PlanOverrides, SimPlan } from "../SimPlan.ts"
import { makePrng } from "../world/Prng.ts"

/** Small clusters allow more runs. */
export const drawIndexOverrides = (seed: number, { nodes, ...rest }: PlanOverrides): PlanOverrides => ({
  ...rest,
  nodes: nodes ?? makePrng(seed).fork("indexes").pick([1, 2, 3, 3, 3, 3, 4])
})

/**
 * True if the run begins at level 5, and its clients finish the upgrade. The faults of the class `upgrade` roll members
 * back, which nobody may do after a request to finish.
 */
export const risesUnderLoad = ({ begin, classes, seed }: SimPlan): boolean =>
  begin === "founded" && !classes.has("upgrade") && makePrng(seed).fork("level").chance(0.6)

/** One storm with the plan's faults, and few other clients. With short turns, a filling takes several steps. */
export const withIndexes = (plan: SimPlan): SimPlan => ({
  ...plan,
  stored: risesUnderLoad(plan) ? { features: ownFeatures, level: 5 } : plan.stored,
  clientsPerNode: 1,
  hasReaders: false,
  workload: { ...plan.workload, indexes: true, thinkMs: plan.electionTimeoutMs },
  faultMs: plan.overrides.faultMs ?? plan.pace.stormMs,
  hasCalm: false,
  pace: { ...plan.pace, quietMs: 0 },
  turnWork: makePrng(plan.seed).fork("steps").pick([2000, 10_000, 10_000, plan.turnWork])
})
